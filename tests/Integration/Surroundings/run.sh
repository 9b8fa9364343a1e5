#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Takes real clients through outages, crashes and slow disks, with the working tree, the last release and etcd. Exits with 1 if a client
# gets a wrong result from the working tree, or fares worse than with one of the others. Needs root.
#   run.sh [--only NAME,...]   selects conditions; a name that ends in a dash is a prefix
#   run.sh --report PAGE       also replaces the results in this page, if the run passes
#   BASE        the commit to compare with (default: the last release)
#   CANDIDATE   a commit to judge instead of the working tree
#   RAFT_SERVER a server binary to judge instead of the working tree
#   RAFT_ETCD   the binary of etcd, with etcdctl and etcdutl next to it (default: etcd 3.5 from Debian)
set -euo pipefail

project=$(CDPATH='' cd "$(dirname "$0")" && pwd)
repository=$(CDPATH='' cd "$project/../../.." && pwd)
# shellcheck source=operator/deploy/prerequisites.sh
source "$repository/operator/deploy/prerequisites.sh"
[ "$(id -u)" = 0 ] || { echo 'make surroundings needs root, because each trial has its own namespaces' >&2; exit 2; }

with_progress 'compiling the trials' dotnet build "$project" -c Release --nologo -v quiet
program=$project/bin/Release/net10.0/Raft.Surroundings.Tests
"$program" compare --check-options "$@" # before the long builds

baseline=$("$repository/tests/server-of.sh" "${BASE:-}")
if [ -n "${CANDIDATE:-}" ]; then
  server=$("$repository/tests/server-of.sh" "$CANDIDATE")
  candidate=$(basename "${server%/native/*}")
elif [ -n "${RAFT_SERVER:-}" ]; then
  server=$RAFT_SERVER
  candidate='a prebuilt server'
else
  need_linker
  server=$repository/artifacts/publish/raft-datastore/Raft.Server
  with_progress 'compiling the native server' \
    dotnet publish "$repository/datastore/Server" -c Release -p:ForImage=true --output "$(dirname "$server")" --nologo -v quiet
  candidate=$(git -C "$repository" rev-parse --short=8 HEAD)
  git -C "$repository" diff --quiet HEAD -- datastore || candidate+=' with changes'
fi

"$repository/tests/install-programs.sh" Surroundings:programs
"$repository/operator/deploy/etcd.sh" > /dev/null
builds="raft: $candidate; baseline: $(basename "${baseline%/native/*}")"
exec "$program" compare --raft "$server" --baseline "$baseline" --builds "$builds" "$@"
