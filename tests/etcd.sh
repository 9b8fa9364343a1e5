#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Unpacks etcd and etcdutl 3.5 from Debian 13 into the cache and prints the path of etcd. Does not need root, and works offline after
# the first run. Debian 12 has etcd 3.4, which responds to several requests differently from later versions and is slower.
set -euo pipefail

here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/prerequisites.sh
source "$here/prerequisites.sh"

home=$raft_cache/etcd-3.5
echo "$home/etcd"
if [ -x "$home/etcdutl" ] && [ -x "$home/etcd" ] && "$home/etcd" --version | grep '^etcd Version: 3\.5\.' > /dev/null; then exit 0; fi
command -v apt-get > /dev/null || { echo "put etcd and etcdutl 3.5 into $home: they are only fetched from Debian's packages" >&2; exit 1; }

echo "fetching etcd 3.5 ..." >&2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
unpack_packages trixie "$work" etcd-server etcd-client
mkdir -p "$home"
for program in etcd etcdutl; do
  install -m 755 "$work/usr/bin/$program" "$home/$program.new"
  mv "$home/$program.new" "$home/$program"
done
"$home/etcd" --version | grep '^etcd Version: 3\.5\.' > /dev/null || { echo "expected etcd 3.5, got $("$home/etcd" --version | sed -n 1p)" >&2; exit 1; }
