#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Shows that the tests in docs/guarantees.md can fail. In a copy of the checkout, it first requires that they pass. It then applies each
# patch of this folder, and requires that the tests which the patch names fail. Needs root, for the power failures and partitions.
#   run.sh [FAULT ...]   only these faults, such as log-never-syncs
set -euo pipefail

repository=$(CDPATH='' cd "$(dirname "$0")/../.." && pwd)
cd "$repository"
# shellcheck source=operator/deploy/prerequisites.sh
source operator/deploy/prerequisites.sh
# shellcheck source=operator/deploy/sdk.sh
source operator/deploy/sdk.sh
faults=$repository/tests/PlantedFaults
logs=$repository/artifacts/planted-faults
problems=()

tests_of() { sed -n 's/^Test: //p' "$faults/$1.patch"; }

# Prints the file of a test, as the page links to it.
file_of() { grep -oE "tests/[^#()]+#$1\)" docs/guarantees.md | cut -d '#' -f 1; }

project_of() { file_of "$1" | cut -d / -f 1-3; }

# A fault may leave code unreachable or unused, so warnings are allowed.
build() {
  dotnet build "$1" -c Release --nologo -v quiet -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false > "$2" 2>&1
}

# run_test TEST LOG: prints passed, failed, or what has prevented a verdict.
run_test() {
  local test=$1 log=$2 project class summary
  project=$(project_of "$test")
  class=$(basename "$(file_of "$test")" .cs)
  build "$project" "$log" || { echo 'does not compile'; return; }
  timeout 15m "$project/bin/Release/net10.0/$(basename "$project"/*.csproj .csproj)" -noColor -noLogo -stopOnFail \
    -method "*.$class.$test" > "$log" 2>&1 || true
  summary=$(grep -oE 'Total: [0-9]+, Errors: [0-9]+, Failed: [0-9]+, Skipped: [0-9]+' "$log" | tail -n 1 || true)
  if grep -qF '[FAIL]' "$log"; then echo failed
  elif [[ $summary =~ ^Total:\ [1-9][0-9]*,\ Errors:\ 0,\ Failed:\ 0,\ Skipped:\ 0$ ]]; then echo passed
  else echo 'was skipped or has not ended'
  fi
}

# expect VERDICT FAULT TEST
expect() {
  local expected=$1 fault=$2 test=$3 log=$logs/$2-$3.log started=$SECONDS verdict
  verdict=$(run_test "$test" "$log" < /dev/null)
  printf '%s: %s %s (%d s)\n' "$fault" "$test" "$verdict" $((SECONDS - started))
  # The message shows whether the test has failed for the broken promise, or for an accident.
  grep -m 1 -A 1 -F '[FAIL]' "$log" | sed -n 2p | cut -c 1-140 || true
  [ "$verdict" = "$expected" ] || problems+=("$fault: $test $verdict; see $log")
}

selected=("$@")
[ $# -gt 0 ] || for patch in "$faults"/*.patch; do selected+=("$(basename "$patch" .patch)"); done
for fault in "${selected[@]}"; do
  [ -f "$faults/$fault.patch" ] || { echo "'$fault' is not a planted fault; name a patch in $faults, without its ending" >&2; exit 2; }
done
tests=$(for fault in "${selected[@]}"; do tests_of "$fault"; done | sort -u)
files=$(for test in $tests; do file_of "$test"; done)

need_sdk
groups=()
[[ $files != */Robustness/* ]] || groups+=(Robustness:programs)
[[ $files != */Agent/* ]] || groups+=(Agent:programs)
[[ $files != */MixedVersionTests.cs* ]] || groups+=(Agent:releases)
[ ${#groups[@]} -eq 0 ] || tests/install-programs.sh "${groups[@]}"

copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT
git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$copy"
cd "$copy"
git init --quiet # otherwise, git could take the patches for those of a repository further up
rm -rf "$logs"
mkdir -p "$logs"
unset RAFT_SERVER # the tests must run the patched server
export DOTNET_TieredPGO=0

for test in $tests; do expect passed no-fault "$test"; done
for fault in "${selected[@]}"; do
  git apply "$faults/$fault.patch"
  for test in $(tests_of "$fault"); do expect failed "$fault" "$test"; done
  git apply --reverse "$faults/$fault.patch"
done

[ ${#problems[@]} -eq 0 ] || { printf '\n%s' 'Problems:' "${problems[@]}"; echo; exit 1; }
echo "Each of ${#selected[@]} planted faults fails its tests, and these pass without it."
