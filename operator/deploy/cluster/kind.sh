# SPDX-License-Identifier: Apache-2.0

# Four nodes in Docker containers, created by kind: the control plane and a worker in each of three zones.
#   KIND_IMAGE   the node image, which determines the Kubernetes version (default: chosen by kind)
# shellcheck shell=bash
# shellcheck disable=SC2154

# This variable would make kind use a container runtime other than Docker.
unset KIND_EXPERIMENTAL_PROVIDER
kind_kubeconfig=$raft_cache/kind.kubeconfig
control_plane=$cluster_name-control-plane

cluster_problems() {
  missing_docker
  missing kind 'https://kind.sigs.k8s.io/docs/user/quick-start/#installation (on Debian 12 as root, RAFT_CLUSTER=plain does without it)'
  missing_kubernetes_tools
}

kind_layout() {
  local zone
  printf 'kind: Cluster\napiVersion: kind.x-k8s.io/v1alpha4\nnodes:\n- role: control-plane\n'
  for zone in 1 2 3; do
    echo '- role: worker'
    [ "${ZONES:-}" = 0 ] || echo "  labels: {topology.kubernetes.io/zone: zone$zone}"
  done
}

cluster_exists() { kind get clusters 2> /dev/null | grep -x "$cluster_name" > /dev/null; }
cluster_running() { [ "$(docker inspect --format '{{.State.Running}}' "$control_plane" 2> /dev/null)" = true ]; }
cluster_kubeconfig() { echo "$kind_kubeconfig"; }

# Sorted, so that the control plane is started first.
cluster_nodes() { kind get nodes --name "$cluster_name" 2> /dev/null | sort; }

create_cluster() {
  kind_layout | kind create cluster --name "$cluster_name" --kubeconfig "$kind_kubeconfig" --config - ${KIND_IMAGE:+--image "$KIND_IMAGE"} --wait 180s
}

start_nodes() { local node; for node in $(cluster_nodes); do docker start "$node" || return 1; done; }

cluster_up() {
  mkdir -p "$raft_cache"
  if ! cluster_exists; then
    # kind removes the nodes after a failure, but not after an interruption.
    trap 'delete_cluster; exit 130' HUP INT TERM
    with_progress 'creating the kind cluster' create_cluster
    trap - HUP INT TERM
  else
    # This also restarts individual nodes that have stopped.
    with_progress 'starting the nodes of the kind cluster' start_nodes
  fi
  kind export kubeconfig --quiet --name "$cluster_name" --kubeconfig "$kind_kubeconfig"
  export KUBECONFIG=$kind_kubeconfig
  with_progress 'waiting for the nodes' await_nodes
}

# Waits for each kubelet to renew its node lease. The node status is not enough, because it may date from before the node was stopped.
await_nodes() {
  local node started renewed deadline=$((SECONDS + 180))
  for node in $(cluster_nodes); do
    started=$(docker inspect --format '{{.State.StartedAt}}' "$node")
    until renewed=$(kubectl --namespace kube-node-lease get lease "$node" -o 'jsonpath={.spec.renewTime}') && [[ $renewed > $started ]]; do
      [ $SECONDS -lt $deadline ] || { echo "$node does not respond" >&2; return 1; }
      sleep 1
    done
  done
  kubectl wait --for=condition=Ready nodes --all --timeout=120s
}

delete_cluster() { kind delete cluster --name "$cluster_name" --kubeconfig "$kind_kubeconfig"; }

cluster_down() {
  docker_answers || { echo 'Docker does not respond, so the kind cluster cannot be stopped or deleted' >&2; return 1; }
  cluster_exists || return 0
  if [ "${WIPE:-}" = 1 ]; then
    with_progress 'deleting the kind cluster and its data' delete_cluster
  else
    # shellcheck disable=SC2046
    with_progress 'stopping the nodes of the kind cluster; WIPE=1 deletes them' docker stop $(cluster_nodes)
  fi
}

node_has_image() { [ -n "$(docker exec "$1" ctr --namespace k8s.io images list --quiet "name==$2")" ]; }
# import_image ARCHIVE NODE...: imports through kind, which also handles the image storage used with rootless Docker.
import_image() {
  local archive=$1 IFS=,
  shift
  kind load image-archive "$archive" --name "$cluster_name" --nodes "$*"
}

cluster_stop_node() {
  docker exec "$1" sh -c 'systemctl stop kubelet; systemctl stop containerd; pkill -9 containerd-shim'
  docker exec "$1" sh -c 'for c in $(find /sys/fs/cgroup -path "*kubepods*" -name cgroup.procs); do xargs -r kill -9 < $c; done' 2> /dev/null || true
}
cluster_start_node() { docker exec "$1" systemctl start containerd kubelet; }

# on_processes NAMESPACE POD SCRIPT: runs the script on the pod's node for each container, with the container's main PID in $pid.
on_processes() {
  local node
  node=$(KUBECONFIG=$kind_kubeconfig kubectl -n "$1" get pod "$2" -o 'jsonpath={.spec.nodeName}')
  docker exec "$node" sh -c "
    for c in \$(crictl ps -q --label io.kubernetes.pod.namespace=$1 --label io.kubernetes.pod.name=$2); do
      pid=\$(crictl inspect -o go-template --template '{{.info.pid}}' \$c)
      $3
    done"
}
# shellcheck disable=SC2016
cluster_kill() { on_processes "$1" "$2" 'kill -9 $pid'; }
cluster_block_peers() { on_processes "$1" "$2" "$block_peers"; }
cluster_unblock_peers() { on_processes "$1" "$2" "$unblock_peers"; }
cluster_damage() { on_processes "$1" "$2" "$3"; }
cluster_kill_store_leader() { echo 'the store of a kind cluster is etcd' >&2; return "$unsupported"; }
cluster_isolate_node() { echo 'cannot disconnect the nodes of a kind cluster' >&2; return "$unsupported"; }
cluster_host_address() { echo 'the pods of a kind cluster may have no route to this machine' >&2; return "$unsupported"; }
