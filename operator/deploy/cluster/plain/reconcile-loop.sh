# SPDX-License-Identifier: Apache-2.0

# The control loop of the cluster's add-ons, volumes.sh and name-records.sh.
# shellcheck shell=bash

resync_seconds=${RESYNC_SECONDS:-10}

# reconcile_loop FUNCTION RESOURCE...: calls the function whenever an object of these resources changes, and at least once per resync
# period. The periodic call retries failed requests, and handles changes that occur while a watch is restarting.
reconcile_loop() {
  local reconcile=$1 deadline
  shift
  while :; do
    "$reconcile" < /dev/null
    # read returns 1 at EOF and more than 128 on timeout.
    read -r -t "$resync_seconds" _ || [ $? -gt 128 ] || { echo "the watches have stopped" >&2; exit 1; }
    # Batch the changes that occur within 0.1 s of each other, for at most two seconds.
    deadline=$((SECONDS + 2))
    while [ $SECONDS -lt $deadline ] && read -r -t 0.1 _; do :; done
  done < <(print_changes "$@")
}

# Prints a line for each change until the script exits. Unlike --watch-only, --watch first prints the existing objects, including those
# created since the last reconciliation.
print_changes() {
  local resource
  for resource in "$@"; do
    while kill -0 $$ 2> /dev/null; do
      kubectl get "$resource" --all-namespaces --watch --no-headers --request-timeout=300s
      sleep 1
    done &
  done
  wait
}
