#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Sends random sequences of requests to this server and to etcd, and compares all results. RAFT_ETCD names the binary of etcd, from
# 3.5 on; the default is Debian's 3.5.
#   run.sh --sequences 5000 --seed 1    runs the sequences for seeds 1 to 5000
#   run.sh --seed 17                    runs a single sequence on new servers
#   run.sh --seed 17 --trace            also prints every request and result
set -euo pipefail
CDPATH='' cd "$(dirname "$0")"
../../../operator/deploy/etcd.sh > /dev/null
[ $# -gt 0 ] || set -- --sequences 500
dotnet build Raft.Differential.Tests.csproj -c Release --nologo -v quiet
exec bin/Release/net10.0/Raft.Differential.Tests "$@"
