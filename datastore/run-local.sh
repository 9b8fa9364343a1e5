#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Runs a three-member cluster as local processes. Ctrl-C stops them.
#   TLS=1     serves clients and peers over TLS, with a dedicated CA
#   DATA=DIR  sets the data directory, which persists across runs (default: .run/local in the repository, or .run/local-tls with TLS)
#   FRESH=1   deletes existing data before starting
# The client ports are 2379, 22379 and 32379, as in etcd's examples.
# Each member's peer port is its client port + 1, and its metrics and health port is its client port + 2.
set -euo pipefail

repository=$(CDPATH='' cd "$(dirname "$0")/.." && pwd)
# shellcheck source=operator/deploy/progress.sh
source "$repository/operator/deploy/progress.sh"
# shellcheck source=operator/deploy/sdk.sh
source "$repository/operator/deploy/sdk.sh"
data=${DATA:-$repository/.run/local${TLS:+-tls}}
certificates=$data/certificates
server=$repository/datastore/Server/bin/Release/net10.0/Raft.Server
scheme=http${TLS:+s}
names=(a b c)
client_port() { case $1 in a) echo 2379 ;; b) echo 22379 ;; c) echo 32379 ;; esac; }

client_url() { echo "$scheme://127.0.0.1:$(client_port "$1")"; }
peer_url() { echo "$scheme://127.0.0.1:$(($(client_port "$1") + 1))"; }
metrics_url() { echo "http://127.0.0.1:$(($(client_port "$1") + 2))"; }
join() { local IFS=,; echo "$*"; }
client_urls() { local name list=(); for name in "${names[@]}"; do list+=("$(client_url "$name")"); done; join ${list[@]+"${list[@]}"}; }
initial_cluster() { local name list=(); for name in "${names[@]}"; do list+=("$name=$(peer_url "$name")"); done; join ${list[@]+"${list[@]}"}; }

# Creates a certificate authority and one certificate for all members, unless the existing certificate is valid for at least another day.
create_certificates() {
  if openssl x509 -checkend 86400 -noout -in "$certificates/member.crt" > /dev/null 2>&1; then return; fi
  mkdir -p "$certificates"
  (
    CDPATH='' cd "$certificates"
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -pkeyopt ec_param_enc:named_curve \
      -nodes -days 365 -subj "/CN=local authority" -keyout ca.key -out ca.crt
    openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -pkeyopt ec_param_enc:named_curve \
      -nodes -subj "/CN=member" -keyout member.key -out member.csr
    openssl x509 -req -in member.csr -CA ca.crt -CAkey ca.key -CAcreateserial -days 365 -out member.crt \
      -extfile <(echo "subjectAltName=DNS:localhost,IP:127.0.0.1")
  ) > "$data/certificates.log" 2>&1 || { cat "$data/certificates.log" >&2; exit 1; }
}

start_member() {
  local name=$1 tls=()
  if [ -n "${TLS:-}" ]; then
    tls=(--cert-file="$certificates/member.crt" --key-file="$certificates/member.key"
      --peer-cert-file="$certificates/member.crt" --peer-key-file="$certificates/member.key"
      --peer-trusted-ca-file="$certificates/ca.crt" --peer-client-cert-auth)
  fi
  "$server" \
    --name="$name" --data-dir="$data/$name" \
    --listen-client-urls="$(client_url "$name")" --advertise-client-urls="$(client_url "$name")" \
    --listen-peer-urls="$(peer_url "$name")" --initial-advertise-peer-urls="$(peer_url "$name")" \
    --listen-metrics-urls="$(metrics_url "$name")" \
    --initial-cluster="$(initial_cluster)" --initial-cluster-state=new ${tls[@]+"${tls[@]}"} \
    > "$data/$name.log" 2>&1 &
  pids+=($!)
}

stop_members() {
  trap - EXIT INT TERM
  [ ${#pids[@]} -eq 0 ] || kill "${pids[@]}" 2> /dev/null || true
  wait
  echo "Stopped. The data remains in $data; FRESH=1 deletes it at the next start."
}

# Another program on these ports would answer the readiness checks, and receive the user's requests.
require_free_ports() {
  local name offset port
  for name in "${names[@]}"; do
    for offset in 0 1 2; do
      port=$(($(client_port "$name") + offset))
      (: < "/dev/tcp/127.0.0.1/$port") 2> /dev/null || continue
      echo "Port $port is in use. Stop the program that listens there, such as etcd or another \`make run\`." >&2
      exit 1
    done
  done
}

is_ready() (
  exec 3<> "/dev/tcp/127.0.0.1/$(($(client_port "$1") + 2))" &&
    printf 'GET /readyz HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n' >&3 &&
    read -r -t 5 _ status _ <&3 && [ "$status" = 200 ]
)

# The server's own commands, preset with the addresses of these members.
write_client() {
  mkdir -p "$repository/.run"
  printf '#!/usr/bin/env bash\nDOTNET_ROOT=%q ETCDCTL_ENDPOINTS=%q ETCDCTL_CACERT=%q exec %q "$@"\n' \
    "$DOTNET_ROOT" "$(client_urls)" "${TLS:+$certificates/ca.crt}" "$server" > "$repository/.run/raft-server"
  chmod +x "$repository/.run/raft-server"
}

await_ready() {
  local name=$1 deadline=$((SECONDS + 60))
  until is_ready "$name" 2> /dev/null; do
    if ((SECONDS > deadline)) || ! kill -0 "${pids[@]}" 2> /dev/null; then
      echo "Member $name did not become ready. The last lines of $data/$name.log:" >&2
      tail -n 20 "$data/$name.log" >&2
      exit 1
    fi
    sleep 0.1
  done
}

need_sdk
require_free_ports
DOTNET_TieredPGO=0 RunAnalyzers=${RunAnalyzers:-false} with_progress 'compiling the server' \
  dotnet build "$repository/datastore/Server/Raft.Server.csproj" -c Release --nologo -v quiet
if [ -n "${FRESH:-}" ]; then rm -rf "$data"; fi
mkdir -p "$data"
if [ -n "${TLS:-}" ]; then create_certificates; fi
write_client

pids=()
trap stop_members EXIT
trap 'exit 0' INT # Ctrl-C is the normal way to stop.
trap 'exit 143' TERM
for name in "${names[@]}"; do start_member "$name"; done
for name in "${names[@]}"; do await_ready "$name"; done

cat <<READY

Three members are ready. In another terminal:

  .run/raft-server put greeting hello
  .run/raft-server get greeting

Or, if you have etcdctl:

  export ETCDCTL_ENDPOINTS=$(client_urls)${TLS:+ ETCDCTL_CACERT=$certificates/ca.crt}
  etcdctl endpoint status -w table

Health: $(metrics_url a)/readyz   Metrics: $(metrics_url a)/metrics   Logs: $data/*.log
Process IDs of the members ${names[*]}: ${pids[*]}
Press Ctrl-C to stop them.
READY
running=("${names[@]}")
while [ ${#running[@]} -gt 0 ]; do
  { sleep 1; alive=$(jobs -pr); } 2> /dev/null # Bash would print the source of a killed job.
  for index in "${!running[@]}"; do
    grep -qx "${pids[index]}" <<< "$alive" && continue
    unset 'running[index]'
    echo "Member ${names[index]} has stopped; ${#running[@]} of ${#names[@]} are running. See $data/${names[index]}.log" >&2
  done
done
exit 1
