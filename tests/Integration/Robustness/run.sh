#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Runs servers in network namespaces, injects faults while clients use them, and checks all responses. Requires root.
#   run.sh --minutes 60           selects a random seed and prints it
#   run.sh --minutes 60 --seed 7  replays the faults for this seed
#   run.sh --minutes 20 --skip-syncs log   must fail: the members' syncs of the log, or of the store, do nothing
#   run.sh --minutes 60 --soak    runs the soak test instead, with the image's server binary; with --leak, it must fail
set -euo pipefail
CDPATH='' cd "$(dirname "$0")"
# shellcheck source=operator/deploy/prerequisites.sh
source ../../../operator/deploy/prerequisites.sh
need_packages e2fsprogs iproute2 iptables gcc libc6-dev
if [[ " $* " != *" --soak "* ]]; then
  ../../build-go-clients.sh
elif [ -z "${RAFT_SERVER:-}" ]; then
  need_linker
  published=$(cd ../../.. && pwd)/artifacts/publish/raft-datastore
  dotnet publish ../../../datastore/Server -c Release -p:ForImage=true -o "$published" --nologo -v quiet
  export RAFT_SERVER=$published/Raft.Server
fi
[ $# -gt 0 ] || set -- --minutes 5
dotnet build Raft.Robustness.Tests.csproj -c Release --nologo -v quiet
# Clean up even if the process was killed.
trap 'Testbed/cleanup.sh' EXIT
bin/Release/net10.0/Raft.Robustness.Tests "$@"
