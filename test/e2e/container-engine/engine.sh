#!/usr/bin/env bash
# Runs a command beside a private Podman (the default) or Docker Engine. DOCKER_HOST points to the engine, and
# PRIVATE_ENGINE names its command: `podman`, or `docker`, which includes `docker compose`. Needs root on Debian.
# Podman is installed if it is missing. Docker is only unpacked into the test cache, by fetch-docker.sh.
#
# Usage: engine.sh [--engine podman|docker] [--image NAME:TAG]... [--keep DIRECTORY]... -- COMMAND...
#
# Both run in the mount, network and PID namespaces of isolate.sh, which explains --keep. They cannot reach another
# engine or a registry, so image.sh builds each --image from this machine's programs. All containers and images are
# gone when the command exits. The exit code is 77 if the engine is not available.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd -P)

skip() {
  echo "skipped: cannot start a private $engine: $1" >&2
  exit 77
}

state=
if [[ ${1:-} == --inside ]]; then
  state=$2
  shift 2
fi
arguments=("$@") engine=podman images=() keep=(--keep "$(dirname "$(realpath "$(command -v node)")")")
while [[ $# -ge 2 && $1 =~ ^--(engine|image|keep)$ ]]; do
  case $1 in
    --engine) engine=$2 ;;
    --image) images+=("$2") ;;
    --keep) keep+=("$1" "$2") ;;
  esac
  shift 2
done
if [[ ${1:-} != -- || $# -lt 2 || ! $engine =~ ^(podman|docker)$ ]]; then
  echo 'Usage: engine.sh [--engine podman|docker] [--image NAME:TAG]... [--keep DIRECTORY]... -- COMMAND...' >&2
  exit 2
fi
shift

if [[ -z $state ]]; then
  [[ $(id -u) == 0 ]] || skip 'it needs root'
  packages=(crun iptables iproute2)
  if [[ $engine == podman ]]; then packages+=(podman netavark aardvark-dns catatonit); else packages+=(jq libdevmapper1.02.1); fi
  [[ ${images[*]} != *postgres* ]] || packages+=(postgresql)
  [[ ${images[*]} != *redis* ]] || packages+=(redis-tools)
  [[ ${images[*]} != *kcat* ]] || packages+=(kcat)
  bash "$here/../../../scripts/install-packages.sh" "${packages[@]}" >/dev/null || skip 'its packages are missing'
  state=$(mktemp -d /tmp/engine.XXXXXX)
  trap 'rm -rf "$state"' EXIT
  if [[ $engine == docker ]]; then
    programs=$(bash "$here/fetch-docker.sh") || skip 'its programs could not be downloaded'
    ln -s "$programs" "$state/programs"
    keep+=(--keep "$programs")
  fi
  bash "$here/../testcontainers/isolate.sh" "${keep[@]}" -- bash "$here/engine.sh" --inside "$state" "${arguments[@]}"
  exit
fi

[[ $PPID == 1 && $HOME == /tmp/isolated.* ]] || skip '--inside is only for the script itself'
# The engines also write locks, caches and temporary files to these directories.
for directory in /dev/shm /sys/fs/cgroup /var/tmp; do
  [[ ! -d $directory ]] || mount -t tmpfs tmpfs "$directory" || skip "cannot hide $directory"
done

# Waits until the command in the arguments succeeds, unless the last background process exits first.
await_service() {
  until "$@" >/dev/null 2>&1; do
    kill -0 $! 2>/dev/null && ((SECONDS < 120)) || skip "$(tail -n 5 "$state/service.log")"
    sleep 0.1
  done
}

. "$here/start-$engine.sh"
export PRIVATE_ENGINE=$engine TESTCONTAINERS_RYUK_CONTAINER_PRIVILEGED=false
for image in "${images[@]}"; do bash "$here/image.sh" "$image"; done
"$@"
