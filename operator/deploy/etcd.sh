#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Unpacks etcd, etcdutl and etcdctl of Debian's newest etcd 3.5 into the cache and prints the path of etcd. Does not need root, and works
# offline after the first run. If RAFT_ETCD names an etcd binary with etcdutl and etcdctl next to it, prints that path instead.
set -euo pipefail

if [ -n "${RAFT_ETCD-}" ]; then
  for program in "$RAFT_ETCD" "$(dirname "$RAFT_ETCD")"/etcd{ctl,utl}; do
    [ -x "$program" ] || { echo "RAFT_ETCD: $program is not an executable file" >&2; exit 1; }
  done
  echo "$RAFT_ETCD"
  exit 0
fi

here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
# shellcheck source=operator/deploy/prerequisites.sh
source "$here/prerequisites.sh"

# The tests expect the behaviour of this patch release or a later one. Raising it replaces older copies in the cache.
patch_min=30
suites=(sid forky trixie)
programs=(etcdctl etcdutl etcd)
home=$raft_cache/etcd-3.5

# Runs etcd, which also detects a binary that needs a newer libc.
is_usable() {
  local program
  for program in "${programs[@]}"; do [ -x "$1/$program" ] || return 1; done
  [[ $("$1/etcd" --version 2>&1) =~ ^etcd\ Version:\ 3\.5\.([0-9]+) ]] && [ "${BASH_REMATCH[1]}" -ge $patch_min ]
}

install_from() {
  local program
  mkdir -p "$home"
  for program in "${programs[@]}"; do
    install -m 755 "$1/$program" "$home/$program.new" && mv "$home/$program.new" "$home/$program" || return 1
  done
}

fetch_from() {
  local unpacked=$work/$1/usr/bin
  echo "fetching etcd from Debian $1 ..." >&2
  unpack_packages "$1" "$work/$1" etcd-server etcd-client || return 1
  is_usable "$unpacked" || { echo "skipping Debian $1: $("$unpacked/etcd" --version 2>&1 | sed -n 1p)" >&2; return 1; }
  install_from "$unpacked"
}

echo "$home/etcd"
is_usable "$home" || lock_cache etcd
! is_usable "$home" || exit 0

# Debian has a recent 3.5 only in suites that keep changing, so the workflows ask for a pinned release from GitHub.
if [ "${PINNED_ETCD:-}" = 1 ]; then
  pinned=$("$here/etcd-release.sh" "3.5.$patch_min")
  install_from "$(dirname "$pinned")"
  exit
fi

if command -v apt-get > /dev/null; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  for suite in "${suites[@]}"; do
    ! fetch_from "$suite" || exit 0
  done
fi

echo "found no Debian package with etcd 3.5.$patch_min or a later 3.5 that runs on this machine" >&2
echo "  set PINNED_ETCD=1 to download one from GitHub, or put its etcd, etcdutl and etcdctl into $home" >&2
exit 1
