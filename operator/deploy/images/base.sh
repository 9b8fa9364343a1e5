#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Builds a base root file system for machines that cannot pull public images. It contains the Debian libraries that .NET needs, and no
# shell. Prints the path of the cached archive.
#   base.sh [ARCHITECTURE]   builds for another CPU architecture, for example arm64
set -euo pipefail

# shellcheck source=operator/deploy/prerequisites.sh
source "$(dirname "$0")/../prerequisites.sh"

packages=libc6,libgcc-s1,libstdc++6,libssl3,zlib1g,ca-certificates
architecture=${1:-$(dpkg --print-architecture)}
archive=$raft_cache/base-$architecture.tar

[ -f "$archive" ] || lock_cache images
if [ ! -f "$archive" ]; then
  need_packages mmdebstrap
  # The packages are unpacked but not configured, because the image uses only their libraries.
  mmdebstrap --quiet --format=tar --variant=extract --architectures="$architecture" --include="$packages" \
    --extract-hook='cat "$1"/usr/share/ca-certificates/mozilla/*.crt > "$1/etc/ssl/certs/ca-certificates.crt"' \
    --extract-hook='cd "$1" && rm -rf usr/share/doc usr/share/man usr/share/locale usr/share/ca-certificates usr/share/perl5 usr/share/debconf usr/bin usr/sbin' \
    bookworm "$archive.new" >&2
  mv "$archive.new" "$archive"
fi
echo "$archive"
