#!/usr/bin/env bash
# Installs the dependencies of the test suites and runs them (default: all). With options after --, each suite runs
# under `samsa run` with these options.
#   ./play.sh [SUITE...] [-- --chaos]   The suites are pytest, fastapi, junit, spring, go and jest
set -eu
cd "$(dirname "$0")"
here=$PWD name=testing
[ -f "$here/../lib/root.sh" ] || { echo 'This copy is incomplete. Use: samsa example copy testing' >&2; exit 1; }
library=$here/../lib/
. "$library/root.sh"
samsa="$root/bin/samsa"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

suites=()
while [ $# -gt 0 ] && [ "$1" != -- ]; do suites+=("$1") && shift; done
[ ${#suites[@]} -gt 0 ] || suites=(pytest fastapi junit spring go jest)
run=(env)
[ $# -le 1 ] || run=("$samsa" run "${@:2}" --)

missing_for() { # SUITE: prints what the suite needs and this machine lacks
  local program=npm package=
  case $1 in
  pytest | fastapi) program=python3 package=sdks/python ;;
  junit | spring) program=mvn package=sdks/java ;;
  go) program=go ;;
  esac
  if ! command -v $program >/dev/null; then
    echo "$program, which is not on the PATH"
  elif [ ! -d "$root/$package" ]; then
    echo "the package in $package, which only a clone of Samsa has"
  fi
}

play() { # SUITE
  local missing
  missing=$(missing_for "$1")
  [ -z "$missing" ] || { echo "This suite needs $missing." >&2; return 1; }
  cp -R "$here/$1" "$work/$1" # work on a copy, so that downloads and build output are discarded
  cd "$work/$1"
  case $1 in
  pytest | fastapi)
    python3 -m venv --clear "$work/venv"
    "$work/venv/bin/pip" install --quiet --disable-pip-version-check --only-binary=:all: -r requirements.txt \
      --editable "$root/sdks/python"
    "${run[@]}" "$work/venv/bin/pytest" -q -p no:cacheprovider
    ;;
  junit | spring)
    # The package is only a dependency here. sdks/java/check.sh runs its tests.
    mvn --quiet --batch-mode --file "$root/sdks/java/pom.xml" -Dmaven.test.skip install &&
      "${run[@]}" mvn --quiet --batch-mode test
    ;;
  go)
    go mod tidy
    PATH="$root/bin:$PATH" "${run[@]}" go test -count=1 ./...
    ;;
  jest)
    if [ -d "$root/src" ]; then
      # Pack Samsa, so that the suite installs it as it would from a registry.
      npm pack --silent --ignore-scripts --pack-destination "$work" "$root" >/dev/null
    else
      # npm cannot pack an installed Samsa, but every copy of an example includes its tarball.
      "$samsa" example copy testing "$work/copy" >/dev/null && mv "$work"/copy/vendor/samsa-*.tgz "$work"
    fi
    npm install --silent --no-audit --no-fund --no-save "$work"/samsa-*.tgz kafkajs@2.2.4 jest@30.5.2
    "${run[@]}" npx jest
    ;;
  *) echo "Unknown suite '$1': expected pytest, fastapi, junit, spring, go or jest." >&2; return 2 ;;
  esac
}

failed=()
for name in ${suites[@]+"${suites[@]}"}; do
  echo "$name:"
  (set -e; play "$name") || failed+=("$name")
done
[ ${#failed[@]} -eq 0 ] || { echo "FAILED: ${failed[*]}"; exit 1; }
