#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Compiles all three programs for linux-arm64, runs them in an emulator, and checks that the server can store a value. Needs root
# on Debian 12 and the .NET SDK. QUICK=1 tests only the server.
set -euo pipefail

repository=$(CDPATH='' cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=operator/deploy/prerequisites.sh
source "$repository/operator/deploy/prerequisites.sh"
export DOTNET_NOLOGO=1 MSBUILDDISABLENODEREUSE=1 UseSharedCompilation=false

published=$repository/artifacts/arm64
client=http://127.0.0.1:32479 peer=http://127.0.0.1:32480 metrics=http://127.0.0.1:32481
work=$(mktemp -d)
server=
programs=(datastore/Server)
[ "${QUICK:-}" = 1 ] || programs+=(operator/Host datastore/Agent)

publish() {
  dotnet publish "$repository/$1" -c Release -p:ForImage=true -p:ImageArchitecture=arm64 -p:ObjCopyName=aarch64-linux-gnu-objcopy \
    --output "$published/$1" --nologo -v quiet
}

request() { curl --silent --show-error --fail --noproxy '*' --retry 60 --retry-delay 1 --retry-connrefused --max-time 60 "$@"; }

finish() {
  [ -z "$server" ] || kill "$server" 2> /dev/null || true
  wait
  rm -rf "$work"
}

need_packages clang gcc-aarch64-linux-gnu libc6-dev-arm64-cross qemu-user-static curl
for program in "${programs[@]}"; do with_progress "compiling $program for arm64" publish "$program"; done

trap finish EXIT
mkdir "$work/root"
tar -C "$work/root" --extract --file "$("$repository/operator/deploy/images/base.sh" arm64)"
export QEMU_LD_PREFIX=$work/root
for program in "${programs[@]}"; do
  qemu-aarch64-static "$published/$program/$(basename "$repository/$program"/*.csproj .csproj)" --version
done
qemu-aarch64-static "$published/datastore/Server/Raft.Server" --data-dir="$work/data" --name=a --initial-cluster="a=$peer" \
  --listen-client-urls="$client" --advertise-client-urls="$client" --listen-peer-urls="$peer" --initial-advertise-peer-urls="$peer" \
  --listen-metrics-urls="$metrics" &
server=$!
request "$metrics/readyz" 2> /dev/null
# The key and the value are Base64-encoded.
request --data '{"key": "a2V5", "value": "dmFsdWU="}' "$client/v3/kv/put"
request --data '{"key": "a2V5"}' "$client/v3/kv/range" | grep '"value": *"dmFsdWU="'
