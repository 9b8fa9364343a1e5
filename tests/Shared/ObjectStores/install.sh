#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Installs object stores for tests. Does not start any services, and works offline after the first run.
#   install.sh [minio] [swift] [moto] [s3rver] [azurite]   without arguments, installs all of them
set -euo pipefail

here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
# shellcheck source=operator/deploy/prerequisites.sh
source "$here/../../../operator/deploy/prerequisites.sh"

# cached NAME VERSION COMMAND: runs `COMMAND NAME VERSION FOLDER` unless the cache has this version.
cached() (
  local folder=$raft_cache/object-stores/$1
  lock_cache "object-stores-$1"
  ! grep -qsxF "$2" "$folder/version" || return 0
  rm -rf "$folder"
  mkdir -p "$folder"
  with_progress "installing $1" "$3" "$1" "$2" "$folder"
  echo "$2" > "$folder/version"
)

# The date pins the transitive dependencies. Advance it when you update a store.
from_npm() { npm install --before=2026-12-24 --prefix "$3" --ignore-scripts --omit=optional --no-audit --no-fund "$1@$2"; }

from_debian() { unpack_packages "$2" "$3" "python3-$1"; }

[ $# -gt 0 ] || set -- minio swift moto s3rver azurite
packages=()
for store in "$@"; do
  case $store in
    minio) cache_tool minio ;;
    # Install only the library, because the Swift server packages would start system services.
    swift) packages+=(python3-swift) ;;
    # Debian 12's version of moto does not support conditional writes.
    moto) packages+=(python3-{boto3,cryptography,flask,flask-cors,responses,xmltodict,yaml}); cached moto trixie from_debian ;;
    s3rver) need_npm; cached s3rver 3.7.1 from_npm ;;
    azurite) need_npm; cached azurite 3.37.0 from_npm ;;
    *) echo "unknown store '$store'; expected minio, swift, moto, s3rver or azurite" >&2; exit 1 ;;
  esac
done
need_packages ${packages[@]+"${packages[@]}"}
