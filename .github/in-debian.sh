#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Runs a command as root on Debian 12, for whose packages the tests are written, with the job's .NET SDK and micromamba.
#   in-debian.sh COMMAND...
# A job's own `container` cannot prepare the runner first, and has firewall rules that the Docker test takes for another daemon's.
set -euo pipefail

micromamba=$(command -v micromamba) || { echo 'micromamba is missing; run .github/install-micromamba.sh first' >&2; exit 1; }
options=(
  --rm --init --env CI --env PINNED_ETCD --volume "$PWD:$PWD" --workdir "$PWD"
  --volume "$DOTNET_ROOT:/usr/share/dotnet" --env DOTNET_ROOT=/usr/share/dotnet --volume "$micromamba:/usr/local/bin/micromamba:ro"
  # The tests create network namespaces, mounts and cgroups.
  --privileged --cgroupns=host
  # Docker's own /dev lacks new loop devices, and its /dev/shm of 64 MiB is too small for etcd's log.
  --volume /dev:/dev
  # The container runtimes need volumes, because overlay file systems cannot be nested.
  --volume /cache --env XDG_CACHE_HOME=/cache --volume /var/lib/containers
  # The default depends on Docker's version, and HAProxy allocates memory in proportion to it.
  --ulimit nofile=65536:65536
)
exec docker run "${options[@]}" node:20-bookworm bash -ec '
  ln -s "$DOTNET_ROOT/dotnet" /usr/local/bin/dotnet
  git config --global --add safe.directory "$PWD"
  exec "$@"' bash "$@"
