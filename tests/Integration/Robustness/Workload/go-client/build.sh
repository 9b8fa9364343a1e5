#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Checks main.go, and builds it into the cache. Debian ships etcd's client as sources for GOPATH mode.
set -euo pipefail

CDPATH='' cd "$(dirname "$0")"
# shellcheck source=operator/deploy/prerequisites.sh
source ../../../../../operator/deploy/prerequisites.sh
need_packages golang-go golang-etcd-server-dev
export GO111MODULE=off GOPATH=/usr/share/gocode

[ -z "$(gofmt -l main.go)" ] || { echo "run gofmt -w $PWD/main.go" >&2; exit 1; }
with_progress "compiling the Go client" go build -o "$raft_cache/go-client" main.go
go vet main.go
