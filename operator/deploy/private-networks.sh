#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Keeps this machine's packets to test networks off the default route. A bridge's own routes take precedence while it exists. These routes
# stay until the next reboot, because closing sockets and forgotten clients still send packets after the bridge has been removed.
#   private-networks.sh NETWORK...      to remove the routes earlier: ip route flush type unreachable metric 52379
set -euo pipefail

for network in "$@"; do ip route replace unreachable "$network" metric 52379; done
