#!/usr/bin/env bash
# Runs a command beside a private Podman, which DOCKER_HOST and the `podman` command reach. Needs root on Debian, and
# installs Podman if it is missing.
#
# Usage: engine.sh [--image NAME:TAG]... [--keep DIRECTORY]... -- COMMAND...
#
# Both run in the mount, network and PID namespaces of isolate.sh, which explains --keep. They cannot reach another
# engine or a registry, so image.sh builds each --image from this machine's programs. All containers and images are
# gone when the command exits. The exit code is 77 if the engine is not available.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd -P)

skip() {
  echo "skipped: cannot start a private Podman: $1" >&2
  exit 77
}

state=
if [[ ${1:-} == --inside ]]; then
  state=$2
  shift 2
fi
arguments=("$@") images=() keep=(--keep "$(dirname "$(realpath "$(command -v node)")")")
while [[ $# -ge 2 && $1 =~ ^--(image|keep)$ ]]; do
  if [[ $1 == --image ]]; then images+=("$2"); else keep+=("$1" "$2"); fi
  shift 2
done
if [[ ${1:-} != -- || $# -lt 2 ]]; then
  echo 'Usage: engine.sh [--image NAME:TAG]... [--keep DIRECTORY]... -- COMMAND...' >&2
  exit 2
fi
shift

if [[ -z $state ]]; then
  [[ $(id -u) == 0 ]] || skip 'it needs root'
  packages=(podman crun netavark aardvark-dns iptables catatonit iproute2)
  [[ ${images[*]} != *postgres* ]] || packages+=(postgresql)
  [[ ${images[*]} != *redis* ]] || packages+=(redis-tools)
  [[ ${images[*]} != *kcat* ]] || packages+=(kcat)
  bash "$here/../../../scripts/install-packages.sh" "${packages[@]}" >/dev/null || skip 'its packages are missing'
  state=$(mktemp -d /tmp/engine.XXXXXX)
  trap 'rm -rf "$state"' EXIT
  bash "$here/../testcontainers/isolate.sh" "${keep[@]}" -- bash "$here/engine.sh" --inside "$state" "${arguments[@]}"
  exit
fi

[[ $PPID == 1 && $HOME == /tmp/isolated.* ]] || skip '--inside is only for the script itself'
# Podman also writes locks, caches and temporary files to these directories.
for directory in /dev/shm /sys/fs/cgroup /var/lib/containers /var/tmp; do
  [[ ! -d $directory ]] || mount -t tmpfs tmpfs "$directory" || skip "cannot hide $directory"
done
export CONTAINERS_CONF=$state/containers.conf CONTAINERS_STORAGE_CONF=$state/storage.conf
export DOCKER_HOST=unix:///run/podman.sock TESTCONTAINERS_RYUK_CONTAINER_PRIVILEGED=false
mkdir "$state/networks"
cat >"$CONTAINERS_CONF" <<END
[containers]
cgroups = "disabled"
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
http_proxy = false
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "crun"
[network]
network_backend = "netavark"
network_config_dir = "$state/networks"
END
cat >"$CONTAINERS_STORAGE_CONF" <<END
[storage]
driver = "overlay"
graphroot = "$state/storage"
runroot = "/run/storage"
END

podman system service --time 0 "$DOCKER_HOST" >"$state/service.log" 2>&1 &
until [[ -S /run/podman.sock ]]; do
  kill -0 $! 2>/dev/null && ((SECONDS < 120)) || skip "$(tail -n 5 "$state/service.log")"
  sleep 0.1
done
for image in "${images[@]}"; do bash "$here/image.sh" "$image"; done

# Without systemd, Podman runs no health checks. This loop runs them until a container is healthy.
while sleep 3; do
  for id in $(podman ps --quiet --filter health=starting --filter health=unhealthy); do
    podman healthcheck run "$id" || true
  done
done >/dev/null 2>&1 &
"$@"
