# SPDX-License-Identifier: Apache-2.0

"""Writes, reads, replaces and watches a key."""
import itertools
import sys

import etcd3

endpoint = sys.argv[1] if len(sys.argv) > 1 else "localhost:2379"
host, port = endpoint.split(":")
client = etcd3.client(host=host, port=int(port), timeout=10)

client.put("greeting", "hello")
value, metadata = client.get("greeting")
print("read", value.decode())

# Replace the value only if the key has not changed since the read.
succeeded, _ = client.transaction(
    compare=[client.transactions.mod("greeting") == metadata.mod_revision],
    success=[client.transactions.put("greeting", "goodbye")],
    failure=[],
)
print("replaced:", succeeded)

# A watch can start at an earlier revision, so a client that reconnects does not miss a change.
events, cancel = client.watch("greeting", start_revision=metadata.mod_revision)
for event in itertools.islice(events, 2):
    print("changed to", event.value.decode())
cancel()
