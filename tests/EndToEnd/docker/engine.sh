#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Sets up Docker and kind on a machine that has neither and cannot pull images, so that CI can test `make up` with Docker. The binaries
# come from Debian 13, and images built from Debian packages replace the public images. Needs root on Debian 12 and the .NET SDK.
#   engine.sh up     starts Docker and prints the environment in which to run `make up`; exits with code 3 if privileges are missing
#                    or the machine has another Docker daemon or its networks
#   engine.sh down   stops Docker and deletes its containers, images and networks
# Containers cannot reach other machines, except while an image is being built.
set -euo pipefail

here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
deploy=$here/../../../operator/deploy
# shellcheck source=operator/deploy/prerequisites.sh
source "$deploy/prerequisites.sh"
# shellcheck source=operator/deploy/cluster/plain/settings.sh
source "$deploy/cluster/plain/settings.sh"

programs=$raft_cache/docker-26
state=$raft_cache/docker-run
# Marks Docker's networks as created by this script, and stores the previous FORWARD policy. The name contains the boot ID, because the
# networks do not survive a reboot.
saved_policy=$state/forward-policy-$(< /proc/sys/kernel/random/boot_id)
bridge_pattern='docker0|br-[0-9a-f]{12}'
rule_pattern="DOCKER|$bridge_pattern"
node_image=localhost/kind-node
sdk_image=mcr.microsoft.com/dotnet/sdk:10.0-noble-aot
base_image=mcr.microsoft.com/dotnet/runtime-deps:10.0-noble-chiseled
export PATH=$programs/usr/bin:$programs/usr/sbin:$PATH
export DOCKER_HOST=unix://$state/docker.sock DOCKER_CONFIG=$state/client

# runc is not taken from Debian 13, because that version requires a newer libc than Debian 12 has.
fetch_programs() {
  [ ! -x "$programs/usr/bin/kind" ] || return 0
  unpack_packages trixie "$programs.new" docker.io docker-cli docker-buildx containerd kind && mv "$programs.new" "$programs"
}

# Exits with code 3 if mounts or firewall rules are not permitted, as in an unprivileged container.
require_privileges() { unshare --mount true && iptables --list-rules > /dev/null || exit 3; }

# Two daemons in one network namespace would overwrite each other's bridges and firewall rules.
is_daemon_running() { pgrep --exact --ns $$ --nslist net dockerd > /dev/null; }

docker_bridges() { ip -brief link show type bridge | cut -d ' ' -f 1 | grep -Ex "$bridge_pattern" || true; }

# Exits with code 3 if starting Docker would change the bridges or firewall rules of another Docker daemon, even a stopped one.
require_no_other_docker() {
  ! is_daemon_running || { echo 'another Docker daemon is running; stop it to run this test' >&2; exit 3; }
  [ ! -f "$saved_policy" ] || return 0
  if [ -n "$(docker_bridges)" ] || [[ $(iptables-save) =~ $rule_pattern ]]; then
    echo 'another Docker daemon has left bridges or firewall rules; run this test on a machine without Docker' >&2
    exit 3
  fi
}

# blocking_rules --append|--delete: changes the rules that prevent containers from reaching other machines.
blocking_rules() {
  local interface
  for interface in $(ip route show default | sed -nE 's/.* dev ([^ ]+).*/\1/p'); do
    iptables "$1" DOCKER-USER --out-interface "$interface" --jump DROP || return 1
  done
}

# kind also gives its nodes IPv6 addresses. Like the unreachable route, this rule stays until the next reboot.
block_ipv6() {
  local network=fc00:f853:ccd:e793::/64 interface rule
  for interface in $(ip -6 route show default | sed -nE 's/.* dev ([^ ]+).*/\1/p'); do
    rule=(FORWARD --source "$network" --out-interface "$interface" --jump DROP)
    ip6tables --check "${rule[@]}" 2> /dev/null || ip6tables --insert "${rule[@]}" || return 1
    "$deploy/private-networks.sh" "$network" || return 1
  done
}

start_engine() {
  local deadline=$((SECONDS + ${ENGINE_TIMEOUT:-300}))
  mkdir -p "$DOCKER_CONFIG/cli-plugins"
  # buildah refuses a DOCKER_CONFIG without this file.
  [ -f "$DOCKER_CONFIG/config.json" ] || echo '{}' > "$DOCKER_CONFIG/config.json"
  ln -sf "$programs/usr/libexec/docker/cli-plugins/docker-buildx" "$DOCKER_CONFIG/cli-plugins/"
  [ -f "$saved_policy" ] || iptables --list-rules FORWARD | sed -n 's/^-P FORWARD //p' > "$saved_policy"
  # Docker preserves the rules in this chain and evaluates them first.
  iptables --new-chain DOCKER-USER 2> /dev/null || iptables --flush DOCKER-USER
  blocking_rules --append && block_ipv6 || return 1
  "$deploy/private-networks.sh" 172.30.0.0/15 "$pod_network.0.0/16" "$service_network" || return 1
  setsid dockerd --bip 172.30.0.1/24 --default-address-pool base=172.31.0.0/16,size=24 \
    --data-root "$state/data" --exec-root "$state/exec" --pidfile "$state/pid" --host "$DOCKER_HOST" > "$state/log" 2>&1 < /dev/null &
  until docker_answers; do
    kill -0 $! 2> /dev/null && [ $SECONDS -lt $deadline ] || { tail -n 30 "$state/log" >&2; return 1; }
    sleep 0.3
  done
}

# root_file_system NAME PACKAGES [OPTION...]: builds and caches a root file system archive, and prints its path.
root_file_system() {
  local archive=$raft_cache/$1.tar packages=$2
  shift 2
  if [ ! -f "$archive" ]; then
    mmdebstrap --quiet --variant=minbase --format=tar --include="$packages" --aptopt='Acquire::Languages "none"' \
      --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/man/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
      "$@" bookworm "$archive.new" >&2 && mv "$archive.new" "$archive"
  fi
  echo "$archive"
}

has_image() { docker image inspect "$1" > /dev/null 2>&1; }

import_sdk() {
  local archive dotnet
  dotnet=$(dirname "$(readlink -f "$(command -v dotnet)")")
  archive=$(root_file_system "sdk-$(dotnet --version)" gcc,libc6-dev,libicu72,libssl3,zlib1g,ca-certificates \
    --customize-hook='mkdir "$1/usr/share/dotnet"' --customize-hook="sync-in $dotnet /usr/share/dotnet" --customize-hook='ln -s ../share/dotnet/dotnet "$1/usr/bin/dotnet"' \
    --customize-hook='copy-in /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs') &&
    docker import --change 'ENV DOTNET_NOLOGO=1 NUGET_CERT_REVOCATION_MODE=offline' "$archive" "$sdk_image"
}

import_base() {
  docker import --change 'ENV SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt' "$("$deploy/images/base.sh")" "$base_image"
}

build_node_image() {
  local archive context code=0
  archive=$(root_file_system node systemd,systemd-sysv,iptables,iproute2,kmod,conntrack,ethtool,mount,procps,curl,openssl,jq,dnsmasq-base,containerd,runc,containernetworking-plugins) || return 1
  docker import "$archive" "$node_image-root"
  context=$(mktemp -d)
  cp "$here"/node/* "$deploy/cluster/plain/"{name-records,reconcile-loop,volumes}.sh "$kubernetes_home/pause.tar" "$binaries"/kube* "$("$deploy/etcd.sh")" "$(command -v kubectl)" "$context" &&
    docker build --build-arg ROOT="$node_image-root" --build-arg VERSION="v$kubernetes_version" --tag "$node_image" "$context" || code=1
  rm -rf "$context"
  return $code
}

up() {
  need_packages mmdebstrap runc iptables iproute2 openssl procps
  require_privileges
  with_progress 'fetching Docker and kind' fetch_programs
  if ! docker_answers; then
    require_no_other_docker
    with_progress 'starting Docker' start_engine
  fi
  need_kubernetes_tools
  "$deploy/cluster/plain/install-kubernetes.sh"
  has_image "$sdk_image" || with_progress 'making the image of the .NET SDK' import_sdk
  has_image "$base_image" || with_progress 'making the base image' import_base
  with_progress 'making the node image' build_node_image
  printf 'export PATH=%q DOCKER_HOST=%q DOCKER_CONFIG=%q KIND_IMAGE=%q DOCKER_NETWORK=host\n' "$PATH" "$DOCKER_HOST" "$DOCKER_CONFIG" "$node_image"
}

# Kills the daemon if it does not exit within a minute.
stop_engine() {
  local deadline=$((SECONDS + 60))
  pkill --pidfile "$state/pid" dockerd 2> /dev/null || true
  while pgrep --pidfile "$state/pid" dockerd > /dev/null 2>&1; do
    [ $SECONDS -lt $deadline ] || pkill -KILL --pidfile "$state/pid" dockerd || true
    sleep 0.2
  done
}

# Kills the containers that outlive a killed Docker daemon. Finds containerd and its shims by the exec root in their command lines.
kill_orphaned_containers() {
  local pid
  for pid in $(pgrep --full "^[^ ]*containerd.* $state/exec/"); do
    pkill -KILL --parent "$pid" || true
    kill -KILL "$pid" 2> /dev/null || true
  done
}

# Unmounts nested mounts before their parents.
unmount_all() {
  findmnt --list --noheadings --output TARGET | awk -v prefix="$(realpath "$state")/" 'index($0, prefix) == 1' | sort --reverse |
    xargs --no-run-if-empty --delimiter '\n' umount --lazy
}

# Removes the bridges and firewall rules that Docker leaves behind, and restores the FORWARD policy, which Docker sets to DROP.
remove_networks() {
  local bridge
  for bridge in $(docker_bridges); do ip link delete "$bridge"; done
  iptables-save | sed -E "/$rule_pattern/d" | iptables-restore
  [ ! -s "$saved_policy" ] || iptables --policy FORWARD "$(< "$saved_policy")"
}

# Stops Docker and removes its state, including state left by a killed run.
down() {
  [ -d "$state" ] || return 0
  if docker_answers; then
    docker ps --all --quiet | xargs -r docker rm --force --volumes > /dev/null
    docker network prune --force > /dev/null
  fi
  stop_engine
  kill_orphaned_containers
  unmount_all
  if [ -f "$saved_policy" ] && is_daemon_running; then
    blocking_rules --delete 2> /dev/null || true
    find "$state/" -mindepth 1 ! -path "$saved_policy" -delete
    echo "another Docker daemon now uses the networks; stop it, and run '$0 down' to remove them" >&2
    return 0
  fi
  [ ! -f "$saved_policy" ] || remove_networks
  rm -rf "$state"
}

case ${1:-} in
  up | down) "$1" ;;
  *) sed -n '4,/^set /{/^set /d;s/^# \{0,1\}//;p;}' "$0" >&2; exit 2 ;;
esac
