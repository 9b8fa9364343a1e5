#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Provisions volumes for `standard` and its copies: one subdirectory of FOLDER per PVC, deleted together with the PVC. The volumes are
# `local` rather than `hostPath`, so that the kubelet applies fsGroup and non-root pods can write to them.
#   volumes.sh FOLDER        all nodes can access FOLDER, so each of them can use a volume, as with a network disk
#   volumes.sh FOLDER NODE   only NODE can access FOLDER: provisions the PVCs of pods that are scheduled to it
set -uo pipefail
# shellcheck source=operator/deploy/cluster/plain/reconcile-loop.sh
source "$(dirname "$0")/reconcile-loop.sh"
volumes=$1
node=${2:-}
provisioner=raft.io/folder
mkdir -p "$volumes"
if [ -n "$node" ]; then
  binding=WaitForFirstConsumer reachable="operator: In, values: [$node]"
else
  binding=Immediate reachable='operator: Exists'
fi

create_storage_class() {
  kubectl apply -f - <<YAML
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: standard, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: $provisioner
reclaimPolicy: Delete
volumeBindingMode: $binding
allowVolumeExpansion: true
YAML
}

# Prints the pending actions, one per line: `create UID NAMESPACE CLAIM SIZE CLASS`, `grow UID NAMESPACE CLAIM SIZE`, `wipe UID`.
# shellcheck disable=SC2016
program='
  ([.items[] | select(.kind == "PersistentVolume") | {key: .metadata.name, value: .}] | from_entries) as $volumes
  | [.items[] | select(.kind == "StorageClass" and .provisioner == $provisioner) | .metadata.name] as $classes
  | .items[]
  | if .kind == "PersistentVolumeClaim" then
      select(.spec.storageClassName | IN($classes[]))
      | select($node == "" or .metadata.annotations["volume.kubernetes.io/selected-node"] == $node)
      | "pvc-\(.metadata.uid)" as $name | .spec.resources.requests.storage as $size
      | "\(.metadata.uid) \(.metadata.namespace) \(.metadata.name) \($size)" as $claim
      | if .metadata.deletionTimestamp then empty
        elif $volumes[$name] == null and .status.phase == "Pending" and .spec.volumeName == null then "create \($claim) \(.spec.storageClassName)"
        elif .status.phase == "Bound" and .status.capacity.storage != $size then "grow \($claim)"
        else empty end
    else
      select(.metadata.annotations["pv.kubernetes.io/provisioned-by"] == $provisioner and (.metadata.annotations["raft.io/node"] // "") == $node)
      | select(.spec.persistentVolumeReclaimPolicy == "Delete" and .status.phase == "Released" and .metadata.deletionTimestamp == null)
      | "wipe \(.spec.claimRef.uid)"
    end'

create() {
  local uid=$1 namespace=$2 claim=$3 size=$4 class=$5
  mkdir -p "$volumes/$uid"
  kubectl create -f - <<YAML
apiVersion: v1
kind: PersistentVolume
metadata: {name: pvc-$uid, annotations: {pv.kubernetes.io/provisioned-by: $provisioner, raft.io/node: "$node"}}
spec:
  storageClassName: $class
  persistentVolumeReclaimPolicy: Delete
  accessModes: [ReadWriteOnce]
  capacity: {storage: $size}
  claimRef: {apiVersion: v1, kind: PersistentVolumeClaim, namespace: $namespace, name: $claim, uid: $uid}
  local: {path: $volumes/$uid}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, $reachable}]}]}}
YAML
}

grow() {
  local uid=$1 namespace=$2 claim=$3 size=$4 capacity
  capacity="{\"capacity\": {\"storage\": \"$size\"}}"
  kubectl patch pv "pvc-$uid" --type merge --patch "{\"spec\": $capacity}"
  kubectl -n "$namespace" patch pvc "$claim" --subresource status --type merge --patch "{\"status\": $capacity}"
}

wipe() {
  rm -rf "${volumes:?}/${1:?}"
  kubectl delete pv "pvc-$1" --wait=false
}

reconcile() {
  local action arguments
  kubectl get pvc,pv,storageclass --all-namespaces -o json | jq -r --arg provisioner "$provisioner" --arg node "$node" "$program" | while read -r action arguments; do
    # shellcheck disable=SC2086
    "$action" $arguments < /dev/null
  done
}

until create_storage_class; do sleep 1; done
reconcile_loop reconcile pvc pv
