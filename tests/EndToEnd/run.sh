#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Starts the cluster, builds and loads the images, and runs the scenarios. Prints the results table and saves it in artifacts/e2e/,
# together with the logs of each failed scenario.
#   run.sh [FILTER...]  only the test classes or methods whose name contains a FILTER
# STORE=raft stores Kubernetes objects in three members of this datastore, and kills their leader every 150 seconds.
# QUICK=1 runs only the core scenarios, which have the trait Duration=quick.
# LONG=1 adds the slow backup and recovery scenarios, and runs the others at full size.
# RELEASES=1 runs only the upgrades from the released versions.
# KEEP=1 leaves the cluster running. A cluster that was already running is always left running.
set -euo pipefail

here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
repository=$(cd "$here/../.." && pwd)
# shellcheck source=operator/deploy/prerequisites.sh
source "$repository/operator/deploy/prerequisites.sh"
export DOTNET_NOLOGO=1 MSBUILDDISABLENODEREUSE=1 UseSharedCompilation=false

# The settings from `make up` would conflict with the etcdctl flags of the tests.
unset "${!ETCDCTL_@}"

cluster=$repository/operator/deploy/cluster/cluster
results=$repository/artifacts/e2e

stop_cluster() { "$cluster" down; }

kill_store_leaders() { while sleep 150; do "$cluster" kill-store-leader || true; done; }

at_end() {
  [ -z "${killer:-}" ] || kill "$killer" 2> /dev/null || true
  [ -z "${stop:-}" ] || stop_cluster
}

RAFT_CLUSTER=$("$cluster" which)
export RAFT_CLUSTER
"$cluster" check
need_kubernetes_tools
cache_tool helm4
command -v etcdctl > /dev/null || need_packages etcd-client
[ "$RAFT_CLUSTER" != plain ] || "$repository/tests/Shared/ObjectStores/install.sh" swift
if ! "$cluster" running && [ -z "${KEEP:-}" ]; then stop=1; fi
trap at_end EXIT

# Both tags refer to the same image, because changing the tag is enough to trigger a rolling update.
images=$("$repository/operator/deploy/images/build.sh" dev-% dev-%-next)
datastore=$(grep -m 1 /raft-datastore: <<< "$images")
operator=$(grep -m 1 /raft-operator: <<< "$images")
agent=$(grep -m 1 /raft-agent: <<< "$images")
releases=
if [ "${RELEASES:-}" = 1 ]; then
  commits=$(sed -nE 's/.* const string .* = "([0-9a-f]{8})";$/\1/p' "$here/Scenarios/Recovery/UpgradingReleases.cs")
  releases=$(ONLY_RELEASE=$commits "$repository/tests/build-releases.sh" images)
fi
"$cluster" up
KUBECONFIG=$("$cluster" kubeconfig)
export KUBECONFIG
# shellcheck disable=SC2086
"$cluster" load "$operator" "$agent" "$datastore" "$datastore-next" $releases

# The application in the scenarios with users is etcdctl.
context=$(mktemp -d)
cp "$(command -v etcdctl)" "$context"
printf 'FROM %s\nCOPY etcdctl /\n' "$datastore" > "$context/Dockerfile"
if docker_answers; then builder=(docker build); else builder=(buildah bud --isolation chroot --timestamp 0); fi
"${builder[@]}" --quiet --tag "$datastore-etcdctl" "$context" > /dev/null
rm -r "$context"
"$cluster" load "$datastore-etcdctl"

plugin=$repository/artifacts/plugin
tar -C "$plugin" -xzf "$("$repository/operator/deploy/plugin.sh" "$plugin")"
export PATH=$plugin:$PATH

rm -rf "$results"
mkdir -p "$results"
dotnet build "$here/Raft.EndToEnd.Tests.csproj" -c Release --nologo -v quiet
filter=()
for name in "$@"; do filter+=(-method "*$name*"); done
[ "${LONG:-}" = 1 ] || filter+=(-trait- Duration=long)
if [ -n "$releases" ]; then filter+=(-trait Needs=releases); else filter+=(-trait- Needs=releases); fi
[ "${QUICK:-}" != 1 ] || filter+=(-trait Duration=quick)
if [ "${STORE:-etcd}" = raft ]; then
  kill_store_leaders > "$results/store.log" 2>&1 &
  killer=$!
fi
code=0
RAFT_E2E_REPOSITORY=$repository RAFT_E2E_REGISTRY=${RAFT_REGISTRY:-localhost} RAFT_E2E_AGENT_TAG=${agent##*:} \
  RAFT_E2E_OPERATOR_TAG=${operator##*:} RAFT_E2E_TAG=${datastore##*:} RAFT_E2E_SECOND_TAG=${datastore##*:}-next \
  "$here/bin/Release/net10.0/Raft.EndToEnd.Tests" -noColor -noLogo -longRunning 120 ${filter[@]+"${filter[@]}"} 2>&1 | tee "$results/tests.log" || code=$?

echo
[ ! -f "$results/store.log" ] || echo "the leader of the API server's store was killed $(grep -c killing "$results/store.log" || true) times"
[ ! -f "$results/table.md" ] || cat "$results/table.md"
summary=$(sed -nE 's/.*Total: ([0-9]+), Errors: ([0-9]+), Failed: ([0-9]+), Skipped: ([0-9]+).*/\1 \2 \3 \4/p' "$results/tests.log" | tail -n 1)
read -r total errors failed skipped <<< "${summary:-0 0 1 0}"
failed=$((failed + errors))
echo "$((total > 0 ? total - failed - skipped : 0)) passed, $failed failed$([ "$skipped" = 0 ] || echo ", $skipped skipped")"
[ "$code" -eq 0 ] && [ "$failed" -eq 0 ]
