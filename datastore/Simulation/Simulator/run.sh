#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Runs the simulator, in which the production code runs on a simulated clock, network and disk.
#   run.sh --seed 42              replays a run, prints its trace, and writes its timeline to artifacts/sim
#   run.sh --seeds 1000           runs the given number of seeds on all cores (default 200); --from N selects the first seed
#   run.sh --sick --seeds 1000    runs seeds whose faults never end, and checks that the healthy majority keeps serving
#   run.sh --mutations            breaks each rule in turn, and prints how many seeds are needed to detect the violation
#   run.sh --mutation quorum      breaks the first rule whose name contains this text, and writes the timeline of the run that detects it
#   run.sh --check SITUATION DEPTH MUTATION   tries every order of events instead; an empty argument selects the default
set -euo pipefail
CDPATH='' cd "$(dirname "$0")"
[ $# -gt 0 ] || set -- --seeds 200
dotnet build Raft.Simulation.csproj -c Release --nologo -v quiet
exec bin/Release/net10.0/Raft.Simulation "$@" --pages ../../../artifacts/sim
