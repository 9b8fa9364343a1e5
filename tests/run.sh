#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Builds the solution and runs the tests of all projects except EndToEnd and Benchmarks. Prints a line for each project, and at the end
# `N passed, N failed`. The complete output is in artifacts/tests/.
#   tests/run.sh [PROJECT ...] [-- OPTION ...]   runs only these projects, such as Consensus, with runner options such as -method '*Vote*'
#   tests/run.sh --quick                         runs the tests that start no process, with a tenth of the random cases
#   tests/run.sh --scenarios                     runs the tests with the Scenario trait; LONG=1 selects their full size
# NATIVE=1 compiles the server ahead of time, as for the image, and tests that binary. This adds two minutes to the build, but the members
# start faster.
set -euo pipefail

repository=$(CDPATH='' cd "$(dirname "$0")/.." && pwd)
cd "$repository"
# shellcheck source=tests/prerequisites.sh
source tests/prerequisites.sh
configuration=${CONFIGURATION:-Release}
logs=$repository/artifacts/tests

quick_projects=(tests/Simulation tests/Unit/* tests/Integration/Fuzzing)
all_projects=(tests/Unit/* tests/Simulation tests/Integration/*)

# A few tests in the quick projects start processes, and have the trait Starts=processes. A few tests in the following projects start none,
# and have the trait Starts=nothing.
mixed_projects=(tests/Integration/Agent tests/Integration/Robustness)

# Prints the directory of a project, given its name.
folder_of() {
  local folder
  for folder in tests/Unit/"$1" tests/Integration/"$1" tests/"$1"; do
    if compgen -G "$folder/*.csproj" > /dev/null; then echo "$folder"; return; fi
  done
  echo "tests/run.sh: unknown project '$1'; expected one of: $(printf '%s\n' "${all_projects[@]##*/}" | paste -sd ' ' -)" >&2
  return 1
}

build() {
  if [ ${#folders[@]} -eq 1 ]; then
    dotnet build "${folders[0]}" -c "$configuration" --nologo -v quiet
  else
    dotnet build Raft.sln -c "$configuration" --nologo -v quiet
  fi
}

use_native_server() {
  local published=$repository/artifacts/publish/raft-datastore
  need_linker
  with_progress 'compiling the server' \
    dotnet publish datastore/Server -c Release -p:ForImage=true --output "$published" --nologo -v quiet
  export RAFT_SERVER=$published/Raft.Server
}

# Runs a project that is already built, and prints its result. A project that exits without a summary, for example after a crash, counts as
# failed.
run_project() {
  local folder=$1 name=${1##*/} assembly log code=0 summary
  shift
  assembly=$(basename "$folder"/*.csproj .csproj)
  log=$logs/$name.log
  "$folder/bin/$configuration/net10.0/$assembly" -noColor -noLogo "$@" > "$log" 2>&1 || code=$?
  summary=$(summary_of "$log")
  if [ -z "$summary" ]; then
    printf '%-21s exited with code %s and without a summary:\n%s\n' "$name" "$code" "$(tail -n 20 "$log")"
    return
  fi
  # shellcheck disable=SC2086
  printf '%-21s%5d passed %3d failed %3d skipped  %s\n%s' "$name" $summary "$(failures_in "$log")"
}

# Prints the numbers of passed, failed and skipped tests, and the duration.
summary_of() {
  sed -nE 's/.*Total: ([0-9]+), Errors: ([0-9]+), Failed: ([0-9]+), Skipped: ([0-9]+).*Time: (.*)/\1 \2 \3 \4 \5/p' "$1" | tail -n 1 |
    awk '{ print $1 - $2 - $3 - $4, $2 + $3, $4, $5 }'
}

failures_in() {
  grep -E -A 12 '\[FAIL\]|\[ERROR\]' "$1" | grep -vF '#recording=' | sed -n 1,80p || true
  grep -m 1 -F '#recording=' "$1" || true # The lab link of the first failed consensus test, which follows its stack trace.
}

# The operator tests need a full kube-apiserver, and a CRD-only API server from a current Kubernetes release. The scripts install both on
# Debian. On other systems, they must already exist.
need_api_servers() {
  command -v apt-get > /dev/null || return 0
  if [ "$(id -u)" = 0 ]; then
    need_packages etcd-server
    tests/EndToEnd/cluster/plain/install-kubernetes.sh
  fi
  tests/Integration/Operator/crd-server/build.sh
}

# Debian 12 ships kubectl 1.20, which cannot discover custom resources on a current API server.
need_current_kubectl() { [[ $(kubectl version --client) != *v1.20.* ]] || use_cached_tool kubectl; }

install_prerequisites() {
  local folder
  for folder in "${folders[@]}"; do
    case ${folder##*/} in
      Agent) tests/Shared/ObjectStores/install.sh; tests/etcd.sh > /dev/null ;;
      Differential) tests/etcd.sh > /dev/null ;;
      Documentation) need_packages golang-go golang-etcd-server-dev python3-etcd3; need_npm ;;
      KeyValue) tests/etcd.sh > /dev/null ;;
      Lab) need_packages chromium fonts-dejavu-core; tests/Lab/build.sh > /dev/null ;;
      Operator) need_packages jq openssl prometheus; need_kubernetes_tools; need_current_kubectl; need_api_servers ;;
      Robustness) [ "$(id -u)" != 0 ] || need_packages iproute2 iptables gcc libc6-dev ;;
      Scripts) need_packages jq; [ "$(id -u)" != 0 ] || need_packages iproute2 iptables procps ;;
      Server)
        need_packages etcd-client curl jq openssl python3-grpcio prometheus
        tests/etcd.sh > /dev/null
        tests/Integration/Server/Clients/python-etcd3.sh
        ;;
      Timeline) need_packages chromium fonts-dejavu-core ;;
    esac
  done
}

if [ "${1:-}" = --run ]; then
  shift
  run_project "$@"
  exit
fi

if [ "${1:-}" = --scenarios ]; then
  names=()
  for folder in "${all_projects[@]}"; do
    if grep -rqF --include='*.cs' 'Trait("Scenario"' "$folder"; then names+=("${folder##*/}"); fi
  done
  # The output of the tests contains their measurements.
  set -- ${names[@]+"${names[@]}"} -- -trait 'Scenario=*' -showLiveOutput
fi

folders=() quick=
while [ $# -gt 0 ] && [ "$1" != -- ]; do
  if [ "$1" = --quick ]; then quick=1; else folder=$(folder_of "$1"); folders+=("$folder"); fi
  shift
done
[ $# -eq 0 ] || shift

mkdir -p "$logs"
rm -f "$logs"/*.log
if [ -n "$quick" ]; then
  folders=("${quick_projects[@]}" "${mixed_projects[@]}")
  build
  export QUICK=1
  # Each project runs for only a few seconds, so dynamic PGO and frequent garbage collections would use a third of the CPU time.
  export DOTNET_TieredPGO=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=0x4000000
  {
    printf '%s -trait Starts=nothing\n' "${mixed_projects[@]}"
    printf '%s -trait- Starts=processes\n' "${quick_projects[@]}"
  } | xargs -P 2 -I '{}' bash -c 'tests/run.sh --run {} "$@"' bash "$@"
else
  [ ${#folders[@]} -gt 0 ] || folders=("${all_projects[@]}")
  install_prerequisites
  build
  [ -z "${NATIVE:-}" ] || use_native_server
  for folder in "${folders[@]}"; do run_project "$folder" "$@"; done
fi

passed=0 failed=0 skipped=0
for folder in "${folders[@]}"; do
  read -r project_passed project_failed project_skipped _ <<< "$(summary_of "$logs/${folder##*/}.log")" || true
  passed=$((passed + ${project_passed:-0})) failed=$((failed + ${project_failed:-1})) skipped=$((skipped + ${project_skipped:-0}))
done
echo "$passed passed, $failed failed$([ $skipped -eq 0 ] || echo ", $skipped skipped")"
[ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
