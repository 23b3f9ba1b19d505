#!/usr/bin/env bash
# install-packages.sh [PACKAGE...]: installs the given Debian packages if they are missing. The default is
# all packages that `npm run verify` needs. Needs root, or sudo without a password.
set -euo pipefail
packages=("$@")
[ $# -gt 0 ] || packages=(kcat python3-kafka python3-confluent-kafka wamerican python3 python3-venv gcc g++ make libc6-dev
  librdkafka-dev rsyslog rsyslog-kafka mosquitto mosquitto-clients python3-paho-mqtt buildah debootstrap iproute2
  python3-yaml postgresql influxdb strace wine wine64 chromium firefox-esr webkit2gtk-driver xvfb lz4 zstd)

missing=()
for package in "${packages[@]}"; do
  dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q ' installed$' || missing+=("$package")
done
if [ ${#missing[@]} -eq 0 ]; then
  echo "all installed: ${packages[*]}"
  exit 0
fi
root=()
[ "$(id -u)" -eq 0 ] || root=(sudo -n)
export DEBIAN_FRONTEND=noninteractive
log=$(mktemp)
trap 'rm -f "$log"' EXIT
# The tests start rsyslog and PostgreSQL themselves, so keep apt from starting daemons, unless a policy already exists.
policy=/usr/sbin/policy-rc.d
if [ ! -e "$policy" ]; then
  trap '"${root[@]}" rm -f "$policy"; rm -f "$log"' EXIT
  printf '#!/bin/sh\nexit 101\n' | "${root[@]}" tee "$policy" >/dev/null
  "${root[@]}" chmod 755 "$policy"
fi
# Another program may hold apt's locks. apt waits only for dpkg's lock, so retry for the others.
patience=600
apt() {
  until "${root[@]}" apt-get -q -o Acquire::Retries=3 -o DPkg::Lock::Timeout=$patience "$@" 2>"$log"; do
    cat "$log" >&2
    grep -qE '^E: (Could not get lock|Unable to (lock|acquire))' "$log" && [ $SECONDS -lt $patience ] || return 1
    echo "waiting for the other program, at most $((patience - SECONDS)) s more"
    sleep 5
  done
}
for attempt in 1 2 3; do
  echo "installing (attempt $attempt): ${missing[*]}"
  if apt update && apt -y install --no-install-recommends "${missing[@]}"; then exit 0; fi
done
echo "could not install: ${missing[*]}" >&2
exit 1
