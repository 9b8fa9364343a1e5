#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Checks that `engine.sh down` removes the containers, mounts and bridges that a killed Docker daemon leaves behind, and keeps other
# bridges. Run this script in separate network and mount namespaces.
#   clean-up-killed-engine.sh FOLDER   the directory that contains engine.sh
set -euo pipefail

XDG_CACHE_HOME=$(mktemp -d)
export XDG_CACHE_HOME
state=$XDG_CACHE_HOME/raft/docker-run
container=
trap 'kill "$container" 2> /dev/null || true; umount --lazy "$XDG_CACHE_HOME"; rmdir "$XDG_CACHE_HOME"' EXIT
mount -t tmpfs tmpfs "$XDG_CACHE_HOME"

fail() { echo "$1" >&2; exit 1; }
is_running() { [[ $(ps -o state= -p "$1") == [RSD] ]]; }

for folder in data data/overlay2/1/merged exec/netns; do
  mkdir -p "$state/$folder"
  mount -t tmpfs tmpfs "$state/$folder"
done
ip link add br-0123456789ab type bridge
ip link add other type bridge
# Simulates a shim and its container.
read -r container < <(bash -c 'sleep 300 & echo $!; wait' shim -address "$state/exec/containerd/containerd.sock" 2> /dev/null)

"$1/engine.sh" down

[ ! -e "$state" ] || fail 'the state directory still exists'
! ip link show br-0123456789ab > /dev/null 2>&1 || fail "Docker's bridge still exists"
ip link show other > /dev/null || fail 'an unrelated bridge was deleted'
while is_running "$container"; do
  [ $SECONDS -lt 60 ] || fail 'the container is still running'
  sleep 0.1
done
