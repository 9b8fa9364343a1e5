#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Downloads etcd, etcdutl and etcdctl of a pinned release from GitHub into the cache, verifies the archive, and prints the path of etcd.
# Works offline after the first run.
#   etcd-release.sh VERSION   3.5.30 or 3.7.1
set -euo pipefail

here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
# shellcheck source=operator/deploy/prerequisites.sh
source "$here/prerequisites.sh"

version=${1:-}
# The SHA-256 of each release's archive for linux-amd64.
case $version in
  3.5.30) checksum=a495115162845640be08c6cda069ff961260dbced53207c5a83b1b006ff2ea8e ;;
  3.7.1) checksum=e8cd3fa8064c98137c5dbd78b76f969417ace84efb83c481041d7a52ffdd8fb9 ;;
  *) echo "usage: $0 3.5.30|3.7.1" >&2; exit 2 ;;
esac
[ "$(uname -sm)" = 'Linux x86_64' ] || { echo "the releases of etcd are pinned only for Linux x86_64, not for $(uname -sm)" >&2; exit 1; }
name=etcd-v$version-linux-amd64
home=$raft_cache/$name

download() {
  local actual
  echo "fetching etcd $version from GitHub ..." >&2
  # The folder is in the cache, so that the last step is an atomic rename.
  mkdir -p "$raft_cache"
  work=$(mktemp -d "$home.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  curl --fail --silent --show-error --location --retry 3 --output "$work/archive" \
    "https://github.com/etcd-io/etcd/releases/download/v$version/$name.tar.gz"
  actual=$(sha256sum "$work/archive" | cut -d ' ' -f 1)
  [ "$actual" = "$checksum" ] || { echo "$name.tar.gz has the SHA-256 $actual; expected $checksum" >&2; exit 1; }
  tar -xzf "$work/archive" -C "$work" --no-same-owner "$name"/{etcd,etcdctl,etcdutl}
  mv "$work/$name" "$home"
}

[ -d "$home" ] || lock_cache etcd-release
[ -d "$home" ] || download
echo "$home/etcd"
