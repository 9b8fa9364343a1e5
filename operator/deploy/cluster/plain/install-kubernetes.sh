#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0

# Installs the five Kubernetes server binaries from conda-forge into the cache, because Debian 12 does not package them, and builds a pause
# image.
#   install-kubernetes.sh --binaries   omits the image, which needs root
set -euo pipefail

here=$(CDPATH='' cd "$(dirname "$0")" && pwd)
# shellcheck source=operator/deploy/prerequisites.sh
source "$here/../../prerequisites.sh"
# shellcheck source=operator/deploy/cluster/plain/settings.sh
source "$here/settings.sh"

install_binaries() { install_programs "kubernetes-server=$kubernetes_version" "$binaries" "${kubernetes_programs[@]}"; }

# The pause process keeps a pod's namespaces open and reaps orphaned processes.
make_pause_image() {
  local folder
  folder=$(mktemp -d)
  cat > "$folder/pause.c" <<'C'
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>
static void leave(int signal) { _exit(signal == SIGTERM ? 0 : 1); }
static void reap(int signal) { (void)signal; while (waitpid(-1, 0, WNOHANG) > 0) {} }
int main(void) {
  signal(SIGINT, leave); signal(SIGTERM, leave); signal(SIGCHLD, reap);
  for (;;) pause();
}
C
  gcc -Os -static -o "$folder/pause" "$folder/pause.c"
  printf 'FROM scratch\nCOPY pause /pause\nENTRYPOINT ["/pause"]\n' > "$folder/Dockerfile"
  buildah bud --isolation chroot --quiet --tag "$pause_image" "$folder" > /dev/null
  rm -f "$kubernetes_home/pause.tar.new"
  buildah push --quiet "$pause_image" "oci-archive:$kubernetes_home/pause.tar.new:$pause_image"
  mv "$kubernetes_home/pause.tar.new" "$kubernetes_home/pause.tar"
  rm -rf "$folder"
}

is_complete() { has_kubernetes && [ -f "$kubernetes_home/pause.tar" ]; }

if is_complete; then exit 0; fi
lock_cache kubernetes
if is_complete; then exit 0; fi
if ! has_kubernetes; then
  command -v micromamba > /dev/null ||
    { echo "micromamba is required to fetch Kubernetes; install it: $(instructions_for micromamba)" >&2; exit 1; }
  with_progress "installing Kubernetes $kubernetes_version from conda-forge" install_binaries
fi
[ "${1:-}" != --binaries ] || exit 0
need_packages gcc libc6-dev buildah
make_pause_image
