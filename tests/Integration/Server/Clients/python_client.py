# SPDX-License-Identifier: Apache-2.0

"""Writes a key with gRPC's C core and prints the value that it then reads: python_client.py TARGET KEY VALUE [CA_FILE]

The C core joins all endpoints of a target into the authority of its requests. The messages are encoded by hand, so this needs no
generated code; all lengths are below 128.
"""
import sys

import grpc


def field(number, value):
    return bytes([number << 3 | 2, len(value)]) + value


def main(target, key, value, ca_file=None):
    if ca_file:
        with open(ca_file, "rb") as file:
            credentials = grpc.ssl_channel_credentials(file.read())
        channel = grpc.secure_channel(target, credentials, [("grpc.ssl_target_name_override", "localhost")])
    else:
        channel = grpc.insecure_channel(target)
    with channel:
        key = key.encode()
        channel.unary_unary("/etcdserverpb.KV/Put")(field(1, key) + field(2, value.encode()), timeout=30)
        response = channel.unary_unary("/etcdserverpb.KV/Range")(field(1, key), timeout=30)
        # The value is field 5 of the only key-value pair, after its key and revisions.
        sys.stdout.write(response[response.index(field(5, value.encode())) + 2:][:len(value)].decode())


main(*sys.argv[1:])
