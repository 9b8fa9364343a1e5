#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Stops the cluster that `make up` started. Its data is kept for the next `make up`; WIPE=1 deletes it.
set -euo pipefail

here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
access=$here/../../.run/up
if [ -z "${RAFT_CLUSTER:-}" ] && [ -f "$access/cluster" ]; then
  RAFT_CLUSTER=$(cat "$access/cluster")
  export RAFT_CLUSTER
fi
"$here/cluster/cluster" down
[ "${WIPE:-}" != 1 ] || rm -rf "$access"
