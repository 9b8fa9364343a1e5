#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Grades one stage of the exercise, or lists the stages. The first call creates the learner's file.
#   run.sh [STAGE [--hint]]
set -euo pipefail

here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
repository=$(cd "$here/../../../.." && pwd)
answers=$repository/MyRules.cs
if [ ! -f "$answers" ]; then
  cp "$here/MyRules.cs" "$answers"
  echo "Created MyRules.cs. The first build takes about a minute."
fi

# Show each compiler error once, without the names of projects.
if ! log=$(dotnet build "$here/.." -c Release --nologo -v quiet -p:Exercise=true 2>&1); then
  grep ' error ' <<< "$log" | sed 's/ \[[^]]*proj\]$//' | sort -u || echo "$log"
  exit 1
fi
# A stage is too short to gain from profile-guided compilation.
DOTNET_TieredPGO=0 exec "$here/../bin/exercise/Raft.Simulation" --exercise "${1:-}" "${2:-}" --pages "$repository/artifacts/exercise"
