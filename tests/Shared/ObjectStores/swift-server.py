# SPDX-License-Identifier: Apache-2.0

"""Runs the account, container, object and proxy servers of OpenStack Swift in one process, with one replica and the S3 API.

Usage: swift-server.py FOLDER ADDRESS PORT ACCOUNT:USER SECRET
"""

import json
import logging
import os
import sys
from array import array

import eventlet
import eventlet.wsgi

eventlet.monkey_patch(all=False, socket=True, select=True, thread=True)

from swift.common import utils, wsgi
from swift.common.http_protocol import SwiftHttpProtocol
from swift.common.ring import RingData

folder, address, port, user, secret = sys.argv[1:]
utils.HASH_PATH_SUFFIX = b"test"
utils.ThreadSafeSysLogHandler = lambda **_: logging.StreamHandler()
utils.disable_fallocate()
os.makedirs(f"{folder}/devices/disk")


class Cache:
    """Replaces memcached, which the authentication middleware requires."""

    entries = {}

    def get(self, key, **_):
        return json.loads(self.entries.get(key, "null"))

    def set(self, key, value, **_):
        self.entries[key] = json.dumps(value)

    def delete(self, key, **_):
        self.entries.pop(key, None)


def serve(server, listener, filters=()):
    config = f"""
[DEFAULT]
swift_dir = {folder}
devices = {folder}/devices
mount_check = false
log_level = ERROR
account_autocreate = true
conn_timeout = 60
node_timeout = 60
container_update_timeout = 60
client_timeout = 600
user_{user.replace(":", "_")} = {secret} .admin
[pipeline:main]
pipeline = {" ".join(filters)} {server}-server
[app:{server}-server]
use = egg:swift#{server}
""" + "".join(f"[filter:{name}]\nuse = egg:swift#{name}\n" for name in filters)
    app = wsgi.loadapp(wsgi.ConfigString(config))
    return eventlet.spawn(
        eventlet.wsgi.server, listener, app, environ={"swift.cache": Cache()}, protocol=SwiftHttpProtocol, log_output=False)


for server in ("account", "container", "object"):
    listener = eventlet.listen(("127.0.0.1", 0))
    device = {"id": 0, "region": 1, "zone": 1, "ip": "127.0.0.1", "port": listener.getsockname()[1], "device": "disk", "weight": 1}
    RingData([array("H", [0, 0])], [device], 31).save(f"{folder}/{server}.ring.gz")
    serve(server, listener)

pipeline = "catch_errors gatekeeper listing_formats s3api tempauth copy slo dlo symlink".split()
serve("proxy", eventlet.listen((address, int(port))), pipeline).wait()
