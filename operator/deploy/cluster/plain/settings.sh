# SPDX-License-Identifier: Apache-2.0

# Names, addresses and directories of the plain cluster. All its files are in one directory in the user's cache.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154

kubernetes_version=1.34.3
kubernetes_programs=(kube-apiserver kube-controller-manager kube-scheduler kubelet kube-proxy)
kubernetes_home=${XDG_CACHE_HOME:-$HOME/.cache}/raft-kubernetes
binaries=$kubernetes_home/$kubernetes_version
state=$kubernetes_home/run
admin_kubeconfig=$state/admin.kubeconfig

node_count=3
node_network=10.250.0                # the control plane is .1, node N is .(10+N)
control_address=$node_network.1
pod_network=10.244                   # node N gives its pods addresses in 10.244.N.0/24
service_network=10.96.0.0/16
first_service_address=10.96.0.1
bridge=raft0
pause_image=localhost/pause:3.2

runtime_packages=(containerd runc containernetworking-plugins iptables iproute2 openssl jq dnsmasq-base util-linux procps strace)

has_kubernetes() {
  local program
  for program in "${kubernetes_programs[@]}"; do [ -x "$binaries/$program" ] || return 1; done
}

node_numbers() { seq "$node_count"; }
node_address() { echo "$node_network.$((10 + $1))"; }
