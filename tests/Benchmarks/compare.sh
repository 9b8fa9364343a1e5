#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Compares the working tree with the last release, for the bystander and in short workloads. Exits with 1 if a figure is worse.
# Run it alone on the machine.
#   compare.sh [--only NAME,...] [--rounds N]   selects disturbances and workloads, or demands more rounds of a suspect
#   BASE        the commit to compare with (default: the last release)
#   CANDIDATE   a commit to judge instead of the working tree
#   RAFT_SERVER a server binary to judge instead of the working tree
set -euo pipefail

repository=$(CDPATH='' cd "$(dirname "$0")/../.." && pwd)

# server_of [COMMIT]: builds the server with the settings of the image, and prints its path.
server_of() {
  local commit=
  [ -z "$1" ] || commit=$(git -C "$repository" rev-parse --quiet --verify --short=8 "$1^{commit}") ||
    {
      echo "compare.sh: '$1' is not a commit of this repository; docs/reference/versions.md names the commit of each release" >&2
      echo '  in a shallow clone, first run: git fetch --unshallow' >&2
      return 2
    }
  ONLY_RELEASE=$commit "$repository/tests/build-releases.sh" native
}

if [ -n "${CANDIDATE:-}" ]; then
  RAFT_SERVER=$(server_of "$CANDIDATE")
  export RAFT_SERVER
fi
baseline=$(server_of "${BASE:-}")
echo "baseline: ${BASE:-the last release, $(basename "${baseline%/native/*}")}; raft: ${CANDIDATE:-${RAFT_SERVER:-the working tree}}"
exec "$repository/tests/Benchmarks/run.sh" --part compare --baseline "$baseline" "$@"
