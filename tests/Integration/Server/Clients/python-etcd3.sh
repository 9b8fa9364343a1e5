#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Installs Debian's python3-etcd3, and unpacks the tests from its source package and pytest into the cache.
set -euo pipefail

# shellcheck source=operator/deploy/prerequisites.sh
source "$(dirname "$0")/../../../../operator/deploy/prerequisites.sh"

need_packages python3-etcd3
lock_cache python-etcd3
home=$raft_cache/python-etcd3
[ ! -d "$home" ] || exit 0

rm -rf "$home.new"
unpack_packages bookworm "$home.new" \
  python3-{pytest,attr,iniconfig,packaging,pluggy,hypothesis,exceptiongroup,sortedcontainers,mock}
unpack_source bookworm "$home.new/source" python-etcd3

# Keep only the tests, so that they import the installed client.
mv "$home.new/source/tests" "$home.new/"
rm -rf "$home.new/source"
mv "$home.new" "$home"
