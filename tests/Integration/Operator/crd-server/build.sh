#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Builds crd-server from main.go with the Go toolchain and the Kubernetes libraries of Debian unstable, which packages current releases.
# It downloads 140 MB through the machine's configured apt mirror, takes 5 to 7 minutes on two cores, and needs 3.4 GB of
# disk space while it runs. It installs nothing. The result is cached, together with the Kubernetes version (`version`).
#
# Debian unstable changes every day. If the libraries are not the last tested ones (`tested`) and main.go does not compile with them, the
# script succeeds, but writes the reason to a `skip` file instead of producing the binary. Tests that need the binary are then skipped.
set -euo pipefail

here=$(CDPATH='' cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=tests/prerequisites.sh
source "$here/../../../prerequisites.sh"

folder=$raft_cache/crd-server
work=$folder/work
library=golang-k8s-apiextensions-apiserver-dev
# Digest of the names and versions of all packages in the last successful build, with Kubernetes 1.36.4 and Go 1.27.3. The build prints it.
tested=0654ee63ccec82f0

is_current() { cmp -s "$here/main.go" "$folder/main.go" && { [ -x "$folder/crd-server" ] || [ -s "$folder/skip" ]; }; }

# Runs apt with separate package lists for Debian unstable, as if no packages were installed.
unstable_apt() {
  apt-get -o Dir::Etc::SourceList="$work/sources.list" -o Dir::Etc::SourceParts=/dev/null -o Dir::State="$work/apt" \
    -o Dir::State::Status="$work/apt/status" -o Dir::Cache="$work/apt" -o APT::Sandbox::User= -o Acquire::Languages=none "$@"
}

configure_apt() {
  local codename mirror
  codename=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
  # shellcheck disable=SC2016
  mirror=$(apt-get indextargets --format '$(REPO_URI) $(RELEASE) $(COMPONENT)' 'Created-By: Packages' |
    sed -n "s/ $codename main\$//p" | sort -u | sed -n 1p)
  [ -n "$mirror" ] || { echo "apt has no package source for Debian $codename main" >&2; return 1; }
  mkdir -p "$work/apt/lists/partial" "$work/apt/archives/partial"
  : > "$work/apt/status"
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror sid main" > "$work/sources.list"
}

# Selects the Go packages to download. Packages over 10 MB are skipped, except for the toolchain, because the build does not import them.
needed_packages() {
  awk '$2 ~ /^golang-/ && ($3 < 10e6 || $2 ~ /^golang-[0-9.]+-(go|src)_/) { sub(/_.*/, "", $2); print $2 }' "$work/dependencies"
}

download() {
  local packages archive
  configure_apt
  unstable_apt update -q > /dev/null
  unstable_apt install --print-uris -qq --no-install-recommends "$library" > "$work/dependencies"
  mapfile -t packages < <(needed_packages)
  mkdir -p "$work/archives" "$work/root"
  (cd "$work/archives" && unstable_apt download -qq "${packages[@]}")
  for archive in "$work"/archives/*.deb; do dpkg-deb -x "$archive" "$work/root"; done
  rm -r "$work/archives"
}

# Builds in GOPATH mode, because Debian's Go libraries are not modules. Setting HOME keeps the toolchain's files in the work directory.
compile() {
  local go
  go=$(echo "$work"/root/usr/lib/go-*/bin/go)
  mkdir -p "$work/tmp"
  env -u GOFLAGS -u GOROOT HOME="$work" GOPATH="$work/root/usr/share/gocode" GOCACHE="$work/go-cache" GOTMPDIR="$work/tmp" \
    GO111MODULE=off GOENV=off GOTOOLCHAIN=local CGO_ENABLED=0 \
    nice "$go" build -trimpath -gcflags=all=-dwarf=false \
    -ldflags="-s -w -X k8s.io/component-base/version.gitVersion=v$version" -o "$folder/crd-server" "$here/main.go"
}

if is_current; then exit 0; fi
lock_cache crd-server
if is_current; then exit 0; fi
echo "building an API server for custom resources, once, 5 to 7 minutes on two cores ..." >&2
rm -rf "$folder"
mkdir -p "$work"
download
version=$(sed -nE "s/.* ${library}_0\.([0-9.]+).*/1.\1/p" "$work/dependencies")
digest=$(awk '{ print $2 }' "$work/dependencies" | sort | sha256sum | cut -c 1-16)
if compile 2> "$folder/errors"; then
  echo "  Kubernetes $version, packages $digest" >&2
elif [ "$digest" != "$tested" ]; then
  echo "crd-server does not compile with the libraries of Kubernetes $version in Debian unstable, which are newer than the tested ones: $(head -c 500 "$folder/errors")" > "$folder/skip"
  cat "$folder/skip" >&2
else
  cat "$folder/errors" >&2
  exit 1
fi
echo "$version" > "$folder/version"
rm -rf "$work"
cp "$here/main.go" "$folder/main.go"
