#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Maintains the cluster's DNS records. A regular service resolves to its cluster IP. A headless service resolves to the addresses of its
# published pods, and each of these pods also gets its own record.
#   name-records.sh FILE NAME_SERVER_PID_FILE
set -uo pipefail
# shellcheck source=operator/deploy/cluster/plain/reconcile-loop.sh
source "$(dirname "$0")/reconcile-loop.sh"
records=$1
name_server=$2

# shellcheck disable=SC2016
program='
  def domain: "\(.metadata.name).\(.metadata.namespace).svc.cluster.local";
  ([.items[] | select(.kind == "Service" and .spec.clusterIP == "None") | "\(.metadata.namespace)/\(.metadata.name)"]) as $headless
  | .items[]
  | if .kind == "Service" then
      select((.spec.clusterIP // "None") != "None") | "\(.spec.clusterIP) \(domain)"
    else
      domain as $service
      | select("\(.metadata.namespace)/\(.metadata.name)" | IN($headless[]))
      | .subsets[]?.addresses[]?
      | "\(.ip) \($service)", (select(.hostname) | "\(.ip) \(.hostname).\($service)")
    end'

write_records() {
  kubectl get services,endpoints --all-namespaces -o json | jq -r "$program" | sort -u > "$records.new" || return
  cmp -s "$records.new" "$records" && return
  cat "$records.new" > "$records"
  kill -HUP "$(cut -d ' ' -f 1 "$name_server")"
}

reconcile_loop write_records endpoints
