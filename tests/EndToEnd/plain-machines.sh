#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Follows docs/how-to/back-up-plain-machines.md with the unpacked archive, MinIO and a kube-apiserver: outside the checkout, and without the
# SDK. Each machine is a folder and a loopback address, and functions replace systemd, with the commands and files of the real units.
#   plain-machines.sh [ARCHIVE]   default: the one in artifacts/packages, which `make package` builds
set -euo pipefail

repository=$(CDPATH='' cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=operator/deploy/prerequisites.sh
source "$repository/operator/deploy/prerequisites.sh"
archive=$(realpath "${1:-$(ls "$repository"/artifacts/packages/raft-*-linux-*.tar.gz)}")
guide=$repository/docs/how-to/back-up-plain-machines.md
need_packages curl jq openssl
for tool in minio kube-apiserver; do cache_tool "$tool" > /dev/null; done
programs=$raft_cache/conda-forge
work=$(mktemp -d) net=127.75.0 machines=(1 2 3)
pki=$work/pki/etcd
cd "$work"
mkdir -p bin "$pki" minio/backups 1 2 3
for program in awk bash cat cp curl date grep head jq ls mkdir mv openssl rm script sed sh sleep tar gzip tail; do
  ln -s "$(command -v "$program")" bin
done
export PATH=$work/bin HOME=$work AWS_EC2_METADATA_DISABLED=true no_proxy='*'
unset DOTNET_ROOT

# start NAME COMMAND...
start() { "${@:2}" >> "$work/$1.log" 2>&1 & echo $! > "$work/$1.pid"; }

# stop NAME SIGNAL
stop() {
  local pid
  [ -e "$work/$1.pid" ] || return 0
  pid=$(cat "$work/$1.pid")
  kill "-$2" "$pid" 2> /dev/null || true
  while grep -qv ') Z ' "/proc/$pid/stat" 2> /dev/null; do sleep 0.1; done
  rm "$work/$1.pid"
}

at_end() {
  local code=$? file
  for file in "$work"/*.pid; do file=${file##*/}; stop "${file%.pid}" KILL; done
  [ "$code" = 0 ] || tail -n 15 "$work"/*.log
  rm -rf "$work"
}
trap at_end EXIT

# await CONDITION COMMAND...
await() {
  local end=$((SECONDS + 180))
  until "${@:2}" > /dev/null 2>&1; do
    [ $SECONDS -lt $end ] || { echo "timed out while waiting until $1" >&2; return 1; }
    sleep 0.5
  done
}

# Moves the paths and the addresses in a text to the current machine.
localize() { sed -E "s#/(etc/default|etc/systemd|etc/raft|opt|var)#$work/$machine&#g; s#/etc/kubernetes#$work#g; s#10\.0\.0#$net#g"; }

run_unit() {
  local unit
  unit=$(localize < "$work/$machine/etc/systemd/system/$1")
  eval "set -a; $(sed -n 's/^Environment=//p; s/^EnvironmentFile=-\?/. /p' <<< "$unit"); exec $(sed -n 's/^ExecStart=//p' <<< "$unit")"
}

systemctl() {
  local unit
  for unit in "${@:2}"; do
    case $1:$unit in
      *:--now | *.timer) ;;
      stop:*) stop "$machine-$unit" TERM ;;
      *:raft-backup.service) (run_unit "$unit") ;;
      *) start "$machine-$unit" run_unit "$unit" ;;
    esac
  done
}

chown() { :; }

# follow NUMBER: runs that code block of the guide on the current machine.
follow() { eval "$(awk -v wanted="$1" '/^```$/ { on = 0 } on; /^```sh/ { on = ++number == wanted }' "$guide" | localize)"; }

# issue NAME: creates a certificate as kubeadm does.
issue() {
  openssl req -x509 -newkey rsa:2048 -nodes -keyout "$pki/$1.key" -out "$pki/$1.crt" -subj "/CN=$1" -CA "$pki/ca.crt" -CAkey "$pki/ca.key" \
    -addext "subjectAltName=IP:$net.1,IP:$net.2,IP:$net.3" -addext basicConstraints=CA:FALSE 2> /dev/null
}

api() {
  curl -fsS --cacert "$pki/ca.crt" -H 'Authorization: Bearer admin' -H 'Content-Type: application/json' "https://$net.1:6443$1" "${@:2}"
}

create() { api /api/v1/namespaces/shop/configmaps --data "{\"metadata\": {\"name\": \"$1\"}}" > /dev/null; }
has_names() { [ "$(api /api/v1/namespaces/shop/configmaps | jq -r '[.items[].metadata.name] | join(" ")')" = "$1" ]; }
now() { date -u +%FT%T.%3NZ; }
is_archived() { raft-agent list -o json | jq -e --arg time "$1" '.clusters[0].restorable[-1].to > $time'; }

start_api_server() {
  start api "$programs/kube-apiserver/kube-apiserver" "--etcd-servers=https://$net.1:2379,https://$net.2:2379,https://$net.3:2379" \
    "--etcd-cafile=$pki/ca.crt" "--etcd-certfile=$pki/api.crt" "--etcd-keyfile=$pki/api.key" "--bind-address=$net.1" \
    "--tls-cert-file=$pki/api.crt" "--tls-private-key-file=$pki/api.key" --token-auth-file=tokens.csv --advertise-address=192.0.2.1 \
    --service-cluster-ip-range=10.0.0.0/16 --service-account-issuer=https://kubernetes.default.svc --endpoint-reconciler-type=none \
    "--service-account-key-file=$pki/api.key" "--service-account-signing-key-file=$pki/api.key"
  await 'the API server is ready' api /readyz
}

openssl req -x509 -newkey rsa:2048 -nodes -keyout "$pki/ca.key" -out "$pki/ca.crt" -subj /CN=etcd-ca 2> /dev/null
for name in server healthcheck-client api; do issue "$name"; done
echo admin,admin,1,system:masters > tokens.csv
MINIO_ROOT_USER=backup MINIO_ROOT_PASSWORD=change-this MINIO_BROWSER=off MINIO_UPDATE=off \
  start minio "$programs/minio/minio" server --address "$net.9:9000" minio
for machine in "${machines[@]}"; do
  mkdir -p "$machine"/{opt/raft,etc/default,etc/systemd/system,var/lib/raft,var/tmp}
  tar -C "$machine/opt/raft" --strip-components=1 -xzf "$archive"
  cp "$machine/opt/raft/raft.service" "$machine/etc/systemd/system"
  cat > "$machine/etc/default/raft" << END
RAFT_NAME=m$machine
RAFT_LISTEN_CLIENT_URLS=https://$net.$machine:2379
RAFT_LISTEN_PEER_URLS=http://$net.$machine:2380
RAFT_INITIAL_CLUSTER=m1=http://$net.1:2380,m2=http://$net.2:2380,m3=http://$net.3:2380
RAFT_CERT_FILE=$pki/server.crt
RAFT_KEY_FILE=$pki/server.key
RAFT_TRUSTED_CA_FILE=$pki/ca.crt
RAFT_CLIENT_CERT_AUTH=true
END
  systemctl start raft.service
done
start_api_server
await 'MinIO is ready' curl -fs "http://$net.9:9000/minio/health/cluster"

machine=1 && follow 1
for machine in 2 3; do cp 1/etc/raft-backup.key "$machine/etc"; done
for machine in "${machines[@]}"; do follow 2; done
machine=1 && follow 3
echo 'ok: three machines take verified backups'

api /api/v1/namespaces --data '{"metadata": {"name": "shop"}}' > /dev/null
create cart && create prices
TIME=$(now)
sleep 1 # the history dates its revisions only to a tenth of a second
api /api/v1/namespaces/shop/configmaps -X DELETE > /dev/null
await 'the objects are deleted' has_names ''
export TIME
if follow 4 < /dev/null; then echo 'the rollback has not asked' >&2; exit 1; fi
has_names ''
script -qec "$(declare -f follow localize; declare -p guide work machine net); follow 4" /dev/null <<< y
await 'the objects are back' has_names 'cart prices'
echo 'ok: a rollback brings deleted objects back'

create orders
TIME=$(now)
sleep 1
create too-late
await 'the time is archived' is_archived "$(now)"
stop api KILL
for machine in "${machines[@]}"; do stop "$machine-raft.service" KILL; rm -r "$machine/var/lib/raft/data"; follow 5; done
machine=1 && follow 6
for machine in 2 3; do cp 1/var/tmp/restored.db "$machine/var/tmp"; done
for machine in "${machines[@]}"; do follow 7; done
start_api_server
has_names 'cart orders prices'
create afterwards
echo 'ok: three destroyed members are restored to a time'
