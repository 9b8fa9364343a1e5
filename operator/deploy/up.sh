#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Starts a Kubernetes cluster, installs the operator with Helm, creates the RaftCluster from docs/examples, and writes a value to it.
# Steps completed by an earlier run are skipped. See cluster/cluster for RAFT_CLUSTER, and images/build.sh for the image settings.
#   LOCAL_PORT   the local port to which the datastore is forwarded
set -euo pipefail

here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
repository=$(cd "$here/../.." && pwd)
# shellcheck source=operator/deploy/prerequisites.sh
source "$repository/operator/deploy/prerequisites.sh"

cluster=$here/cluster/cluster
sample=sample
local_port=${LOCAL_PORT:-12379}
# Certificates and settings for clients.
access=$repository/.run/up

target() { kubectl config view --minify -o 'jsonpath={.contexts[0].name} at {.clusters[0].cluster.server}'; }

# Fails if the kubectl context has changed. The user may switch contexts in another terminal during a long step.
require_same_target() {
  [ "$RAFT_CLUSTER" != given ] || [ "$(target)" = "$first_target" ] ||
    { echo "the context of kubectl has changed from $first_target to $(target)" >&2; return 1; }
}

# install_operator OPERATOR_IMAGE AGENT_IMAGE
install_operator() {
  helm upgrade --install raft-operator "$repository/charts/raft-operator" --namespace raft-system --create-namespace \
    --set "image.repository=${1%:*},image.tag=${1##*:}" \
    --set "backups.enabled=true,backups.agentImage.repository=${2%:*},backups.agentImage.tag=${2##*:}" --wait --timeout 5m
}

# If the sample cluster already exists, only its image is updated, so that the user's changes are preserved.
apply_sample() {
  local name=${1%:*} tag=${1##*:} existing
  existing=$(kubectl get raftcluster "$sample" --ignore-not-found -o name)
  if [ -n "$existing" ]; then
    kubectl patch raftcluster "$sample" --type merge --patch "{\"spec\": {\"image\": \"$name\", \"version\": \"$tag\"}}"
  else
    sed -e "s|^  image: .*|  image: $name|" -e "s|^  version: .*|  version: \"$tag\"|" "$repository/docs/examples/raftcluster.yaml" | kubectl apply -f -
  fi > /dev/null
}

# await_available VERSION: waits until all members run the given version. Prints the status when it changes, and every ten seconds.
await_available() {
  local deadline=$((SECONDS + 300)) shown=0 generation observed version phase details last=
  while [ $SECONDS -lt $deadline ]; do
    # A request may fail while the API server starts.
    IFS='|' read -r generation observed version phase details <<< "$(kubectl get raftcluster "$sample" -o 'jsonpath={.metadata.generation}|{.status.observedGeneration}|{.status.currentVersion}|{.status.phase}|{.status.readyReplicas} of {.spec.replicas} members are ready. {.status.conditions[?(@.type=="Progressing")].message}')"
    [ -n "$phase" ] || phase='no status' details='waiting for the operator'
    if [ "$phase $details" != "$last" ] || [ $((SECONDS - shown)) -ge 10 ]; then
      progress "$sample: $phase: ${details% }"
      last="$phase $details" shown=$SECONDS
    fi
    if [ "$observed $version $phase" = "$generation $1 Running" ]; then
      kubectl wait --for=condition=Available "raftcluster/$sample" --timeout=60s > /dev/null
      return
    fi
    sleep 1
  done
  kubectl describe raftcluster "$sample" >&2
  return 1
}

save_access() {
  local file
  for file in ca.crt tls.crt tls.key; do
    (umask 077 && kubectl get secret "$sample-client-tls" -o "jsonpath={.data['${file/./\\.}']}" | base64 --decode > "$access/$file")
  done
  cat > "$access/env" <<ENV
export KUBECONFIG='$KUBECONFIG'
export RAFT_IMAGE='${datastore%:*}' RAFT_VERSION='${datastore##*:}'
export ETCDCTL_ENDPOINTS=https://localhost:$local_port
export ETCDCTL_CACERT='$access/ca.crt' ETCDCTL_CERT='$access/tls.crt' ETCDCTL_KEY='$access/tls.key'
ENV
  # Add the cached kubectl to PATH only if the user has no working kubectl.
  [[ $(command -v kubectl) != "$raft_cache"/* ]] || echo "export PATH='$raft_cache/conda-forge/kubectl':\$PATH" >> "$access/env"
}

install_plugin() { tar -C "$access/bin" -xzf "$("$here/plugin.sh" "$access/bin")"; }

# The JSON gateway expects keys and values in Base64.
request() {
  curl --silent --show-error --fail --noproxy '*' --max-time 10 --retry 9 --retry-connrefused --retry-delay 1 --cacert "$access/ca.crt" --cert "$access/tls.crt" --key "$access/tls.key" \
    --data "$2" "https://localhost:$local_port/v3/kv/$1"
}

stop_forwarding() { kill "$forward" 2> /dev/null || true; }

# Writes and reads a value through a forwarded port, as the printed commands do. Each attempt starts a new port-forward, because a
# port-forward breaks when its pod stops.
write_value() {
  local deadline=$((SECONDS + 120)) key value written=
  key=$(printf greeting | base64) value=$(printf hello | base64)
  trap stop_forwarding EXIT
  while [ -z "$written" ] && [ $SECONDS -lt $deadline ]; do
    kubectl port-forward "service/$sample-client" "$local_port:2379" &
    forward=$!
    request put "{\"key\": \"$key\", \"value\": \"$value\"}" && request range "{\"key\": \"$key\"}" | grep "\"value\": *\"$value\"" && written=1
    # Pause before retrying. If the port is already in use, the request fails before kubectl can report the conflict.
    [ -n "$written" ] || sleep 1
    stop_forwarding
  done
  [ -n "$written" ]
}

# Recommends only programs that this machine has.
print_client_commands() {
  if [ -n "$has_plugin" ]; then
    printf '  kubectl raft %s\n' "put $sample greeting hello" "get $sample greeting" "status $sample"
    return
  fi
  echo "  kubectl port-forward service/$sample-client $local_port:2379 &"
  if command -v etcdctl > /dev/null; then
    printf '  etcdctl %s\n' 'put greeting hello' 'get greeting'
  else
    printf '\nAny etcd client can then connect to https://localhost:%s, with the certificates in %s.\n' "$local_port" "${access#"$PWD"/}"
  fi
}

RAFT_CLUSTER=$("$cluster" which)
export RAFT_CLUSTER
"$cluster" check
need_kubernetes_tools
mkdir -p "$access"
echo "$RAFT_CLUSTER" > "$access/cluster"
progress "starting Kubernetes (RAFT_CLUSTER=$RAFT_CLUSTER)"
"$cluster" up
KUBECONFIG=$("$cluster" kubeconfig)
export KUBECONFIG
[ "$RAFT_CLUSTER" != given ] || first_target=$(target)

images=$("$here/images/build.sh" dev-%)
datastore=$(grep /raft-datastore: <<< "$images")
operator=$(grep /raft-operator: <<< "$images")
agent=$(grep /raft-agent: <<< "$images")
"$cluster" load "$datastore" "$operator" "$agent"

require_same_target
with_progress 'installing the operator' install_operator "$operator" "$agent"
require_same_target
progress 'applying docs/examples/raftcluster.yaml'
apply_sample "$datastore"
await_available "${datastore##*:}"
require_same_target
save_access
has_plugin=
if [[ $(dotnet --version 2> /dev/null) == 10.* ]]; then
  with_progress 'building kubectl raft' install_plugin
  echo "export PATH='$access/bin':\$PATH" >> "$access/env"
  has_plugin=1
else
  progress 'the .NET 10 SDK is not installed, so kubectl raft is not built'
fi
if command -v curl > /dev/null; then
  with_progress 'writing and reading a value' write_value
else
  progress 'curl is not installed, so no value is written'
fi
# Check again: if the nodes were just restarted, the first check may have seen a stale status.
await_available "${datastore##*:}"
kubectl get raftclusters
cat <<READY

The datastore is available. To use it:

  . ${access#"$PWD"/}/env
$(print_client_commands)

  kubectl get raftclusters                        show its status
  kubectl scale raftcluster $sample --replicas=5   add members, one at a time
  make down                                       stop it; \`make up\` continues with its data
  make down WIPE=1                                delete it

To take a backup and restore it, see docs/how-to/back-up-and-restore.md.
READY
