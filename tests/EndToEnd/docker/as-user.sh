#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Runs a command as a user who has Docker, kind, kubectl and Helm, but no root access, .NET SDK, compiler or package manager.
# Run it in a separate mount namespace, with the environment that engine.sh prints.
#   as-user.sh HOME COMMAND...   HOME belongs to the user and is the working directory
set -euo pipefail

home=$1
shift
tools=/mnt
mount -t tmpfs tmpfs "$tools"
mkdir "$tools"/{docker,run}
mount --bind "$(dirname "$(command -v docker)")/../.." "$tools/docker"
mount --bind "$(dirname "${DOCKER_HOST#unix://}")" "$tools/run"
chmod 666 "$tools/run/docker.sock"
cp -L "$(command -v kubectl)" "$(command -v helm)" "$tools"

# Hide each executable behind an empty, inaccessible file.
touch "$tools/hidden" && chmod 000 "$tools/hidden"
for program in dotnet gcc cc apt-get apt buildah; do
  ! path=$(command -v "$program") || mount --bind "$tools/hidden" "$(readlink -f "$path")"
done

cd "$home"
mkdir -p .docker/cli-plugins
ln -sf "$tools/docker/usr/libexec/docker/cli-plugins/docker-buildx" .docker/cli-plugins/
chown -R 1000:1000 .
# The test must also work where the KubeOps packages are not served.
exec setpriv --reuid 1000 --regid 1000 --clear-groups env --ignore-environment HOME="$home" TERM=dumb \
  PATH="$tools:$tools/docker/usr/bin:/usr/bin:/bin" DOCKER_HOST="unix://$tools/run/docker.sock" \
  KIND_IMAGE="$KIND_IMAGE" DOCKER_NETWORK="$DOCKER_NETWORK" UseKubeOpsPackage=false "$@"
