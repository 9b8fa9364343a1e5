#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Builds and runs the tests, except for EndToEnd. Prints a line for each project, and at the end `N passed, N failed`. The complete output
# is in artifacts/tests/.
#   tests/run.sh                               runs the tests that need only the .NET SDK
#   tests/run.sh NAME ... [-- OPTION ...]      runs all tests of these projects or their folders, such as Server or Consensus, with runner
#                                              options such as -method '*Vote*'
#   tests/run.sh --quick [NAME ...]            uses the quick settings: a tenth of the random cases, and no analyzers unless
#                                              RunAnalyzers=true. Without a NAME or NEEDS, runs only the short tests: the smoke tests, and
#                                              those that start no process. QUICK=0 and FULL=1 cancel this option.
#   tests/run.sh --scenarios                   runs the tests with the Scenario trait; LONG=1 selects their full size
#   tests/run.sh --slow                        runs the tests with the trait Duration=slow, which OMIT_SLOW=1 omits
# NEEDS selects tests by their trait Needs, and installs what they need. It lists one or more of:
#   sdk        no trait
#   programs   etcd and its clients, kube-apiserver, Helm, Prometheus, MinIO, Swift, network namespaces
#   extras     a browser, Go, Node.js, Patroni, further object stores
#   releases   the released versions, built from the git history
# FULL=1 runs the slowest random tests at five times their default size.
# AFTER_SHORT=1 omits the tests that `make test` has already run in the same way.
# BUILD_IMAGES=1 uses idle CPU time to build the images for `make up`.
# NATIVE=1 compiles the server ahead of time, as for the image, and tests that binary. This needs gcc and adds two minutes to the build,
# but each member starts with a fraction of the CPU time. It is the default for a run of all projects; NATIVE=0 turns it off.
set -euo pipefail

repository=$(CDPATH='' cd "$(dirname "$0")/.." && pwd)
cd "$repository"
# shellcheck source=operator/deploy/prerequisites.sh
source operator/deploy/prerequisites.sh
# shellcheck source=operator/deploy/sdk.sh
source operator/deploy/sdk.sh
configuration=${CONFIGURATION:-Release}
logs=$repository/artifacts/tests

quick_projects=(tests/Simulation tests/Unit/* tests/Integration/Fuzzing)
all_projects=(tests/Unit/* tests/Simulation tests/Integration/*)

# A few tests in the quick projects start processes, and have the trait Starts=processes. A few tests in the following projects start none,
# and have the trait Starts=nothing. The short tests that start members have Starts=few.
mixed_projects=(tests/Integration/Agent tests/Integration/Robustness)

is_project() { compgen -G "$1/*.csproj" > /dev/null; }

project_of() { if is_project "$1"; then echo "$1"; else dirname "$1"; fi; }

log_of() { local name=${1#tests/}; echo "$logs/${name//\//-}.log"; }

# Prints the directories of all projects with this name, or else of all folders in a project.
folders_of() {
  local project found=
  for project in "${all_projects[@]}"; do
    if [[ /$project == */"$1" ]]; then found+=" $project"; fi
  done
  [ -n "$found" ] || for project in "${all_projects[@]}"; do
    if [ -d "$project/${1##*/}" ] && [[ /$project/${1##*/} == */"$1" ]]; then found+=" $project/${1##*/}"; fi
  done
  if [ -n "$found" ]; then echo "$found"; return; fi
  echo "tests/run.sh: unknown project '$1'; expected one of these, or a folder in one: ${all_projects[*]#tests/}" >&2
  return 1
}

sources_match() { grep -rqE --include='*.cs' --exclude-dir={bin,obj} "$2" "$1"; }

projects_matching() {
  local project
  for project in "${all_projects[@]}"; do
    if sources_match "$project" "$1"; then echo "$project"; fi
  done
}

# follows_short FOLDER PROJECT...: whether `make test` has already run for this folder, and it belongs to one of these projects.
follows_short() { [ -n "${AFTER_SHORT:-}" ] && [[ " ${*:2} " == *" $(project_of "$1") "* ]]; }

# has_tests FOLDER NEEDS
has_tests() {
  if [ "$2" = sdk ] && follows_short "$1" "${quick_projects[@]}"; then sources_match "$1" '"Starts", "|"Cases", "scaled"'
  elif sources_match "$(project_of "$1")" '^\[assembly: Trait\("Needs"'; then sources_match "$(project_of "$1")" "\"Needs\", \"$2\""
  else [ "$2" = sdk ] || sources_match "$1" "\"Needs\", \"$2\""
  fi
}

is_selected() { [[ " $needs " == *" $1 "* ]]; }

build() {
  local target=Raft.sln
  [ ${#folders[@]} -ne 1 ] || target=$(project_of "${folders[0]}")
  [ -z "$short" ] || target=tests/Quick.slnf
  with_progress "compiling $target" dotnet build "$target" -c "$configuration" --nologo -v quiet
}

publish_server() {
  local published=$repository/artifacts/publish/raft-datastore
  [ "${NATIVE:-0}" != 0 ] && [ -z "${RAFT_SERVER:-}" ] || return 0
  need_linker
  with_progress 'compiling the native server' \
    dotnet publish datastore/Server -c "$configuration" -p:ForImage=true --output "$published" --nologo -v quiet
  export RAFT_SERVER=$published/Raft.Server
}

# A project prints its result only when it ends. The sleep must not keep the script's output open.
report_until_exit() {
  progress 'running the tests'
  while sleep 20 > /dev/null 2>&1 && kill -0 $$ 2> /dev/null; do progress 'running the tests ...'; done &
  reporter=$!
  trap 'kill "$reporter" 2> /dev/null || true' EXIT
}

# Runs tests that are already built, and prints their result. A run that exits without a summary, for example after a crash, counts as
# failed.
run_folder() {
  local folder=$1 name=${1#tests/} project namespace log code=0 summary
  shift
  project=$(project_of "$folder") log=$(log_of "$folder")
  if [ "$project" != "$folder" ]; then
    for namespace in $(grep -rh --include='*.cs' '^namespace ' "$folder" | sed 's/^namespace //; s/;.*//' | sort -u); do
      set -- "$@" -namespace "$namespace"
    done
  fi
  if follows_short "$folder" "${quick_projects[@]}"; then set -- "$@" -trait 'Starts=*' -trait Cases=scaled; fi
  if follows_short "$folder" "${mixed_projects[@]}"; then set -- "$@" -trait- Starts=nothing; fi
  # Theory rows can have traits of their own, which the filters see only if the rows are enumerated first.
  "$project/bin/$configuration/net10.0/$(basename "$project"/*.csproj .csproj)" -noColor -noLogo -preEnumerateTheories \
    -xml "${log%.log}.xml" "$@" > "$log" 2>&1 || code=$?
  summary=$(summary_of "$log")
  if [ -z "$summary" ]; then
    printf '%-26s exited with code %s and without a summary:\n%s\n' "$name" "$code" "$(tail -n 20 "$log")"
    return
  fi
  # shellcheck disable=SC2086
  printf '%-26s%5d passed %3d failed %3d skipped  %s\n' "$name" $summary
  [ -n "${QUICK:-}" ] || grep -A 1 -F '[SKIP]' "$log" || true
  failures_in "$log"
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

# Suites without timeouts run at the same time as those with servers, at a low priority. So do the operator's tests, which wait for an API
# server. Faults and measurements get the machine to themselves.
run_lanes() {
  local folder main=() side=() alone=()
  for folder in "${folders[@]}"; do
    case ${LONG:+long}$folder in
      long* | */Robustness* | */Integration/Lab*) alone+=("$folder") ;;
      */Unit/* | */Simulation* | */Fuzzing* | */Integration/Operator*) side+=("$folder") ;;
      *) main+=("$folder") ;;
    esac
  done
  # Unlike a background job, all parts of a pipeline receive Ctrl-C.
  {
    {
      for folder in ${side[@]+"${side[@]}"}; do
        if [[ $folder == */Integration/Operator* || ${#main[@]} -eq 0 ]]; then run_folder "$folder" "$@"
        else nice -n 5 tests/run.sh --run "$folder" "$@"
        fi
      done
      # `make up` repeats a build that has failed, and reports the cause.
      [ -z "${BUILD_IMAGES:-}" ] || nice -n 15 operator/deploy/images/build.sh dev-% > "$logs/images.log" 2>&1 || true
    } >&3 | for folder in ${main[@]+"${main[@]}"}; do run_folder "$folder" "$@" < /dev/null; done
  } 3>&1
  for folder in ${alone[@]+"${alone[@]}"}; do run_folder "$folder" "$@"; done
}

if [ "${1:-}" = --run ]; then
  shift
  run_folder "$@"
  exit
fi

# shellcheck disable=SC2046
case ${1:-} in
  --scenarios)
    # The output of the tests contains their measurements.
    set -- $(projects_matching 'Trait\("Scenario"') -- -trait 'Scenario=*' -showLiveOutput
    ;;
  --slow)
    # The defaults are the settings of `.ci/run`, which omits these tests.
    NEEDS=${NEEDS:-sdk programs}
    NATIVE=${NATIVE:-1}
    set -- $(projects_matching '^ *\[Trait\("Duration", "slow"') -- -trait Duration=slow
    ;;
esac

folders=() quick=
while [ $# -gt 0 ] && [ "$1" != -- ]; do
  if [ "$1" = --quick ]; then quick=1; else found=$(folders_of "$1"); for folder in $found; do folders+=("$folder"); done; fi
  shift
done
[ $# -eq 0 ] || shift

if [ "${QUICK:-}" = 0 ] || [ -n "${FULL:-}" ]; then quick=; unset QUICK; fi
[ -z "$quick" ] || export QUICK=1 RunAnalyzers=${RunAnalyzers:-false}
short=$quick
[ ${#folders[@]} -eq 0 ] && [ -z "${NEEDS:-}" ] || short=

[ ${#folders[@]} -gt 0 ] || [ -n "$short" ] || NATIVE=${NATIVE:-1}
if [ ${#folders[@]} -gt 0 ]; then needs=${NEEDS:-sdk programs extras releases}; else needs=${NEEDS:-sdk} folders=("${all_projects[@]}"); fi
for need in $needs; do
  [[ $need =~ ^(sdk|programs|extras|releases)$ ]] ||
    { echo "tests/run.sh: NEEDS may list sdk, programs, extras and releases; got '$need'" >&2; exit 2; }
done
for need in programs extras releases; do
  if ! is_selected $need; then set -- "$@" -trait- "Needs=$need"; elif ! is_selected sdk; then set -- "$@" -trait "Needs=$need"; fi
done
[ -z "${OMIT_SLOW:-}" ] || set -- "$@" -trait- Duration=slow

need_sdk
mkdir -p "$logs"
# Most processes run for only a few seconds, so dynamic PGO would use a third of the CPU time.
export DOTNET_TieredPGO=0
omitted=
if [ -n "$short" ]; then
  folders=("${quick_projects[@]}" "${mixed_projects[@]}")
  build
  publish_server
  report_until_exit
  {
    printf '%s -trait Starts=nothing -trait Starts=few\n' "${mixed_projects[@]}"
    printf '%s -trait- Starts=processes\n' "${quick_projects[@]}"
  } | xargs -P 2 -I '{}' bash -c 'tests/run.sh --run {} "$@"' bash "$@"
  cat <<'OMITTED'
Not run:
  make test-servers   adds the other tests with servers or scripts, the skipped tests, and more random cases
  make test-all       also adds the tests with etcd, its clients, kube-apiserver and other programs
  make lint           the analyzers and other static checks
  make e2e            the tests on Kubernetes
OMITTED
else
  candidates=("${folders[@]}") folders=() groups=()
  for folder in "${candidates[@]}"; do
    count=${#groups[@]}
    for need in sdk programs extras releases; do
      has_tests "$folder" $need || continue
      group=$(basename "$(project_of "$folder")"):$need
      if is_selected $need; then groups+=("$group"); elif [ $need != sdk ]; then omitted+=" $group"; fi
    done
    [ ${#groups[@]} -eq "$count" ] || folders+=("$folder")
  done
  [ ${#folders[@]} -gt 0 ] || { echo "tests/run.sh: no tests match NEEDS=$needs" >&2; exit 2; }
  [ "$needs" = sdk ] || tests/install-programs.sh "${groups[@]}"
  [[ ${groups[*]} != *Operator:programs* ]] || { use_cached_tool kubectl; use_cached_tool helm; }
  build
  [[ ${folders[*]} != *Integration/* ]] || publish_server
  report_until_exit
  run_lanes "$@"
  [ -z "$quick" ] || echo 'These were the quick settings; QUICK=0 adds the analyzers, more random cases and the slowest tests.'
fi
[ -z "${OMIT_SLOW:-}" ] || echo 'Not run: the slow tests, which `tests/run.sh --slow` runs.'
[ -z "$omitted" ] || echo "Not run, because they need other programs, which \`make test-all\` installs:$omitted"

passed=0 failed=0 skipped=0
for folder in "${folders[@]}"; do
  read -r project_passed project_failed project_skipped _ <<< "$(summary_of "$(log_of "$folder")")" || true
  passed=$((passed + ${project_passed:-0})) failed=$((failed + ${project_failed:-1})) skipped=$((skipped + ${project_skipped:-0}))
done
echo "$passed passed, $failed failed$([ $skipped -eq 0 ] || echo ", $skipped skipped")"
[ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
