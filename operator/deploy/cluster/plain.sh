# SPDX-License-Identifier: Apache-2.0

# Three nodes on this machine, without Docker: the control plane and two small services (DNS, volumes) run as processes, and each
# node is a network namespace with its own containerd, kubelet and kube-proxy.
# shellcheck shell=bash
# shellcheck disable=SC2154

plain=$here/plain
repository=$(cd "$here/../../.." && pwd)
# shellcheck source=operator/deploy/cluster/plain/settings.sh
source "$plain/settings.sh"
# shellcheck source=operator/deploy/cluster/plain/processes.sh
source "$plain/processes.sh"
# shellcheck source=operator/deploy/cluster/plain/certificates.sh
source "$plain/certificates.sh"
# shellcheck source=operator/deploy/cluster/plain/store.sh
source "$plain/store.sh"
# shellcheck source=operator/deploy/cluster/plain/control-plane.sh
source "$plain/control-plane.sh"
# shellcheck source=operator/deploy/cluster/plain/node.sh
source "$plain/node.sh"

cluster_problems() {
  [ "$(id -u)" = 0 ] || problem root 'is required for network namespaces and mounts; without it, start Docker and install kind'
  missing apt-get 'only Debian 12 is supported; elsewhere, start Docker and install kind'
  missing dotnet https://dotnet.microsoft.com/download
  if has_kubernetes; then missing_kubernetes_tools
  else missing micromamba "fetches Kubernetes, kubectl and helm: $(instructions_for micromamba)"
  fi
  [ "${STORE:-$(store)}" = "$(store)" ] || echo "  STORE=$STORE is not possible, because the cluster was created with STORE=$(store); to delete it: make down WIPE=1"
  [ ! -d "$state/pki" ] || grep -qsxF "${kubernetes_version%.*}" "$state/version" ||
    echo "  the cluster was created with a Kubernetes version other than ${kubernetes_version%.*}; to delete it: make down WIPE=1"
}

cluster_up() {
  "$plain/install-kubernetes.sh"
  need_packages "${runtime_packages[@]}"
  mkdir -p "$state"
  echo "${kubernetes_version%.*}" > "$state/version"
  network_up
  control_plane_up
  for number in $(node_numbers); do node_up "$number"; done
  with_progress 'waiting for the nodes' await_nodes
  progress "ready: KUBECONFIG=$admin_kubeconfig"
}

cluster_down() {
  [ -d "$state" ] || return 0
  progress 'stopping'
  for number in $(node_numbers); do node_down "$number"; done
  control_plane_down
  network_down
  if [ "${WIPE:-}" = 1 ]; then rm -rf "$state"; fi
}

cluster_running() { is_running api-server; }
cluster_host_address() { echo "$control_address"; }
cluster_kubeconfig() { echo "$admin_kubeconfig"; }

cluster_nodes() { local number; for number in $(node_numbers); do echo "node$number"; done; }
node_has_image() { [ -n "$(ctr --address "$(containerd_socket "${1#node}")" --namespace k8s.io images list --quiet "name==$2")" ]; }
import_image() {
  local archive=$1 node
  shift
  for node in "$@"; do ctr --address "$(containerd_socket "${node#node}")" --namespace k8s.io images import "$archive" || return 1; done
}

cluster_stop_node() { node_halt "${1#node}"; }
cluster_isolate_node() { ip link set "$(namespace "${1#node}")" nomaster; }
cluster_start_node() { node_up "${1#node}"; }

cluster_kill_store_leader() { kill_store_leader; }

# on_processes NAMESPACE POD SCRIPT: runs the script for each container of the pod, with the container's main PID in $pid.
on_processes() {
  local node pid
  node=$(KUBECONFIG=$admin_kubeconfig kubectl -n "$1" get pod "$2" -o 'jsonpath={.spec.nodeName}')
  for pid in $(container_processes "${node#node}" "$1" "$2"); do pid=$pid sh -c "$3"; done
}
# shellcheck disable=SC2016
cluster_kill() { on_processes "$1" "$2" 'kill -KILL $pid'; }
cluster_block_peers() { on_processes "$1" "$2" "$block_peers"; }
cluster_unblock_peers() { on_processes "$1" "$2" "$unblock_peers"; }
cluster_damage() { on_processes "$1" "$2" "$3"; }
