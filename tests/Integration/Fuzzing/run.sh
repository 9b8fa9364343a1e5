#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Fuzzes all components that read data from outside the process. Failing inputs are added to Corpus/, and the tests replay them.
#   run.sh --minutes 10 --seed 1      fuzzes for ten minutes, divided among the targets
#   run.sh --minutes 1 --target log   fuzzes one target: log, snapshot, peer, request, record, gateway, restore, token, metadata or bolt
#   run.sh --write-corpus             regenerates the seed inputs after a format change
set -euo pipefail
CDPATH='' cd "$(dirname "$0")"
[ $# -gt 0 ] || set -- --minutes 5
dotnet build Raft.Fuzzing.Tests.csproj -c Release --nologo -v quiet
exec bin/Release/net10.0/Raft.Fuzzing.Tests "$@"
