#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Builds the packages and installs them as users do: the servers outside the checkout and without root, and the charts without any values.
#   packages.sh [servers] [charts]   default: both
set -euo pipefail

CDPATH='' cd "$(dirname "$0")/../.."
# shellcheck source=operator/deploy/prerequisites.sh
source operator/deploy/prerequisites.sh
cluster=$PWD/operator/deploy/cluster/cluster
parts=${*:-servers charts}
work=$(mktemp -d) server='' stop=''
as_user=(env "HOME=$work")
[ "$(id -u)" != 0 ] || as_user=(setpriv --reuid 65534 --regid 65534 --clear-groups "${as_user[@]}")

at_end() {
  [ -z "$server" ] || kill "$server" || true
  [ -z "$stop" ] || "$cluster" down
  rm -rf "$work"
}
trap at_end EXIT

request() { curl -fs --retry 60 --retry-all-errors --retry-delay 1 --unix-socket "$work/socket" --data "$2" "http://localhost/v3/kv/$1"; }

# try_server NAME PROGRAM
try_server() {
  [ "$("${as_user[@]}" "$2" --version | sed -n 1p)" = "$version" ]
  (cd "$work" && exec "${as_user[@]}" "$2" --name "$1" --listen-client-urls "unix://$work/socket" --listen-peer-urls http://localhost:0) &
  server=$!
  request put '{"key": "aw==", "value": "dg=="}' > /dev/null
  [[ $(request range '{"key": "aw=="}') == *'"dg=="'* ]]
  kill "$server"
  wait "$server"
  server=
  echo "ok: the $1 serves a put and a get"
}

try_servers() {
  DOTNET_ROOT=${DOTNET_ROOT:-$(dirname "$(realpath "$(command -v dotnet)")")}
  export DOTNET_ROOT
  "${as_user[@]}" tar -C "$work" -xzf "$work"/raft-"$version"-linux-*.tar.gz
  try_server archive "$work"/raft-"$version"-linux-*/raft-server
  (cd "$work" && "${as_user[@]}" env -u NUGET_PACKAGES dotnet tool install Raft.Server --version "$version" --tool-path tools --source .)
  try_server tool "$work/tools/raft-server"
  (cd "$work" && "${as_user[@]}" env -u NUGET_PACKAGES dotnet tool install Raft.Operator.Plugin --version "$version" --tool-path tools --source .)
  [ "$("${as_user[@]}" "$work/tools/kubectl-raft" --version)" = "$version" ]
  echo 'ok: the plugin runs as a .NET tool'
}

try_charts() {
  local images
  need_kubernetes_tools
  images=$(operator/deploy/images/build.sh "$version")
  "$cluster" running || stop=1
  "$cluster" up
  KUBECONFIG=$("$cluster" kubeconfig)
  export KUBECONFIG
  # shellcheck disable=SC2086
  "$cluster" load $images
  helm upgrade --install raft-operator "$work/raft-operator-$version.tgz" --reset-values -n raft-system --create-namespace --wait
  helm upgrade --install packaged "$work/raft-cluster-$version.tgz" -n raft-packaged --create-namespace
  kubectl wait raftcluster/packaged -n raft-packaged --for=condition=Available --timeout=4m
  kubectl delete namespace raft-packaged
  echo 'ok: the charts create a cluster'
}

operator/deploy/package.sh
cp artifacts/packages/* "$work"
chmod -R a+rwX "$work"
(cd "$work" && sha256sum --check SHA256SUMS)
version=$(basename "$work"/raft-operator-*.tgz .tgz)
version=${version#raft-operator-}
[[ $parts != *servers* ]] || try_servers
[[ $parts != *charts* ]] || try_charts
