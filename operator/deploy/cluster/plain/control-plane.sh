# SPDX-License-Identifier: Apache-2.0

# The control plane: the API server with its store, the controllers and the scheduler, plus two services that other clusters
# run as add-ons: DNS (name-records.sh) and volumes (volumes.sh).
# shellcheck shell=bash
# shellcheck disable=SC2154

# Forward packets between the nodes, but not from the nodes to other networks. The ACCEPT rule is needed because Docker drops forwarded
# packets by default, even between two ports of a bridge.
isolation=(FORWARD --in-interface "$bridge" ! --out-interface "$bridge" --jump DROP)
forwarding=(FORWARD --in-interface "$bridge" --out-interface "$bridge" --jump ACCEPT)

network_up() {
  "$repository/operator/deploy/private-networks.sh" "$node_network.0/24" "$pod_network.0.0/16" "$service_network"
  ip link show "$bridge" > /dev/null 2>&1 || ip link add "$bridge" type bridge
  ip addr replace "$control_address/24" dev "$bridge"
  ip link set "$bridge" up
  iptables --wait --check "${isolation[@]}" 2> /dev/null || iptables --wait --insert "${isolation[@]}"
  echo 1 > /proc/sys/net/ipv4/ip_forward
  iptables --wait --check "${forwarding[@]}" 2> /dev/null || iptables --wait --insert "${forwarding[@]}"
}

network_down() {
  iptables --wait --delete "${isolation[@]}" 2> /dev/null || true
  iptables --wait --delete "${forwarding[@]}" 2> /dev/null || true
  ip link delete "$bridge" 2> /dev/null || true
}

api_ready() { KUBECONFIG=$admin_kubeconfig kubectl get --raw /readyz; }

control_plane_up() {
  control_plane_certificates
  is_running api-server || progress 'starting the control plane'
  start_store
  start_api_server
  with_progress 'waiting for the API server' await 120 'API server ready' api_ready
  start_controllers
  export KUBECONFIG=$admin_kubeconfig
  start name-server dnsmasq --keep-in-foreground --user=root --port=53 --listen-address="$control_address" --bind-interfaces \
    --no-resolv --no-hosts --addn-hosts="$(touch "$state/names"; echo "$state/names")" --local=/cluster.local/ --local=/svc/ --local-ttl=1 --pid-file=
  start name-records "$plain/name-records.sh" "$state/names" "$state/pids/name-server"
  start volumes "$plain/volumes.sh" "$state/volumes"
}

# The nodes have stopped, so all remaining processes belong to the control plane.
control_plane_down() {
  local records=("$state"/pids/*)
  stop "${records[@]##*/}"
}

start_api_server() {
  start api-server "$binaries/kube-apiserver" \
    --etcd-servers="$(store_endpoints)" --service-cluster-ip-range="$service_network" \
    --bind-address=0.0.0.0 --secure-port=6443 --advertise-address="$control_address" \
    --tls-cert-file="$pki/api-server.crt" --tls-private-key-file="$pki/api-server.key" --client-ca-file="$pki/ca.crt" \
    --kubelet-client-certificate="$pki/api-server-to-kubelet.crt" --kubelet-client-key="$pki/api-server-to-kubelet.key" \
    --kubelet-preferred-address-types=InternalIP \
    --service-account-issuer=https://kubernetes.default.svc.cluster.local \
    --service-account-key-file="$pki/service-accounts.pub" --service-account-signing-key-file="$pki/service-accounts.key" \
    --authorization-mode=Node,RBAC --allow-privileged=true --admission-control-config-file="$plain/admission.yaml"
}

# Marks a node as unreachable after 15 s instead of 40, to shorten the tests.
start_controllers() {
  start controller-manager "$binaries/kube-controller-manager" \
    --kubeconfig="$state/controller-manager.kubeconfig" --authentication-kubeconfig="$state/controller-manager.kubeconfig" \
    --authorization-kubeconfig="$state/controller-manager.kubeconfig" --use-service-account-credentials=true \
    --root-ca-file="$pki/ca.crt" --service-account-private-key-file="$pki/service-accounts.key" \
    --cluster-signing-cert-file="$pki/ca.crt" --cluster-signing-key-file="$pki/ca.key" \
    --service-cluster-ip-range="$service_network" --leader-elect=false \
    --node-monitor-period=2s --node-monitor-grace-period=15s
  start scheduler "$binaries/kube-scheduler" --leader-elect=false --kubeconfig="$state/scheduler.kubeconfig" \
    --authentication-kubeconfig="$state/scheduler.kubeconfig" --authorization-kubeconfig="$state/scheduler.kubeconfig"
}
