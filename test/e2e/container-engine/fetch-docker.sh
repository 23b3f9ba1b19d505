#!/usr/bin/env bash
# Unpacks Docker into the test cache, and prints the directory. The engine comes from Debian's packages, which are not
# installed, because that would add a system service. The CLI and Compose come from conda-forge, through micromamba.
# TEST_COMPOSE_VERSION selects another release of Compose.
set -euo pipefail
cli=28.3.1
compose=${TEST_COMPOSE_VERSION:-2.40.1}
cache=${TEST_CACHE_DIR:-$HOME/.cache/samsa}
target=$(realpath -m "$cache/docker-$cli-compose-$compose")

if [[ ! -d $target ]]; then
  mkdir -p "$cache"
  work=$(mktemp -d "$target.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  cd "$work"
  apt-get -qq -o APT::Sandbox::User=root download docker.io containerd tini
  for package in *.deb; do dpkg-deb --extract "$package" debian; done
  micromamba create --quiet --yes --prefix "$work/conda" --override-channels --channel conda-forge --no-deps \
    "docker-cli=$cli" "docker-compose=$compose"
  mkdir programs
  cp --dereference debian/usr/sbin/{dockerd,docker-proxy} debian/usr/bin/containerd{,-shim-runc-v2} conda/bin/docker programs
  cp "$(find conda -type f -name docker-compose -print -quit)" programs
  cp debian/usr/bin/tini-static programs/docker-init
  # Another run may have finished first.
  mv --no-target-directory programs "$target" || [[ -d $target ]]
fi >&2
echo "$target"
