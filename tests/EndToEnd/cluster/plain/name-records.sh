#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Maintains the cluster's DNS records. A regular service resolves to its cluster IP. A headless service resolves to the addresses of its
# published pods, and each of these pods also gets its own record.
#   name-records.sh FILE NAME_SERVER_PID_FILE
set -uo pipefail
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

# Changes within 0.1 s of each other are batched. The watch restarts every five minutes, and all records are then rewritten in case a change
# was missed.
while :; do
  write_records
  kubectl get endpoints --all-namespaces --watch-only --no-headers --request-timeout=300s 2> /dev/null | while read -r _; do
    while read -r -t 0.1 _; do :; done
    write_records
  done
  sleep 1
done
