#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Unpacks etcd 3.5 from Debian 13 into the cache, without installing it, and prints its path. Does not need root, and works offline after
# the first run. Debian 12 has etcd 3.4, which responds to several requests differently from later versions and is slower.
set -euo pipefail

here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/prerequisites.sh
source "$here/prerequisites.sh"

home=$raft_cache/etcd-3.5
echo "$home/etcd"
if [ -x "$home/etcd" ] && "$home/etcd" --version | grep '^etcd Version: 3\.5\.' > /dev/null; then exit 0; fi
command -v apt-get > /dev/null || { echo "put etcd 3.5 at $home/etcd: it is only fetched from Debian's packages" >&2; exit 1; }

echo "fetching etcd 3.5 ..." >&2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
unpack_packages trixie "$work" etcd-server
mkdir -p "$home"
install -m 755 "$work/usr/bin/etcd" "$home/etcd.new"
mv "$home/etcd.new" "$home/etcd"
"$home/etcd" --version | grep '^etcd Version: 3\.5\.' > /dev/null || { echo "expected etcd 3.5, got $("$home/etcd" --version | sed -n 1p)" >&2; exit 1; }
