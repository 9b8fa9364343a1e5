#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Builds the archive of the kubectl plugin for one platform, and prints its path.
#   plugin.sh FOLDER [OS ARCHITECTURE]   for example darwin arm64; default: this machine
# QUICK=1 omits the precompilation, which takes about five minutes, but makes each command several times faster.
set -euo pipefail

mkdir -p "$1"
folder=$(CDPATH='' cd "$1" && pwd)
CDPATH='' cd "$(dirname "$0")/../.."
export DOTNET_NOLOGO=1 MSBUILDDISABLENODEREUSE=1 UseSharedCompilation=false

os=${2:-$(uname -s | tr '[:upper:]' '[:lower:]')}
architecture=${3:-$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')}
runtime=${os/darwin/osx}-${architecture/amd64/x64}
archive=$folder/kubectl-raft-$os-$architecture.tar.gz
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

precompiles=true
[ "${QUICK:-}" != 1 ] || precompiles=false
dotnet publish operator/Plugin -c Release -p:PluginRuntime="$runtime" -p:PublishReadyToRun=$precompiles \
  --output "$work" --nologo -v quiet >&2
mv "$work/Raft.Operator.Plugin" "$work/kubectl-raft"
cp LICENSE NOTICE operator/Plugin/kubectl_complete-raft "$work"
chmod a+rX "$work"/*
tar -C "$work" -czf "$archive" kubectl-raft kubectl_complete-raft LICENSE NOTICE
echo "$archive"
