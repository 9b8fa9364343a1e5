# SPDX-License-Identifier: Apache-2.0

# Installs or finds the tools that the scripts need in addition to the .NET SDK. Source this file, then call the functions you need:
#   need_packages etcd-client jq   Debian packages; installs missing ones as root, or with sudo if it needs no password
#   unpack_packages SUITE FOLDER PACKAGE...   packages from another Debian release, without installing them
#   unpack_source SUITE FOLDER PACKAGE        the upstream files of a Debian source package
#   need_kubernetes_tools          kubectl and helm on PATH
#   need_tools actionlint          programs on PATH; installs missing ones from conda-forge into the cache, with micromamba
#   need_linker                    the linker for compiling the server ahead of time
#   lock_cache NAME                exclusive access to a part of the cache
# Fetched and built files stay in $raft_cache, so that a second run needs no network.
# shellcheck shell=bash

# shellcheck source=operator/deploy/progress.sh
source "${BASH_SOURCE[0]%/*}/progress.sh"

raft_cache=${XDG_CACHE_HOME:-$HOME/.cache}/raft

# Locks a cache entry until this (sub)shell exits. Several clones share the cache and must not build or fetch an entry concurrently.
lock_cache() {
  command -v flock > /dev/null || return 0
  mkdir -p "$raft_cache"
  exec 9> "$raft_cache/$1.lock"
  flock --nonblock 9 || { progress "waiting for another script that prepares $1" && flock 9; }
}

missing_packages() {
  local package
  for package in "$@"; do
    dpkg-query -W -f '${db:Status-Status}\n' "$package" 2> /dev/null | grep -x installed > /dev/null || echo "$package"
  done
}

# Installs missing Debian packages. Does nothing on other systems, where the shell reports any missing command.
need_packages() {
  command -v dpkg-query > /dev/null || return 0
  local missing
  missing=$(missing_packages "$@" | xargs)
  [ -n "$missing" ] || return 0
  if [ "$(id -u)" != 0 ] && ! sudo -n true 2> /dev/null; then
    echo "missing packages; run: sudo apt-get install $missing" >&2
    return 1
  fi
  # shellcheck disable=SC2086
  with_progress "installing $missing" install_packages $missing
}

as_root() { if [ "$(id -u)" = 0 ]; then env "$@"; else sudo -n env "$@"; fi; }

install_packages() (
  lock_cache packages
  local unattended=(as_root DEBIAN_FRONTEND=noninteractive)
  "${unattended[@]}" apt-get update -q || return 1
  # apt-get refuses to run after an interrupted installation. If dpkg cannot complete it, --fix-broken installs the missing dependencies.
  "${unattended[@]}" dpkg --configure --pending || "${unattended[@]}" apt-get install -yq --fix-broken --no-remove --no-install-recommends
  "${unattended[@]}" apt-get install -yq --no-install-recommends "$@"
)

# Prints DEBIAN_MIRROR, or the Debian mirror of this machine. A system without one, such as Ubuntu, uses the default of debootstrap.
debian_mirror() {
  local mirror=${DEBIAN_MIRROR:-}
  # shellcheck disable=SC2016
  [ -n "$mirror" ] || mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
  [ -n "$mirror" ] || { need_packages debootstrap && mirror=$(sed -n 's/^DEF_MIRROR="\(.*\)"$/\1/p' /usr/sbin/debootstrap); }
  [ -n "$mirror" ] || { echo 'found no Debian mirror; set DEBIAN_MIRROR to the URL of one' >&2; return 1; }
  echo "$mirror"
}

# Uses separate package lists, so that the system is not modified.
unpack_from_debian() {
  local type=$1 suite=$2 folder=$3 work mirror apt file fetch=(download) code=0
  shift 3
  [ "$type" = deb ] || fetch=(source --tar-only)
  need_packages debian-archive-keyring && mirror=$(debian_mirror) || return 1
  work=$(mktemp -d)
  mkdir -p "$folder" "$work"/{sources.d,lists/partial,archives/partial}
  echo "$type [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $suite main" > "$work/sources.list"
  apt=(
    -o "Dir::Etc::SourceList=$work/sources.list" -o "Dir::Etc::SourceParts=$work/sources.d"
    -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work" -o "Dir::Cache::Archives=$work/archives" -o APT::Sandbox::User=
    -o Dir::State::Status=/dev/null -o Acquire::Languages=none
  )
  (apt-get "${apt[@]}" update -q && cd "$work" && apt-get "${apt[@]}" "${fetch[@]}" -q "$@") > "$work/log" || { cat "$work/log" >&2; code=1; }
  for file in "$work"/*; do
    case $file in
      *.deb) dpkg -x "$file" "$folder" || code=1 ;;
      *.orig.tar.?z) tar -xf "$file" -C "$folder" --strip-components=1 || code=1 ;;
    esac
  done
  rm -rf "$work"
  return $code
}

unpack_packages() { unpack_from_debian deb "$@"; }

unpack_source() { unpack_from_debian deb-src "$@"; }

# Runs kubectl to check that it works, because version managers put a wrapper on PATH even if the tool is not installed.
usable_kubectl() { kubectl version --client > /dev/null 2>&1; }

usable_helm() { [[ $(helm version --short 2> /dev/null) == v[34].* ]]; }

usable_actionlint() { actionlint -version > /dev/null 2>&1; }

usable_cosign() { [[ $(cosign version 2>&1) =~ GitVersion:\ +v?3 ]]; }

usable_mdbook() { [[ $(mdbook --version 2> /dev/null) == *v0.5.* ]]; }

usable_syft() { command -v syft > /dev/null; }

need_kubernetes_tools() {
  # These variables would point Helm at a different cluster from the one that kubectl uses.
  unset HELM_KUBEAPISERVER HELM_KUBECONTEXT
  need_tools kubectl helm
}

# Prefers the user's own tools. If a tool is missing or unusable, a directory containing only that tool is prepended to PATH.
need_tools() {
  local tool code=0
  for tool in "$@"; do "usable_$tool" || use_cached_tool "$tool" || code=1; done
  return $code
}

use_cached_tool() { cache_tool "$1" && export PATH="$raft_cache/conda-forge/$1:$PATH"; }

# Helm is pinned to version 3, because one test installs the charts on Kubernetes 1.20.
package_of() {
  case $1 in
    kubectl) echo kubernetes-client=1.34.3 ;;
    helm) echo kubernetes-helm=3.17.3 ;;
    helm4) echo kubernetes-helm=4.2.0 ;; # waits for custom resources
    kube-apiserver) echo kubernetes-server=1.20.3 ;; # the oldest version that the charts support
    minio) echo minio-server=2025.01.20.14.49.07 ;;
    etcd3) echo etcd=3.4.16 ;; # the oldest source of a standby; only for x86-64
    actionlint) echo actionlint=1.7.12 ;;
    cosign) echo cosign=3.0.4 ;;
    mdbook) echo mdbook=0.5.2 ;;
    syft) echo syft=1.44.0 ;;
  esac
}

instructions_for() {
  case $1 in
    kubectl) echo https://kubernetes.io/docs/tasks/tools/ ;;
    kube-apiserver) echo https://kubernetes.io/releases/download/ ;;
    helm | helm4) echo https://helm.sh/docs/intro/install/ ;;
    etcd3) echo https://etcd.io/docs/v3.4/install/ ;;
    minio) echo https://github.com/minio/minio ;;
    actionlint) echo https://github.com/rhysd/actionlint/blob/main/docs/install.md ;;
    cosign) echo https://github.com/sigstore/cosign ;;
    mdbook) echo https://rust-lang.github.io/mdBook/guide/installation.html ;;
    syft) echo https://github.com/anchore/syft ;;
    micromamba) echo https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html ;;
  esac
}

is_cached() { [ -x "$raft_cache/conda-forge/$1/$1" ] && grep -qsxF "$(package_of "$1")" "$raft_cache/conda-forge/$1/package"; }

can_provide() { "usable_$1" || is_cached "$1" || command -v micromamba > /dev/null; }

cache_tool() (
  is_cached "$1" || lock_cache conda-forge
  ! is_cached "$1" || return 0
  if ! command -v micromamba > /dev/null; then
    echo "$1 is missing or unusable; install it: $(instructions_for "$1")" >&2
    echo "  or install micromamba, with which this script fetches it: $(instructions_for micromamba)" >&2
    return 1
  fi
  with_progress "installing $(package_of "$1") from conda-forge" install_tool "$1"
)

install_tool() {
  local folder=$raft_cache/conda-forge/$1
  # A digit at the end of a tool's name selects a second version of the program.
  install_programs "$(package_of "$1")" "$folder" "${1%[0-9]}" || return 1
  [ "$1" = "${1%[0-9]}" ] || mv "$folder/${1%[0-9]}" "$folder/$1"
  package_of "$1" > "$folder/package"
}

# install_programs PACKAGE FOLDER PROGRAM...: keeps only these binaries, which do not depend on the rest of the conda environment.
install_programs() {
  local package=$1 folder=$2 program work code=0
  shift 2
  mkdir -p "$folder" && work=$(mktemp -d) || return 1
  micromamba create --yes --root-prefix "$work/root" --prefix "$work/environment" --override-channels -c conda-forge "$package" || code=1
  for program in "$@"; do
    [ $code -eq 0 ] && cp "$work/environment/bin/$program" "$folder/new" && chmod 755 "$folder/new" &&
      mv "$folder/new" "$folder/$program" || code=1
  done
  rm -rf "$work"
  return $code
}

# Install npm only if it is missing, because third-party Node.js packages bundle npm and conflict with Debian's npm package.
need_npm() { command -v npm > /dev/null || need_packages npm; }

need_linker() { command -v gcc > /dev/null || need_packages gcc libc6-dev; }

docker_answers() { docker info > /dev/null 2>&1; }

# Whether this machine can build images and start a Kubernetes cluster without Docker.
works_without_docker() { [ "$(id -u)" = 0 ] && command -v apt-get > /dev/null && command -v dotnet > /dev/null; }
