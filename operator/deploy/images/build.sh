#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Builds the raft-datastore, raft-operator and raft-agent images, and prints their full names.
#   build.sh TAG ...   A % in a tag is replaced with a hash of the image's content, so that the name changes only with the content.
#
# With Docker, the binaries are compiled in containers for the Docker server's platform. Without Docker, they are compiled on this machine
# with the .NET SDK, and put into images with buildah.
#   RAFT_REGISTRY      the registry to push the images to; if unset, the images are named localhost/...
#   SDK, BASE          override the build and runtime base images in the Dockerfiles; Docker pulls them once
#   ReleaseVersion     the version that the programs report; default: the one in Directory.Build.props
#   DOCKER_NETWORK     the network for the build containers, for example `host`
#   UseKubeOpsPackage  true for the published KubeOps packages (default with Docker), false for their substitute (default with buildah)
set -euo pipefail

images=$(CDPATH='' cd "$(dirname "$0")" && pwd)
repository=$(cd "$images/../../.." && pwd)
# shellcheck source=operator/deploy/prerequisites.sh
source "$repository/operator/deploy/prerequisites.sh"
export DOTNET_NOLOGO=1 MSBUILDDISABLENODEREUSE=1 UseSharedCompilation=false

registry=${RAFT_REGISTRY:-localhost}

hash_input() { if command -v sha256sum > /dev/null; then sha256sum; else shasum -a 256; fi | cut -c 1-12; }

# Pull base images explicitly. Otherwise, every build contacts the registry, even if all layers are cached.
pull_base_image() { docker image inspect "$1" > /dev/null 2>&1 || with_progress "pulling $1" docker pull "$1"; }

default_of() { sed -n "s/^ARG $1=//p" "$repository/datastore/Server/Dockerfile"; }

# Attestations are disabled, because they contain the build time.
build_with_docker() {
  local kubeops=
  [ "$2" != operator/Host ] || kubeops=${UseKubeOpsPackage:-}
  BUILDX_NO_DEFAULT_ATTESTATIONS=1 docker build --build-arg SDK="$SDK" --build-arg BASE="$BASE" ${DOCKER_NETWORK:+--network "$DOCKER_NETWORK"} \
    ${ReleaseVersion:+--build-arg ReleaseVersion="$ReleaseVersion" --build-arg VERSION="$ReleaseVersion"} \
    ${kubeops:+--build-arg UseKubeOpsPackage="$kubeops"} --tag "$1" --file "$repository/$2/Dockerfile" "$repository"
}

# Identifies an image by its layer digests and configuration. The image ID also depends on the build time and the Docker version.
content_with_docker() { docker image inspect --format '{{json .RootFS.Layers}}{{json .Config.Env}}{{json .Config.Entrypoint}}{{json .Config.User}}' "$1"; }

# Publishes on this machine, then builds only the last stage of the Dockerfile. MSBuild reads UseKubeOpsPackage from the environment.
build_with_buildah() {
  local published=$repository/artifacts/images/$2 base=${BASE:-localhost/raft-base}
  if [ -z "${BASE:-}" ] && ! buildah inspect --type image "$base" > /dev/null 2>&1; then import_base "$base" || return 1; fi
  dotnet publish "$repository/$2" -c Release -p:ForImage=true --output "$published/app" --nologo -v quiet || return 1
  [ "$2" != operator/Host ] || { mkdir -p "$published/usr/share" && cp -R /usr/share/zoneinfo "$published/usr/share"; } || return 1
  # Restored package files may be readable only by their owner, but the image runs as a different user.
  chmod -R a+rX "$published"
  buildah bud --isolation chroot --timestamp 0 --build-context build="$published" --build-arg BASE="$base" --tag "$1" \
    --file <(echo 'ARG BASE'; sed -n '/^FROM \${BASE}/,$p' "$repository/$2/Dockerfile" | sed 's|--from=build /image/|--from=build /|') "$published"
}

import_base() {
  local context code=0
  context=$(mktemp -d)
  cp "$("$images/base.sh")" "$context/root.tar" &&
    printf 'FROM scratch\nADD root.tar /\nENV SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt\n' > "$context/Dockerfile" &&
    buildah bud --isolation chroot --tag "$1" "$context" || code=1
  rm -rf "$context"
  return $code
}

content_with_buildah() { buildah inspect --type image --format '{{.OCIv1.RootFS.DiffIDs}}{{.OCIv1.Config.Env}}{{.OCIv1.Config.Entrypoint}}{{.OCIv1.Config.User}}' "$1"; }

# build NAME FOLDER
build() {
  local built=$registry/$1:latest tag image content
  with_progress "building $1" "build_with_$builder" "$built" "$2"
  content=$("content_with_$builder" "$built" | hash_input)
  for tag in "${tags[@]}"; do
    image=$registry/$1:${tag//%/$content}
    "$builder" tag "$built" "$image"
    [ -z "${RAFT_REGISTRY:-}" ] || with_progress "pushing $image" "$builder" push "$image"
    echo "$image"
  done
}

[ $# -gt 0 ] || { sed -n '4,/^set /{/^set /d;s/^# \{0,1\}//;p;}' "$0" >&2; exit 2; }
tags=("$@")
# MSBuild would silently select the substitute for a value such as 1.
case ${UseKubeOpsPackage:-} in
  '' | true | false) ;;
  *) echo "UseKubeOpsPackage must be true or false; got '$UseKubeOpsPackage'" >&2; exit 2 ;;
esac
if docker_answers; then
  builder=docker
  # Use the default builder. Other builders do not add their images to Docker's image store.
  unset BUILDX_BUILDER
  SDK=${SDK:-$(default_of SDK)} BASE=${BASE:-$(default_of BASE)}
  for image in "$SDK" "$BASE"; do pull_base_image "$image"; done
elif works_without_docker; then
  builder=buildah
  need_packages buildah tzdata
  need_linker
else
  echo 'Docker does not respond: start it, or check your access to it with `docker info`' >&2
  exit 1
fi
build raft-datastore datastore/Server
build raft-operator operator/Host
build raft-agent datastore/Agent
