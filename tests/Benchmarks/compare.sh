#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Compares the working tree with the last release, for the bystander, in short workloads and in three zones. Exits with 1 if a figure is
# worse. Run it alone on the machine.
#   compare.sh [--only NAME,...] [--rounds N]   selects disturbances and workloads, or demands more rounds of a suspect
#   BASE        the commit to compare with (default: the last release)
#   CANDIDATE   a commit to judge instead of the working tree
#   RAFT_SERVER a server binary to judge instead of the working tree
set -euo pipefail

repository=$(CDPATH='' cd "$(dirname "$0")/../.." && pwd)

if [ -n "${CANDIDATE:-}" ]; then
  RAFT_SERVER=$("$repository/tests/server-of.sh" "$CANDIDATE")
  export RAFT_SERVER
fi
baseline=$("$repository/tests/server-of.sh" "${BASE:-}")
echo "baseline: ${BASE:-the last release, $(basename "${baseline%/native/*}")}; raft: ${CANDIDATE:-${RAFT_SERVER:-the working tree}}"
exec "$repository/tests/Benchmarks/run.sh" --part compare --baseline "$baseline" "$@"
