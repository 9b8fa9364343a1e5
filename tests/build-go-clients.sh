#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Checks the tests' Go programs, and builds them into the cache. Debian ships etcd's client as sources for GOPATH mode.
set -euo pipefail

CDPATH='' cd "$(dirname "$0")/.."
# shellcheck source=operator/deploy/prerequisites.sh
source operator/deploy/prerequisites.sh
need_packages golang-go golang-etcd-server-dev
export GO111MODULE=off GOPATH=/usr/share/gocode

# build NAME SOURCE
build() {
  [ -z "$(gofmt -l "$2")" ] || { echo "run gofmt -w $PWD/$2" >&2; exit 1; }
  with_progress "compiling $1" go build -o "$raft_cache/$1" "$2"
  go vet "$2"
}

build go-client tests/Integration/Robustness/Workload/go-client/main.go
build go-application tests/Integration/Surroundings/Applications/application.go
build go-caller tests/Integration/Surroundings/Callers/caller.go
