#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Builds the server of a commit with the settings of its image, unless it is cached, and prints its path.
#   server-of.sh [COMMIT]   the default is the last release
set -euo pipefail

repository=$(CDPATH='' cd "$(dirname "$0")/.." && pwd)
commit=
if [ -n "${1:-}" ] && ! commit=$(git -C "$repository" rev-parse --quiet --verify --short=8 "$1^{commit}"); then
  echo "'$1' is not a commit of this repository; docs/reference/versions.md names the commit of each release" >&2
  echo '  in a shallow clone, first run: git fetch --unshallow' >&2
  exit 2
fi
ONLY_RELEASE=$commit exec "$repository/tests/build-releases.sh" native
