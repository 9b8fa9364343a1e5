#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Removes the processes, namespaces, bridges, firewall rules, mounts and control groups of a run.
#   cleanup.sh ID   cleans up the given run
#   cleanup.sh      cleans up all runs whose process has exited
set -uo pipefail
runs=/run/raft-robustness

clean_up() {
  local id=$1 namespace mount link
  for namespace in $(ip netns list | awk '{ print $1 }' | grep "^rbt-$id-"); do
    ip netns pids "$namespace" | xargs -r kill -KILL 2> /dev/null
    ip netns del "$namespace"
  done
  # Delete the veth links explicitly, because a deleted namespace lingers until all its connections have closed.
  for link in $(ip -o link show type veth | grep -o "rbt${id}v[0-9]*"); do ip link del "$link"; done
  iptables -w -D FORWARD -i "rbt$id" -o "rbt$id" -j ACCEPT 2> /dev/null
  iptables -w -D FORWARD -i "rbt$id" ! -o "rbt$id" -j DROP 2> /dev/null
  ip link del "rbt$id" 2> /dev/null
  for mount in $(awk -v prefix="$runs/$id/" 'index($2, prefix) == 1 { print $2 }' /proc/mounts); do umount -l "$mount"; done
  find /sys/fs/cgroup -depth -type d -name "rbt-$id-*" -exec rmdir {} + 2> /dev/null
  rm -rf "${runs:?}/$id" "$runs/$id.pid"
}

if [ $# -gt 0 ]; then
  clean_up "$1"
else
  for owner in "$runs"/*.pid; do
    if [ -e "$owner" ] && ! kill -0 "$(cat "$owner")" 2> /dev/null; then clean_up "$(basename "$owner" .pid)"; fi
  done
fi
exit 0
