#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Builds the lab: a single HTML file that embeds the consensus core, as WebAssembly and as source code. Prints the file's path.
#   build.sh          compiles the consensus core and builds the page
#   build.sh --page   builds only the page, after a change in Page/
#   build.sh --open   also opens the page if a desktop session is available
# SEEDS="7 42" selects the simulator timelines that the page contains, in addition to one with a broken rule. SEEDS=none omits them all.
set -euo pipefail
CDPATH='' cd "$(dirname "$0")/../../.."
# shellcheck source=operator/deploy/progress.sh
source operator/deploy/progress.sh
page=datastore/Simulation/Lab/Page
published=artifacts/lab/published
runtime=$published/wwwroot/_framework
output=artifacts/lab/raft-lab.html
timelines=artifacts/lab/timelines
seeds=${SEEDS:-42}

record_timelines() {
  local seed simulator=datastore/Simulation/Simulator/bin/Release/net10.0/Raft.Simulation
  with_progress 'compiling the simulator' dotnet build datastore/Simulation/Simulator -c Release --nologo -v quiet
  for seed in $seeds; do
    # Tolerate a failed run: the user may have broken the core on purpose, and the timeline then shows the violation.
    $simulator --seed "$seed" --pages "$timelines" > /dev/null || [ -f "$timelines/seed-$seed.html" ]
  done
  $simulator --seed 42 --mutation 'half of the voters' --pages "$timelines" > /dev/null
}

complete=$published/complete # missing after an interrupted build
if [ "${1:-}" != --page ] || [ ! -f "$complete" ]; then
  rm -rf "$published" "$timelines" # Files from earlier builds have different names and would not be overwritten.
  with_progress 'compiling the lab' dotnet publish datastore/Simulation/Lab -c Release -o "$published" --nologo -v quiet
  [ "$seeds" = none ] || record_timelines
  touch "$complete"
fi

encode() { base64 | tr -d '\n'; }

# Prints the runtime and the source code as a JSON object that maps file names to compressed contents. import.meta.url is replaced, because
# it is unusable in a worker created from a Blob.
files() {
  local file name separator=
  printf '{'
  for file in "$runtime"/*.js "$runtime"/*.wasm datastore/Consensus/*.cs datastore/Consensus/*/*.cs \
    datastore/Simulation/World/Rules/*Rules.cs "$timelines"/*.html; do
    case $file in */obj/* | */bin/*) continue ;; esac
    [ -f "$file" ] || continue
    name=${file#"$runtime"/}
    printf '%s"%s":"' "$separator" "$name"
    case $name in
      *.js) sed "s|import\.meta\.url|'http://lab.invalid/_framework/$name'|g" "$file" | gzip -9n | encode ;;
      *) gzip -9nc "$file" | encode ;;
    esac
    printf '"'
    separator=,
  done
  printf '}'
}

# Modules import each other by name, as in: import { Run } from 'lab/run.js'.
import_map() {
  local file separator=
  printf '{"imports":{'
  for file in "$page"/*.js; do
    [ "${file##*/}" != worker.js ] || continue
    printf '%s"lab/%s":"data:text/javascript;base64,%s"' "$separator" "${file##*/}" "$(encode < "$file")"
    separator=,
  done
  printf '}}'
}

# Replaces each {{NAME}} line in the template.
mkdir -p "$(dirname "$output")"
while IFS= read -r line; do
  case $line in
    '{{colors}}') cat datastore/Simulation/Simulator/Timeline/Page/colors.css ;;
    '{{style}}') cat "$page/lab.css" ;;
    '{{imports}}') import_map ;;
    '{{experiments}}') cat datastore/Simulation/World/experiments.json ;;
    '{{worker}}') cat "$page/worker.js" ;;
    '{{files}}') files ;;
    *) printf '%s\n' "$line" ;;
  esac
done < "$page/index.html" > "$output"
echo "$output"

if [ "${1:-}" = --open ]; then
  if [ "$(uname)" = Darwin ]; then open "$output"; elif [ -n "${DISPLAY:-}${WAYLAND_DISPLAY:-}" ]; then xdg-open "$output"; fi
fi
