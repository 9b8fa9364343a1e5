#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Checks that `engine.sh down` removes the containers, mounts, bridges and firewall policy that a killed Docker daemon leaves behind, and
# keeps the networks of other daemons. Run this script in separate network and mount namespaces.
#   clean-up-killed-daemon.sh FOLDER   the directory that contains engine.sh
set -euo pipefail

work=$(mktemp -d)
container='' other_daemon=''
trap 'kill $container $other_daemon 2> /dev/null || true; umount --lazy "$work"; rmdir "$work"' EXIT
mount -t tmpfs tmpfs "$work"
# The mount table contains resolved paths, which differ from the paths below this link.
mkdir "$work/cache"
ln -s cache "$work/link"
export XDG_CACHE_HOME=$work/link
state=$XDG_CACHE_HOME/raft/docker-run

fail() { echo "$1" >&2; exit 1; }
is_running() { [[ $(ps -o state= -p "$1") == [RSD] ]]; }
has_bridge() { ip link show "$1" > /dev/null 2>&1; }
# save_policy POLICY [BOOT_ID]: simulates `engine.sh up` on a machine with this FORWARD policy.
save_policy() { mkdir -p "$state" && echo "$1" > "$state/forward-policy-${2:-$(< /proc/sys/kernel/random/boot_id)}"; }
has_policy() { [ "$(iptables --list-rules FORWARD)" = "-P FORWARD $1" ]; }

ip link add br-0123456789ab type bridge
ip link add other up type bridge
ip route add default dev other
iptables --policy FORWARD DROP
iptables --new-chain DOCKER-USER
iptables --append DOCKER-USER --out-interface other --jump DROP
iptables --append INPUT --in-interface other --jump ACCEPT

save_policy ACCEPT earlier-boot
"$1/engine.sh" down
has_bridge br-0123456789ab || fail 'the bridge of a stopped daemon was deleted'
has_policy DROP || fail 'the FORWARD policy from before the reboot was restored'

save_policy ACCEPT
ln -s "$BASH" "$work/dockerd"
read -r other_daemon < <(exec "$work/dockerd" -c 'echo $$; while sleep 0.1; do :; done' 2> /dev/null)
"$1/engine.sh" down
has_bridge br-0123456789ab || fail 'the bridge of another daemon was deleted'
[[ $(iptables --list-rules DOCKER-USER) != *DROP* ]] || fail 'the containers of another daemon cannot reach other machines'
kill "$other_daemon"
while [ -e "/proc/$other_daemon/ns/net" ]; do sleep 0.1; done

# The next cleanup must remove the networks that the previous one kept.
for folder in data data/overlay2/1/merged exec/netns; do
  mkdir -p "$state/$folder"
  mount -t tmpfs tmpfs "$state/$folder"
done
# Simulates a shim and its container.
read -r container < <(exec -a containerd-shim bash -c 'sleep 300 & echo $!; wait' -address "$state/exec/containerd.sock" 2> /dev/null)

"$1/engine.sh" down

[ ! -e "$state" ] || fail 'the state directory still exists'
! has_bridge br-0123456789ab || fail "Docker's bridge still exists"
has_bridge other || fail 'an unrelated bridge was deleted'
[[ $(iptables --list-rules) != *DOCKER* ]] || fail "Docker's firewall rules still exist"
iptables --check INPUT --in-interface other --jump ACCEPT || fail 'an unrelated firewall rule was deleted'
has_policy ACCEPT || fail 'forwarded packets are still dropped'
while is_running "$container"; do
  [ $SECONDS -lt 60 ] || fail 'the container is still running'
  sleep 0.1
done

iptables --policy FORWARD DROP
save_policy DROP
"$1/engine.sh" down
has_policy DROP || fail "the administrator's FORWARD policy was changed"
