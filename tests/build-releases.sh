#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Builds the released commits from the git history into the cache.
#   build-releases.sh programs   the servers and agents, in releases/COMMIT/Server and releases/COMMIT/Agent
#   build-releases.sh previous   only the programs of the latest release, to which releases/previous then links
#   build-releases.sh native     the server of the latest release, with the settings of its image; prints its path
#   build-releases.sh images     the images, with each release's own script and the commit as their tag; prints their names
# ONLY_RELEASE=COMMIT builds only that release.
set -euo pipefail

repository=$(CDPATH='' cd "$(dirname "$0")/.." && pwd)
# shellcheck source=operator/deploy/prerequisites.sh
source "$repository/operator/deploy/prerequisites.sh"
export DOTNET_NOLOGO=1 MSBUILDDISABLENODEREUSE=1
# A release cannot be changed to satisfy a later SDK, its analyzers or its security advisories.
export RunAnalyzers=false NuGetAudit=false CI=false

extract() {
  [ ! -d "$folder/source" ] || return 0
  git -C "$repository" cat-file -e "$release^{commit}" 2> /dev/null ||
    { echo "The git history lacks the release $release; fetch it with: git fetch --unshallow" >&2; exit 1; }
  mkdir -p "$folder/new"
  git -C "$repository" archive "$release" | tar -x -C "$folder/new"
  mv "$folder/new" "$folder/source"
}

build_programs() {
  local program
  for program in Server Agent; do
    if [ -d "$folder/$program" ] || [ ! -d "$folder/source/datastore/$program" ]; then continue; fi
    with_progress "compiling the $program of $release" \
      dotnet publish "$folder/source/datastore/$program" -c Release --output "$folder/$program.new" --nologo -v quiet
    mv "$folder/$program.new" "$folder/$program"
  done
}

has_image() { if docker_answers; then docker image inspect "$1"; else buildah inspect --type image "$1"; fi > /dev/null 2>&1; }

build_images() {
  local name image names=(datastore operator) script=$folder/source/operator/deploy/images/build.sh
  [ -f "$script" ] || script=$folder/source/tests/EndToEnd/images/build.sh
  [ ! -d "$folder/source/datastore/Agent" ] || names+=(agent)
  for name in "${names[@]}"; do
    image=${RAFT_REGISTRY:-localhost}/raft-$name:$release
    has_image "$image" || with_progress "building the images of $release" "$script" "$release"
    echo "$image"
  done
}

build_native() {
  if [ ! -d "$folder/native" ]; then
    need_linker >&2
    with_progress "compiling the native server of $release" \
      dotnet publish "$folder/source/datastore/Server" -c Release -p:ForImage=true --output "$folder/native.new" --nologo -v quiet >&2
    mv "$folder/native.new" "$folder/native"
  fi
  echo "$folder/native/Raft.Server"
}

build_previous() { build_programs; ln -sfn "$release" "$raft_cache/releases/previous"; }

[[ ${1:-} =~ ^(programs|previous|native|images)$ ]] || { echo "usage: $0 programs|previous|native|images" >&2; exit 2; }
# The table of releases names each commit in its second column.
releases=$(sed -nE 's/^\| [0-9][^|]*\| ([0-9a-f]{8}) \|.*/\1/p' "$repository/docs/reference/versions.md")
[[ ! $1 =~ previous|native ]] || releases=$(tail -n 1 <<< "$releases")
for release in ${ONLY_RELEASE:-$releases}; do
  folder=$raft_cache/releases/$release
  lock_cache "release-$release"
  extract
  # The compiler's server outlives the build, so it must not inherit the lock.
  "build_$1" 9>&-
done
