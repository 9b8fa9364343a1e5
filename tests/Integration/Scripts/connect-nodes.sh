#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Checks that two nodes of the plain cluster can reach each other when the host drops forwarded packets, as it does with Docker.
# "Connection refused" counts as success, because the packet arrived. Run this script in separate network and mount namespaces.
#   connect-nodes.sh FOLDER   the directory that contains the cluster scripts
set -euo pipefail

# These variables are used by the sourced scripts.
# shellcheck disable=SC2034
here=$1 cluster_name=raft
# shellcheck source=tests/prerequisites.sh
source "$here/../../prerequisites.sh"
# shellcheck source=tests/EndToEnd/cluster/plain.sh
source "$here/plain.sh"

mkdir -p /run/netns
mount -t tmpfs tmpfs /run/netns
iptables --policy FORWARD DROP
[ ! -f /proc/sys/net/bridge/bridge-nf-call-iptables ] || echo 1 > /proc/sys/net/bridge/bridge-nf-call-iptables
network_up
node_network_up 1
node_network_up 2
# shellcheck disable=SC2016
answer=$(timeout 5 ip netns exec "$(namespace 1)" bash -c ': < "/dev/tcp/$1/9"' bash "$(node_address 2)" 2>&1 || true)
[[ $answer == *'Connection refused'* ]] || { echo "no connection: ${answer:-timeout}" >&2; exit 1; }
