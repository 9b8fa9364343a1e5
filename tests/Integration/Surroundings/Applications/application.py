# SPDX-License-Identifier: Apache-2.0

"""An application with python-etcd3, or with the JSON gateway. Application.cs describes its work, its arguments and its output."""

import base64
import contextlib
import http.client
import json
import os
import ssl
import sys
import threading
import time
import urllib.parse

CALL_TIMEOUT = 5
PAUSE = 1
LEASE_SECONDS = 24
LOCK_LEASE_SECONDS = 3600


class LibraryClient:
    def __init__(self, endpoint, folder):
        import etcd3  # loading it takes most of this program's CPU time, and the JSON client does not need it

        self.etcd = etcd3.client(
            endpoint.hostname, endpoint.port, f"{folder}/ca.crt", f"{folder}/client.key", f"{folder}/client.crt",
            timeout=CALL_TIMEOUT, user="app", password="secret", grpc_options=[("grpc.use_local_subchannel_pool", 1)])

    def close(self):
        self.etcd.close()

    def watch(self, key, revision):
        events, _ = self.etcd.watch(key, start_revision=revision)
        for event in events:
            yield event.mod_revision, event.version

    def grant(self, seconds):
        return self.etcd.lease(seconds).id

    def renew(self, lease):
        return list(self.etcd.refresh_lease(lease))[0].TTL > 0

    def lock(self, name, lease):
        """Takes the steps of the library's own lock, which does not work with Debian's version of tenacity."""
        steps = self.etcd.transactions
        while True:
            is_free, results = self.etcd.transaction([steps.create(name) == 0], [steps.put(name, "", lease)], [steps.get(name)])
            if is_free:
                return
            _, holder = results[0][0]
            if holder.lease_id == lease:
                return
            next(self.watch(name, holder.mod_revision + 1))

    def put(self, key):
        self.etcd.put(key, "")


class JsonClient:
    def __init__(self, endpoint, folder):
        tls = ssl.create_default_context(cafile=f"{folder}/ca.crt")
        tls.load_cert_chain(f"{folder}/client.crt", f"{folder}/client.key")
        self.connection = http.client.HTTPSConnection(endpoint.hostname, endpoint.port, timeout=CALL_TIMEOUT, context=tls)
        self.headers = {}
        self.headers["Authorization"] = self.call("auth/authenticate", {"name": "app", "password": "secret"})["token"]

    def close(self):
        self.connection.close()

    def watch(self, key, revision):
        self.connection.sock.settimeout(None)
        for line in self.send("watch", {"create_request": {"key": encode(key), "start_revision": revision}}):
            result = json.loads(line).get("result")
            if result is None or result.get("canceled"):
                raise RuntimeError(line)
            for event in result.get("events", []):
                yield int(event["kv"]["mod_revision"]), int(event["kv"]["version"])

    def grant(self, seconds):
        return self.call("lease/grant", {"TTL": seconds})["ID"]

    def renew(self, lease):
        return int(self.call("lease/keepalive", {"ID": lease})["result"].get("TTL", 0)) > 0

    def lock(self, name, lease):
        self.connection.sock.settimeout(None)
        self.call("lock/lock", {"name": encode(name), "lease": lease})

    def put(self, key):
        self.call("kv/put", {"key": encode(key)})

    def call(self, path, request):
        return json.load(self.send(path, request))

    def send(self, path, request):
        self.connection.request("POST", f"/v3/{path}", json.dumps(request), self.headers)
        response = self.connection.getresponse()
        if response.status != 200:
            raise RuntimeError(response.read())
        return response


class Application:
    def __init__(self, name, revision):
        self.name = name
        self.next_revision = revision
        self.lease = None
        self.lock_lease = None
        self.writes = 0

    def watch(self, client):
        for revision, version in client.watch("tick", self.next_revision):
            report(f"watch ok {revision} {version}")
            self.next_revision = revision + 1
        raise RuntimeError("the watch has ended")

    def renew(self, client):
        self.lease = self.lease or client.grant(LEASE_SECONDS)
        while client.renew(self.lease):
            report(f"lease ok {self.lease}")
            time.sleep(PAUSE)
        self.lease = None
        raise RuntimeError("the lease has expired")

    def lock(self, client):
        self.lock_lease = self.lock_lease or client.grant(LOCK_LEASE_SECONDS)
        client.lock(f"locks/{self.name}", self.lock_lease)
        report("lock ok")
        threading.Event().wait()

    def write(self, client):
        while True:
            self.writes += 1
            client.put(f"writes/{self.name}/{self.writes}")
            report(f"write ok {self.writes}")
            time.sleep(PAUSE)


def encode(text):
    return base64.b64encode(text.encode()).decode()


def report(line):
    os.write(sys.stdout.fileno(), f"{line}\n".encode())  # one write, so that the lines of threads do not mix


def repeat(activity, work, connect):
    while True:
        try:
            with contextlib.closing(connect()) as client:
                work(client)
        except Exception as error:
            report(f"{activity} error {' '.join(repr(error).split())}")
        time.sleep(PAUSE)


def main(kind, name, folder, revision, url):
    def connect():
        client_class = JsonClient if kind == "json" else LibraryClient
        return client_class(urllib.parse.urlsplit(url), folder)

    app = Application(name, int(revision))
    for activity, work in {"watch": app.watch, "lease": app.renew, "lock": app.lock, "write": app.write}.items():
        threading.Thread(target=repeat, args=(activity, work, connect)).start()
    threading.Event().wait()


if __name__ == "__main__":
    main(*sys.argv[1:])
