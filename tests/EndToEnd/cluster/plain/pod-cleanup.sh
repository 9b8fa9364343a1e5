#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Completes the deletion of pods whose containers have stopped. Kubelet 1.20 often keeps such a pod until its next garbage collection, up
# to a minute later (kubernetes/kubernetes#97288), which would delay every restart in the end-to-end tests. Requires KUBECONFIG.
set -uo pipefail

stopped_pods() {
  kubectl get pods --all-namespaces --watch --output json | jq --unbuffered --raw-output '
    select(.metadata.deletionTimestamp and .status.containerStatuses and all(.status.containerStatuses[]; .state.running == null))
    | .metadata | "\(.namespace) \(.name) \(.uid)"'
}

while sleep 1; do
  stopped_pods | while read -r namespace name uid; do
    # The UID precondition prevents deleting a new pod with the same name.
    printf '{"gracePeriodSeconds": 0, "preconditions": {"uid": "%s"}}' "$uid" |
      kubectl delete --raw "/api/v1/namespaces/$namespace/pods/$name" --filename - > /dev/null && echo "deleted $namespace/$name"
  done
done
