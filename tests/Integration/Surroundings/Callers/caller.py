# SPDX-License-Identifier: Apache-2.0

"""A caller with python-etcd3. CallingApplication.cs describes its work, its arguments and its output."""

import os
import sys
import threading
import time
import urllib.parse

import etcd3

CALL_TIMEOUT = 5
CALL_PAUSE = 0.05
KEPT_LEASE_SECONDS = 9
RENEWED_LEASE_SECONDS = 3600
VARIED_CALLERS = 2
LARGE_VALUE_BYTES = 300 * 1024


class CallingApplication:
    def __init__(self, name, client, revision):
        self.name = name
        self.client = client
        self.next_revision = revision
        self.renewed = client.lease(RENEWED_LEASE_SECONDS)
        self.kept = client.lease(KEPT_LEASE_SECONDS)
        self.writes = 0

    def write(self):
        self.writes += 1
        self.client.put(f"writes/{self.name}/{self.writes}", "")
        report(f"write ok {self.writes}")

    def read(self):
        self.client.get("tick")
        report("read ok")

    def renew(self):
        refresh(self.renewed)
        report("renew ok")

    def delete(self):
        self.client.delete_prefix("deleted/")
        report("delete ok")

    def revoke(self):
        self.client.lease(RENEWED_LEASE_SECONDS).revoke()
        report("revoke ok")

    def lock(self):
        """The library lacks the lock service. A lock's name is field 1 of its request, as is the key of a range."""
        request = etcd3.etcdrpc.RangeRequest(key=f"free/{self.name}/{os.urandom(8).hex()}".encode())
        self.client.channel.unary_unary("/v3lockpb.Lock/Lock")(request.SerializeToString(), CALL_TIMEOUT)
        report("lock ok")

    def large(self):
        self.client.put(f"large/{self.name}", "x" * LARGE_VALUE_BYTES)
        report("large ok")

    def watch(self):
        events, _ = self.client.watch("tick", start_revision=self.next_revision)
        for event in events:
            report(f"watch ok {event.mod_revision} {event.version}")
            self.next_revision = event.mod_revision + 1
        raise RuntimeError("the watch has ended")

    def keep(self):
        """The library has no stream that keeps a lease alive."""
        while True:
            refresh(self.kept)
            report(f"lease ok {self.kept.id}")
            time.sleep(KEPT_LEASE_SECONDS / 3)


def refresh(lease):
    if lease.refresh()[0].TTL <= 0:
        raise RuntimeError("the lease has expired")


def connect(folder, urls):
    """The library joins a host and a port into gRPC's target, which can list several addresses."""
    endpoints = [urllib.parse.urlsplit(url) for url in urls]
    target = "ipv4:" + ",".join(endpoint.netloc for endpoint in endpoints)
    host, port = target.rsplit(":", 1)
    files = [f"{folder}/{name}" for name in ("ca.crt", "client.key", "client.crt")] if endpoints[0].scheme == "https" else []
    return etcd3.client(host, port, *files, timeout=CALL_TIMEOUT, grpc_options=[("grpc.default_authority", endpoints[0].hostname)])


def report(line):
    os.write(sys.stdout.fileno(), f"{line}\n".encode())  # one write, so that the lines of threads do not mix


def repeat(activity, work):
    while True:
        try:
            work()
        except Exception as error:
            cause = error.__context__ or error  # the library's own exceptions omit the server's message
            report(f"{activity} error {' '.join(repr(cause).split())}")
        time.sleep(CALL_PAUSE)


def main(name, folder, revision, *urls):
    app = CallingApplication(name, connect(folder, urls), int(revision))
    activities = [("write", app.write), ("read", app.read), ("renew", app.renew), ("watch", app.watch), ("lease", app.keep)]
    if os.environ.get("VARIED_CALLS"):
        activities += [("delete", app.delete), ("revoke", app.revoke), ("lock", app.lock), ("large", app.large)] * VARIED_CALLERS
    for activity, work in activities:
        threading.Thread(target=repeat, args=(activity, work)).start()
    threading.Event().wait()


if __name__ == "__main__":
    main(*sys.argv[1:])
