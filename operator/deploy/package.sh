#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Builds the packages and their checksums in artifacts/packages: the server and the agent for this machine's architecture, the kubectl
# plugin, the .NET tools and the charts.
#   package.sh [VERSION]   default: the version in Directory.Build.props
#   PLUGIN_PLATFORMS       the platforms of the plugin, such as 'linux/amd64 darwin/arm64', or empty for none; default: this machine
# The charts name the images that `make images TAG=VERSION` builds with the same RAFT_REGISTRY.
set -euo pipefail

CDPATH='' cd "$(dirname "$0")/../.."
# shellcheck source=operator/deploy/prerequisites.sh
source operator/deploy/prerequisites.sh

version=${1:-$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' Directory.Build.props)}
version=${version#v}
[[ $version =~ ^[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$ ]] || { echo "VERSION must be like 1.2.3 or 1.2.3-rc.1; got '$version'" >&2; exit 2; }
case $(uname -sm) in
  'Linux x86_64') name=raft-$version-linux-amd64 ;;
  'Linux aarch64') name=raft-$version-linux-arm64 ;;
  *) echo 'packages are built on Linux, with an amd64 or arm64 CPU' >&2; exit 2 ;;
esac
export ReleaseVersion=$version UseSharedCompilation=false
packages=$PWD/artifacts/packages
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
need_linker
rm -rf "$packages"
mkdir -p "$packages"

charts/package.sh "$version" > /dev/null
cp artifacts/charts/*.tgz "$packages"

with_progress 'compiling the server' dotnet publish datastore/Server -c Release -p:ForImage=true --output "$work/$name" --nologo -v quiet
ln -s Raft.Server "$work/$name/raft-server"
with_progress 'compiling the agent' \
  dotnet publish datastore/Agent -c Release -p:ForImage=true --output "$work/$name/agent" --nologo -v quiet
rm -f "$work/$name"/agent/{librocksdb-*,packages.*.lock.json}
ln -s agent/Raft.Agent "$work/$name/raft-agent"
cp LICENSE NOTICE docs/examples/*.service docs/examples/*.timer "$work/$name"
tar -C "$work" --owner=0 --group=0 --mode=u+w,go-w,a+rX --sort=name -czf "$packages/$name.tar.gz" "$name"

with_progress 'packing the .NET tool' dotnet pack datastore/Server -c Release -p:ForTool=true --output "$packages" --nologo -v quiet

with_progress 'packing the agent' dotnet pack datastore/Agent -c Release -p:ForTool=true --output "$packages" --nologo -v quiet

with_progress 'packing the plugin' dotnet pack operator/Plugin -c Release -p:ForTool=true --output "$packages" --nologo -v quiet

downloads=file://$packages
[ -z "${GITHUB_REPOSITORY:-}" ] || downloads=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/v$version
cat > "$packages/raft.yaml" <<KREW
apiVersion: krew.googlecontainertools.github.com/v1alpha2
kind: Plugin
metadata:
  name: raft
spec:
  version: v$version
  shortDescription: Inspect and operate RaftClusters
  description: Shows the status of RaftClusters, previews changes, reads and writes keys, and runs backups, restores and recoveries.
  platforms:
KREW
for platform in ${PLUGIN_PLATFORMS-linux/${name##*-}}; do
  archive=$(operator/deploy/plugin.sh "$packages" "${platform%/*}" "${platform#*/}")
  cat >> "$packages/raft.yaml" <<KREW
  - selector: {matchLabels: {os: ${platform%/*}, arch: ${platform#*/}}}
    uri: $downloads/${archive##*/}
    sha256: "$(sha256sum "$archive" | cut -d ' ' -f 1)"
    bin: kubectl-raft
KREW
done

(cd "$packages" && sha256sum -- *) > "$work/SHA256SUMS"
cp "$work/SHA256SUMS" "$packages"
ls -d artifacts/packages/*
