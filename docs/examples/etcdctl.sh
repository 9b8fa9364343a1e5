#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Runs etcdctl against a RaftCluster in the current namespace, through a forwarded port and with the operator's client certificate.
#   etcdctl.sh CLUSTER ARGUMENT...   for example: etcdctl.sh sample get greeting
set -euo pipefail

[ $# -ge 2 ] || { echo "usage: $0 CLUSTER ARGUMENT..." >&2; exit 2; }
cluster=$1
shift
work=$(mktemp -d)
forward=
trap '[ -z "$forward" ] || kill "$forward" 2> /dev/null || true; rm -rf "$work"' EXIT

for file in ca.crt tls.crt tls.key; do
  kubectl get secret "$cluster-client-tls" -o "go-template={{index .data \"$file\" | base64decode}}" > "$work/$file"
done

# A port-forward to the Service can select a pod that has not joined the cluster yet.
leader=$(kubectl get raftcluster "$cluster" -o 'jsonpath={.status.leader}')
kubectl port-forward --address 127.0.0.1 "pod/${leader:-$cluster-0}" :2379 > "$work/output" 2> "$work/errors" &
forward=$!
until [ -s "$work/output" ]; do
  kill -0 "$forward" 2> /dev/null || { cat "$work/errors" >&2; exit 1; }
  sleep 0.1
done
port=$(sed -nE '1s/.*:([0-9]+) ->.*/\1/p' "$work/output")

ETCDCTL_ENDPOINTS=https://localhost:$port \
  ETCDCTL_CACERT=$work/ca.crt ETCDCTL_CERT=$work/tls.crt ETCDCTL_KEY=$work/tls.key etcdctl "$@"
