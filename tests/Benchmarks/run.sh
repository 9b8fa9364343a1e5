#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Runs the same workloads against this server, etcd and a no-op server. Each runs as three local processes that sync their writes.
# Prints the results. Without options other than --part, also replaces that part's results in the pages that README.md lists.
#   run.sh                     runs the workloads, which takes about 25 minutes
#   run.sh --part calls        compares every method through gRPC and JSON, and the common commands, with one client, in about 20 minutes
#   run.sh --part zones        compares delays with slower syncs and a network between the members, in about 7 minutes
#   run.sh --part sizing       compares idle members, their restart, and their CPU time per request, in under 6 minutes
#   run.sh --part large        measures the memory usage and the restart time with 10 million keys
#   run.sh --part pause        measures the longest pause of writes under full load for 10 minutes
#   run.sh --part growth       compares operations on 100,000 and 1,000,000 keys; this takes about 25 minutes
#   run.sh --part bystander    measures a quiet client during ten disturbances, in about 25 minutes; --only fleet,leader selects some
#   run.sh --part tenants      prints the disturbances of a busy user (list, compare, put), and the time for `usage`
#   run.sh --part limits       fills each limit on memory of a member with 256 MiB and 800 agents; needs root; --only a+b combines them
#   run.sh --part counts       checks the work per operation against counts.md; --update rewrites that table
#   run.sh --part control-plane  compares stores of 3 and 10 GB under 250 puts of 11 KB per second; this takes about an hour
#   run.sh --part fleets       compares 1,000 agents (--keys) through restarts, and the writes of many nodes, in about 20 minutes
#   run.sh --part endurance    restarts, replaces, backs up and restores a store of 30 GB; this takes about 35 minutes, and 55 GB
#   run.sh --part migration    moves a busy etcd to a standby, nearby and 80 ms away, in about 4 minutes
#   run.sh --part disk         measures the disk usage during 30 minutes of a workload shaped like Kubernetes
#   run.sh --quick             runs one short round, which takes about three minutes
#   run.sh --baseline PATH     also runs another build of this server
#   run.sh --only put-,get-64  selects workloads; --servers raft,etcd selects servers; --help lists all options
#   run.sh micro [OPTIONS]     runs the microbenchmarks with BenchmarkDotNet options, such as --filter '*Read*'
#   run.sh backup              measures a restore of 1 GiB, and the write throughput during backups
#   DATA         the directory for the members' data (default .run/bench in the repository)
#   RAFT_SERVER  the server binary to measure (default: built with the same settings as the image)
#   RAFT_ETCD    the binary of etcd, with etcdctl and etcdutl next to it (default: etcd 3.5 from Debian)
#   NEWER_ETCD   the binary of etcd 3.6 or later, to compare with in addition
set -euo pipefail

repository=$(CDPATH='' cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=operator/deploy/prerequisites.sh
source "$repository/operator/deploy/prerequisites.sh"
project=$repository/tests/Benchmarks
published=$repository/artifacts/publish/raft-datastore
data=${DATA:-$repository/.run/bench}

build() {
  echo "building ..." >&2
  dotnet build "$project/Raft.Benchmarks.csproj" -c Release --nologo -v quiet >&2
}

# Publishes the server with the same settings as the image (operator/deploy/images/build.sh).
publish_server() {
  need_linker
  echo "publishing the server ..." >&2
  dotnet publish "$repository/datastore/Server/Raft.Server.csproj" -c Release -p:ForImage=true -o "$published" --nologo -v quiet >&2
}

publish_agent() {
  local folder=$repository/artifacts/publish/raft-agent
  dotnet publish "$repository/datastore/Agent" -c Release -p:ForImage=true -o "$folder" --nologo -v quiet >&2
  agent=$folder/Raft.Agent
}

publish_plugin() {
  local folder=$repository/artifacts/publish/kubectl-raft archive
  echo "publishing the plugin ..." >&2
  archive=$("$repository/operator/deploy/plugin.sh" "$folder")
  tar -C "$folder" -xzf "$archive"
  plugin=$folder/kubectl-raft
}

find_api_server() {
  local plain=$repository/operator/deploy/cluster/plain
  "$plain/install-kubernetes.sh" --binaries >&2
  # shellcheck source=operator/deploy/cluster/plain/settings.sh
  source "$plain/settings.sh"
  echo "$binaries/kube-apiserver"
}

commit() {
  git -C "$repository" rev-parse --short HEAD 2> /dev/null || { echo unknown; return; }
  git -C "$repository" diff --quiet HEAD -- datastore 2> /dev/null || echo "with changes"
  [ -z "${RAFT_SERVER:-}" ] || echo "(prebuilt server)"
}

# The load generator uses this library for HTTP/2.
need_packages libnghttp2-14
if [[ $* =~ --part[\ =](zones|compare) ]]; then need_packages gcc libc6-dev; fi
build
program=$project/bin/Release/net10.0/Raft.Benchmarks
if [ "${1:-}" = micro ]; then
  cd "$project"
  exec "$program" "$@"
fi

server=${RAFT_SERVER:-$published/Raft.Server}
[ -n "${RAFT_SERVER:-}" ] || publish_server
mkdir -p "$data"
if [ "${1:-}" = backup ]; then
  publish_agent
  exec "$program" "$@" --data "$data" --raft "$server" --agent "$agent"
fi

if [[ $* =~ --part[\ =]counts ]]; then exec "$program" --data "$data" --raft "$server" --table "$project/counts.md" "$@"; fi

# The full volumes are mounted in a namespace, so that they disappear with the benchmark.
run=("$program")
if [[ $* =~ --part[\ =](bystander|compare) ]]; then
  if unshare --map-root-user --mount true 2> /dev/null; then run=(unshare --map-root-user --mount "$program"); fi
fi
if [[ $* =~ --part[\ =]compare ]]; then exec "${run[@]}" --data "$data" --raft "$server" "$@"; fi

options=()
if [[ $* =~ ^(--part[\ =][a-z-]+)?$ && $* != *tenants && $* != *limits ]]; then options+=(--publish "$repository"); fi
if [[ $* =~ --part[\ =](calls|control-plane|endurance|migration) ]]; then options+=(--api-server "$(find_api_server)"); fi
if [[ $* =~ --part[\ =](calls|endurance|migration) ]]; then
  publish_agent
  options+=(--agent "$agent")
fi
if [[ $* =~ --part[\ =]calls ]]; then
  need_tools kubectl
  publish_plugin
  options+=(--plugin "$plugin" --crds "$repository/crds")
fi
set -- "${@/%control-plane/ControlPlane}"
if [ -n "${NEWER_ETCD:-}" ]; then options+=(--newer-etcd "$NEWER_ETCD"); fi
etcd=$("$repository/operator/deploy/etcd.sh")
exec "${run[@]}" --data "$data" --raft "$server" --etcd "$etcd" --etcdctl "${etcd}ctl" --etcdutl "${etcd}utl" \
  --commit "$(commit | paste -sd ' ')" "${options[@]}" "$@"
