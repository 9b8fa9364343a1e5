#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Runs the same loads against this server, etcd and a no-op server. Each runs as three local processes that sync their writes.
# Prints a table, and writes it to docs/benchmarks.md after a complete run.
#   run.sh                     runs three rounds, which takes about half an hour
#   run.sh --quick             runs one short round, which takes about three minutes
#   run.sh --only put-,get-64  selects loads; --servers raft,etcd selects servers; --help lists all options
#   run.sh micro [OPTIONS]     runs the microbenchmarks with BenchmarkDotNet options, such as --filter '*Read*'
#   run.sh backup              measures a restore of 1 GiB, and the write throughput during backups
#   DATA         the directory for the members' data (default .run/bench in the repository)
#   RAFT_SERVER  the server binary to measure (default: built with the same settings as the image)
set -euo pipefail

repository=$(CDPATH='' cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=tests/prerequisites.sh
source "$repository/tests/prerequisites.sh"
project=$repository/tests/Benchmarks
published=$repository/artifacts/publish/raft-datastore
data=${DATA:-$repository/.run/bench}

build() {
  echo "building ..." >&2
  dotnet build "$project/Raft.Benchmarks.csproj" -c Release --nologo -v quiet >&2
}

# Publishes the server with the same settings as the image (tests/EndToEnd/images/build.sh).
publish_server() {
  need_linker
  echo "publishing the server ..." >&2
  dotnet publish "$repository/datastore/Server/Raft.Server.csproj" -c Release -p:ForImage=true -o "$published" --nologo -v quiet >&2
}

commit() {
  git -C "$repository" rev-parse --short HEAD 2> /dev/null || { echo unknown; return; }
  git -C "$repository" diff --quiet HEAD -- datastore 2> /dev/null || echo "with changes"
}

runs_everything() {
  local option
  for option in "$@"; do case $option in --quick) ;; *) return 1 ;; esac; done
}

# The load generator uses this library for HTTP/2.
need_packages libnghttp2-14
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
  agent=$repository/artifacts/publish/raft-agent
  dotnet publish "$repository/datastore/Agent" -c Release -p:ForImage=true -o "$agent" --nologo -v quiet >&2
  exec "$program" "$@" --data "$data" --raft "$server" --agent "$agent/Raft.Agent"
fi

report=()
if runs_everything "$@"; then report=(--report "$repository/docs/benchmarks.md"); fi
etcd=$("$repository/tests/etcd.sh")
exec "$program" --data "$data" --raft "$server" --etcd "$etcd" --commit "$(commit | paste -sd ' ')" "${report[@]}" "$@"
