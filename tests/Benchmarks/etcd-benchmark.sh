#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Builds etcd's load generator (tools/benchmark) from the source package of Debian 12 into the cache, and prints its path. Debian's binary
# packages do not include it. Works offline after the first run.
set -euo pipefail

here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
# shellcheck source=operator/deploy/prerequisites.sh
source "$here/../../operator/deploy/prerequisites.sh"

program=$raft_cache/etcd-benchmark/benchmark
echo "$program"
lock_cache etcd-benchmark
if [ -x "$program" ]; then exit 0; fi
grep -qsx VERSION_CODENAME=bookworm /etc/os-release || { echo "copy etcd's benchmark tool to $program: the build needs Debian 12" >&2; exit 1; }

need_packages golang-go golang-etcd-server-dev
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
unpack_source bookworm "$work/source" etcd
# Use only the tool from the upstream files, because the installed libraries include Debian's patches. Those libraries are not Go modules,
# so build in GOPATH mode.
mkdir -p "$work/src/go.etcd.io/etcd" "$(dirname "$program")"
mv "$work/source/tools" "$work/src/go.etcd.io/etcd"
with_progress "building etcd's benchmark tool" env -u GOFLAGS -u GOROOT GOPATH="$work:/usr/share/gocode" GO111MODULE=off CGO_ENABLED=0 \
  /usr/bin/go build -o "$program.new" go.etcd.io/etcd/tools/benchmark
mv "$program.new" "$program"
