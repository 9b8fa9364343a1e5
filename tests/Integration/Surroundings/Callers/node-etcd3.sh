#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Installs the library of the manual's Node.js example into the cache.
set -euo pipefail

CDPATH='' cd "$(dirname "$0")/../../../.."
# shellcheck source=operator/deploy/prerequisites.sh
source operator/deploy/prerequisites.sh

need_npm
lock_cache node-etcd3
home=$raft_cache/node-etcd3
manifest=docs/examples/nodejs/package.json
! cmp -s "$manifest" "$home/package.json" || exit 0

rm -rf "$home" "$home.new"
mkdir -p "$home.new"
cp "$manifest" "$home.new"
with_progress 'installing etcd3 for Node.js' npm install --prefix "$home.new" --ignore-scripts --no-audit --no-fund
mv "$home.new" "$home"
