#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Builds the .NET tools from a clone of the last commit, and uses them to back up to a folder and to restore from it.
set -euo pipefail

repository=$(CDPATH='' cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d) server=''
trap '[ -z "$server" ] || kill "$server" || true; rm -rf "$work"' EXIT
DOTNET_ROOT=${DOTNET_ROOT:-$(dirname "$(realpath "$(command -v dotnet)")")}
export DOTNET_ROOT UseSharedCompilation=false RunAnalyzers=false ETCDCTL_ENDPOINTS=127.75.1.1:2379 RAFT_AGENT_STORE=$work/backups
cd "$work"
git clone --quiet --depth 1 "file://$repository" source
mkdir backups
for program in Server Agent; do
  dotnet pack "source/datastore/$program" -c Release -p:ForTool=true --output packages --nologo -v quiet
  dotnet tool install "Raft.$program" --tool-path tools --source packages --prerelease
done

# serve FOLDER
serve() {
  local end=$((SECONDS + 120))
  env -u RAFT_AGENT_STORE tools/raft-server --data-dir "$1" --listen-client-urls "http://$ETCDCTL_ENDPOINTS" \
    --listen-peer-urls http://127.75.1.1:2380 --log-level error &
  server=$!
  until tools/raft-server get key > /dev/null 2>&1; do [ $SECONDS -lt $end ]; sleep 0.2; done
}

serve first
tools/raft-server put key saved
tools/raft-agent backup
tools/raft-server put key lost
kill "$server" && wait "$server"
tools/raft-agent restore restored.db
tools/raft-server snapshot restore restored.db --data-dir second --initial-advertise-peer-urls http://127.75.1.1:2380
serve second
[ "$(tools/raft-server get key)" = $'key\nsaved' ]
echo 'ok: the .NET tool backs up to a folder, and restores from it'
