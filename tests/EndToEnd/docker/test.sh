#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Tests `make up` and `make down` with a temporary Docker installation. Creates the cluster, reruns `make up`, then restarts the cluster and
# checks that its data survived. Deletes everything at the end. Needs root on Debian 12 to run Docker.
set -euo pipefail

here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
repository=$(cd "$here/../../.." && pwd)
# shellcheck source=operator/deploy/prerequisites.sh
source "$repository/operator/deploy/prerequisites.sh"
home=$(mktemp -d)

as_user() { unshare --mount "$here/as-user.sh" "$home" "$@"; }

finish() {
  "$here/engine.sh" down
  rm -rf "$home"
}

# Requests go through a forwarded port, as `make up` recommends.
with_client() {
  # shellcheck disable=SC2016
  as_user bash -c '
    set -euo pipefail
    source raft/.run/up/env
    rm -f forward.log
    kubectl port-forward service/sample-client "${ETCDCTL_ENDPOINTS##*:}:2379" > forward.log &
    trap "kill $!" EXIT
    timeout 60 sh -c "until [ -s forward.log ]; do sleep 0.1; done"
    "$@"' bash "$@"
}

# timed MAXIMUM COMMAND...: fails if the command takes more than MAXIMUM seconds.
timed() {
  local maximum=$1 start=$SECONDS
  shift
  "$@"
  echo "took $((SECONDS - start)) s (at most $maximum s): $*"
  [ $((SECONDS - start)) -le "$maximum" ]
}

# with_progress_lines COMMAND...: fails if the command prints nothing for a minute.
with_progress_lines() {
  "$@" 2>&1 | {
    code=0
    while IFS= read -r -t 60 line || code=$?; [ $code -eq 0 ]; do echo "$line"; done
    # read returns 1 at EOF and more than 128 on timeout.
    [ $code -eq 1 ] || { echo "no output for 60 s: $*"; exit 1; }
  }
}

need_packages etcd-client make git
trap finish EXIT
# A run that was killed can leave an inconsistent image store behind.
"$here/engine.sh" down
environment=$("$here/engine.sh" up) || {
  code=$?
  [ $code -ne 3 ] || { echo 'SKIPPED: privileges are missing, or the machine has another Docker daemon or its networks'; exit 0; }
  exit $code
}
eval "$environment"
mkdir "$home/raft"
git -C "$repository" ls-files -z | tar -C "$repository" --null --files-from - --create | tar -C "$home/raft" --extract

with_progress_lines as_user make -C raft up
with_client etcdctl put kept yes
timed 60 as_user make -C raft up
as_user make -C raft down
as_user make -C raft up
[ "$(with_client etcdctl get kept --print-value-only)" = yes ]
as_user make -C raft down WIPE=1
