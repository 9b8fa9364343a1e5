# SPDX-License-Identifier: Apache-2.0

# The API server's store: etcd, or three members of this datastore with STORE=raft. The store is fixed at cluster creation.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154

store_members=(store-a store-b store-c)
store_program=$repository/artifacts/publish/raft-datastore/Raft.Server

store() { cat "$state/store" 2> /dev/null || echo "${STORE:-etcd}"; }

start_store() {
  store > "$state/store.new" && mv "$state/store.new" "$state/store"
  case $(store) in
    etcd) start_etcd ;;
    raft)
      is_running "${store_members[0]}" || with_progress 'compiling the datastore' publish_store
      for member in "${store_members[@]}"; do start_store_member "$member"; done ;;
    *) echo "STORE=$(store): must be etcd or raft" >&2; return 2 ;;
  esac
}

store_endpoints() {
  if [ "$(store)" = etcd ]; then store_url store-a 0; else all_members store_url 0; fi
}

# Disable fsync, because test data does not need to survive a power failure.
start_etcd() {
  local client peer program
  program=$("$repository/operator/deploy/etcd.sh")
  client=$(store_url store-a 0) peer=$(store_url store-a 1)
  start etcd "$program" --data-dir "$state/etcd" --unsafe-no-fsync --listen-client-urls "$client" --advertise-client-urls "$client" \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer"
}

start_store_member() {
  local name=$1 client peer
  client=$(store_url "$name" 0) peer=$(store_url "$name" 1)
  start "$name" "$store_program" --name="$name" --data-dir="$state/$name" \
    --listen-client-urls="$client" --advertise-client-urls="$client" \
    --listen-peer-urls="$peer" --initial-advertise-peer-urls="$peer" \
    --initial-cluster="$(all_members store_pair)" --initial-cluster-state=new
}

publish_store() {
  need_linker
  DOTNET_NOLOGO=1 MSBUILDDISABLENODEREUSE=1 UseSharedCompilation=false dotnet publish "$repository/datastore/Server/Raft.Server.csproj" -c Release -p:ForImage=true \
    -o "$(dirname "$store_program")" --nologo -v quiet
}

# Kills the leader and restarts it after another member has become leader.
kill_store_leader() {
  local leader
  [ "$(store)" = raft ] || { echo "the store is $(store), not raft" >&2; return "$unsupported"; }
  leader=$(store_leader)
  [ -n "$leader" ] || { echo "the store has no leader" >&2; return 1; }
  progress "killing $leader, the leader of the store"
  SIGNAL=KILL stop "$leader"
  await 30 'another leader of the store' store_has_other_leader "$leader"
  start_store_member "$leader"
}

store_has_other_leader() { local now; now=$(store_leader) && [ -n "$now" ] && [ "$now" != "$1" ]; }

# Prints the leader's name, or nothing if no reachable member is the leader.
store_leader() {
  local name
  for name in "${store_members[@]}"; do
    "$("$repository/operator/deploy/etcd.sh")ctl" --endpoints="$(store_url "$name" 0 | cut -d / -f 3)" --command-timeout=2s endpoint status -w json 2> /dev/null \
      | jq -e '.[0].Status | .header.member_id == .leader' > /dev/null || continue
    echo "$name"
    return
  done
}

# all_members FUNCTION ARGUMENT...: calls the function for each member and joins the results with commas.
all_members() {
  local function=$1 name list=()
  shift
  for name in "${store_members[@]}"; do list+=("$("$function" "$name" "$@")"); done
  (IFS=,; echo "${list[*]}")
}

# store_url MEMBER OFFSET: the offset is 0 for the client port and 1 for the peer port.
store_url() {
  case $1 in store-a) echo "http://127.0.0.1:$((23790 + $2 * 10))" ;; store-b) echo "http://127.0.0.1:$((23791 + $2 * 10))" ;; *) echo "http://127.0.0.1:$((23792 + $2 * 10))" ;; esac
}

store_pair() { echo "$1=$(store_url "$1" 1)"; }
