#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Installs what the tests with the trait Needs use, on Debian or Ubuntu. Works offline after the first run.
#   install-programs.sh PROJECT:NEEDS ...   for example Server:programs Agent:extras
set -euo pipefail

CDPATH='' cd "$(dirname "$0")/.."
# shellcheck source=operator/deploy/prerequisites.sh
source operator/deploy/prerequisites.sh

# The packages come first and together, so that a user without root gets one list.
packages=()
for group in "$@"; do
  case $group in
    Agent:programs) packages+=(python3-swift) ;;
    Agent:extras) packages+=(haproxy patroni python3-etcd postgresql) ;;
    Lab:extras) command -v google-chrome > /dev/null || packages+=(chromium fonts-dejavu-core) ;;
    Operator:programs) packages+=(jq openssl prometheus) ;;
    Robustness:programs) [ "$(id -u)" != 0 ] || packages+=(e2fsprogs iproute2 iptables gcc libc6-dev golang-go golang-etcd-server-dev) ;;
    Server:programs)
      packages+=(etcd-client curl gcc haproxy libc6-dev nginx libnginx-mod-stream jq openssl procps python3-etcd3 python3-grpcio prometheus)
      ;;
    Server:extras) packages+=(golang-go golang-etcd-server-dev patroni python3-etcd postgresql) ;;
    Surroundings:programs)
      [ "$(id -u)" != 0 ] || packages+=(bindfs gcc golang-go golang-etcd-server-dev haproxy iproute2 iptables libc6-dev python3-etcd3)
      ;;
  esac
done
need_packages ${packages[@]+"${packages[@]}"}

for group in "$@"; do
  case $group in
    Agent:programs) operator/deploy/etcd.sh; cache_tool minio ;;
    Differential:programs) operator/deploy/etcd.sh ;;
    Agent:extras)
      tests/Shared/ObjectStores/install.sh
      operator/deploy/etcd.sh
      operator/deploy/cluster/plain/install-kubernetes.sh --binaries
      [ "$(uname -m)" != x86_64 ] || cache_tool etcd3
      ;;
    Agent:releases) tests/build-releases.sh programs ;;
    Lab:extras) datastore/Simulation/Lab/build.sh; docs/site/build.sh ;;
    Operator:programs)
      operator/deploy/etcd.sh
      operator/deploy/cluster/plain/install-kubernetes.sh --binaries
      for tool in kubectl helm kube-apiserver; do cache_tool "$tool"; done
      ;;
    Robustness:programs) [ "$(id -u)" != 0 ] || tests/build-go-clients.sh ;;
    Server:programs)
      operator/deploy/etcd.sh
      operator/deploy/cluster/plain/install-kubernetes.sh --binaries
      tests/Integration/Server/Clients/python-etcd3.sh
      ;;
    Server:extras) need_npm ;;
    Surroundings:programs)
      [ "$(id -u)" = 0 ] || continue
      tests/build-go-clients.sh
      tests/Integration/Surroundings/Callers/node-etcd3.sh
      ;;
  esac > /dev/null
done
