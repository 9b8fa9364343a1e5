# SPDX-License-Identifier: Apache-2.0

# Uses the existing cluster in the current kubectl context. Images are pushed to RAFT_REGISTRY, and the cluster pulls them from there.
# shellcheck shell=bash
# shellcheck disable=SC2154

cluster_problems() {
  missing_kubernetes_tools
  works_without_docker || missing_docker
  [ -n "${RAFT_REGISTRY:-}" ] || echo '  RAFT_REGISTRY must name a registry that you can push to and the cluster can pull from, for example registry.example.com/team'
}

cluster_up() {
  local context
  context=$(kubectl config view --minify -o 'jsonpath={.contexts[0].name} at {.clusters[0].cluster.server}')
  kubectl get --raw /readyz > /dev/null || { echo "the cluster does not respond: $context" >&2; return 1; }
  progress "using the cluster $context"
}
cluster_running() { kubectl get --raw /readyz > /dev/null 2>&1; }
cluster_down() { progress 'the cluster is left as it is; to remove the sample: kubectl delete raftcluster sample, helm uninstall raft-operator --namespace raft-system'; }
cluster_kubeconfig() { echo "${KUBECONFIG:-$HOME/.kube/config}"; }
cluster_nodes() { :; }
cluster_stop_node() { progress 'cannot stop the nodes of a given cluster'; return "$unsupported"; }
cluster_start_node() { progress 'cannot start the nodes of a given cluster'; return "$unsupported"; }
cluster_kill() { progress 'cannot access the nodes of a given cluster'; return "$unsupported"; }
cluster_block_peers() { progress 'cannot access the nodes of a given cluster'; return "$unsupported"; }
cluster_unblock_peers() { progress 'cannot access the nodes of a given cluster'; return "$unsupported"; }
cluster_damage() { progress 'cannot access the nodes of a given cluster'; return "$unsupported"; }
cluster_kill_store_leader() { echo 'cannot access the store of a given cluster' >&2; return "$unsupported"; }
cluster_isolate_node() { echo 'cannot disconnect the nodes of a given cluster' >&2; return "$unsupported"; }
cluster_host_address() { echo 'the pods of a given cluster may have no route to this machine' >&2; return "$unsupported"; }
