#!/usr/bin/env bash
# Runs a command where it cannot find a Docker engine. Testcontainers falls back to the default Docker sockets, so every
# test that loads one of its libraries must run through this script. Download the command's dependencies first.
#
# Usage: isolate.sh [--keep DIRECTORY]... -- COMMAND...
#
# The command gets its own mount, network and PID namespaces, with only a loopback interface. /run, $HOME and $TMPDIR
# are empty, and variables such as DOCKER_HOST and XDG_RUNTIME_DIR are removed. The user's real home directory is hidden
# too, because Java ignores $HOME. Only these parts of it stay: the working directory, this repository, the version
# managers below, and each --keep (such as ~/.m2). If isolation fails, the command does not run and the exit code is 77.
set -euo pipefail

skip() {
  echo "skipped: cannot isolate the command from Docker: $1" >&2
  exit 77
}

# Covers a home directory with an empty one, in which only the kept directories appear.
hide() {
  local home=$1 cover directory
  cover=$(mktemp -d "$scratch/cover.XXXXXX") && mount -t tmpfs tmpfs "$cover" || return 1
  for directory in "${keep[@]}"; do
    [[ $directory != "$home" ]] || skip "$home is the working directory or is passed to --keep"
    [[ $directory == "$home"/* && -d $directory ]] || continue
    mkdir -p "$cover${directory#"$home"}" && mount --rbind "$directory" "$cover${directory#"$home"}" || return 1
  done
  mount --rbind "$cover" "$home"
}

stage=outside
scratch=
if [[ ${1:-} == --inside ]]; then
  stage=inside scratch=$2 account_home=$3
  shift 3
fi
arguments=("$@")
keep=("$(pwd -P)" "$(cd "$(dirname "$0")/../../.." && pwd -P)" "$HOME"/.{pyenv,nvm,sdkman})
while [[ ${1:-} == --keep && $# -ge 2 ]]; do
  keep+=("$(realpath -m "$2")")
  shift 2
done
if [[ ${1:-} != -- || $# -lt 2 ]]; then
  echo 'Usage: isolate.sh [--keep DIRECTORY]... -- COMMAND...' >&2
  exit 2
fi
shift

if [[ $stage == outside ]]; then
  namespaces=(--mount --net --pid --fork --kill-child --mount-proc)
  [[ $(id -u) == 0 ]] || namespaces+=(--user --map-root-user)
  unshare "${namespaces[@]}" true 2>/dev/null || skip 'unshare cannot create the namespaces'
  account_home=$(getent passwd "$(id -u)" | cut -d: -f6) || skip "the user's home directory is unknown"
  scratch=$(mktemp -d /tmp/isolated.XXXXXX)
  # Only the mount namespace has anything in this directory.
  trap 'rmdir "$scratch"' EXIT
  unshare "${namespaces[@]}" bash "$0" --inside "$scratch" "$account_home" "${arguments[@]}"
  exit
fi

[[ $$ == 1 ]] || skip '--inside is only for the script itself'
ip link set lo up || skip 'cannot start the loopback interface'
mount -t tmpfs tmpfs "$scratch" || skip 'cannot mount a tmpfs'
for home in $(realpath -m "$HOME" "$account_home" /root | sort -u); do
  [[ $home != / ]] || skip 'the home directory is /'
  [[ ! -d $home ]] || hide "$home" || skip "cannot hide $home"
done
for directory in $(realpath -m /run /var/run ${XDG_RUNTIME_DIR:+"$XDG_RUNTIME_DIR"} | sort -u); do
  [[ ! -d $directory ]] || mount -t tmpfs tmpfs "$directory" || skip "cannot hide $directory"
done
cd "$(pwd -P)"
for name in $(compgen -e); do
  case $name in DOCKER_* | XDG_* | TESTCONTAINERS_* | TC_* | RYUK_* | CONTAINER_HOST) unset "$name" ;; esac
done
export HOME=$scratch/home TMPDIR=$scratch/tmp
mkdir "$HOME" "$TMPDIR"
# This shell stays as PID 1. When it exits, the kernel ends every process that the command has left behind.
"$@"
exit
