# Shared functions that each example's run.sh sources. They parse options, report missing packages, manage background
# processes and count checks. An example writes only to the temporary directory $work, which is deleted on exit.
# The scripts must run with macOS's bash 3.2 and BSD tools. test/bin/shell-portability.test.ts checks that.
set -euo pipefail
name=$(basename "$here")
library=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
. "$library/root.sh"
PATH=$PATH:/usr/sbin # Debian installs servers here
homebrew=${HOMEBREW_PREFIX:-$(brew --prefix 2>/dev/null || true)}
# Homebrew installs Mosquitto in sbin.
[ -z "$homebrew" ] || PATH=$PATH:$homebrew/sbin

exec 3>&2 # keep standard error available, because wait_for discards its command's output
switches+=(verify) # --NAME sets $NAME; an example can add its own switches before it sources this file
for switch in "${switches[@]}"; do declare "$switch="; done
for option in "$@"; do
  for switch in "${switches[@]}"; do [ "$option" != "--$switch" ] || { declare "$switch=1"; continue 2; }; done
  echo "Usage: $0$(printf ' [--%s]' "${switches[@]}")" >&2
  exit 2
done

apt_packages= brew_formulae=
needs() { # PACKAGE FORMULA COMMAND...: records the Debian package and Homebrew formula as missing if COMMAND fails
  "${@:3}" >/dev/null 2>&1 && return
  apt_packages+=" $1"
  [[ "$brew_formulae " == *" $2 "* ]] || brew_formulae+=" $2"
}
is_newer_than_build() { # FOLDER... [TEST...]: ignores hidden files, such as Finder's .DS_Store
  [ -n "$(find "$@" -type f ! -name '.*' -newer "$root/dist/streams.js" 2>/dev/null)" ]
}
stop_if_missing() { # [COMMAND]: if anything is missing, prints install commands and exits; COMMAND follows `brew install`
  local npm=
  if [ -n "$is_copy" ]; then
    # The project's package.json provides the libraries.
    ! grep -qs kafkajs "$library"/*.js || package_folder kafkajs >/dev/null || stop_incomplete_copy kafkajs
  elif [ ! -d "$root/src" ]; then
    [ -n "$apt_packages" ] || fetch_libraries
  elif [ ! -e "$root/dist/streams.js" ] || [ ! -d "$root/node_modules/kafkajs" ]; then
    npm="npm --prefix '$root' ci"
  elif is_newer_than_build "$root"/{src,base,protocol,storage}; then
    # The source is newer than the build, as after a pull.
    npm="npm --prefix '$root' run build"
  fi
  if [ -n "$apt_packages" ]; then
    echo "$name: required packages are missing. To install them on Debian or Ubuntu, run:"
    echo "  apt-get install -y$apt_packages${npm:+ && $npm}"
    echo 'On macOS with Homebrew, run:'
    echo "  brew install$brew_formulae${1:+ && $1}${npm:+ && $npm}"
  elif [ -n "$npm" ]; then
    echo "$name: the build is missing or out of date. Run:"
    echo "  $npm"
  else
    return 0
  fi >&2
  exit 1
}
# The installed package does not include the libraries that only the examples use. They are installed into the package's
# examples directory, so that the user's project is not modified.
libraries=(kafkajs)
fetch_libraries() {
  local folder=$root/examples wanted
  wanted=$(node -p 'const [file, ...names] = process.argv.slice(1)
    names.map((name) => `${name}@${require(file).devDependencies[name]}`).join(" ")' "$root/package.json" "${libraries[@]}")
  [ "$(cat "$folder/node_modules/.fetched" 2>/dev/null)" != "$wanted" ] || return 0
  if [ ! -w "$folder" ]; then
    echo "$name: $folder is not writable. Install Samsa in a directory that you can write to, and run the example there." >&2
    exit 1
  fi
  echo "$name: downloading ${libraries[*]} with npm (about 3 MB, first run only)." >&2
  npm install --prefix "$folder" --no-save --no-package-lock --ignore-scripts --no-audit --no-fund --loglevel error $wanted >&2
  echo "$wanted" >"$folder/node_modules/.fetched"
}

work=$(mktemp -d)
chmod 711 "$work"
pids=()
finish() {
  local pid warnings=
  for pid in ${pids[@]+"${pids[@]}"}; do kill "$pid" 2>/dev/null || true; done
  wait 2>/dev/null || true
  # The examples are healthy applications, so a warning about one of them fails the verification.
  [ -z "$verify" ] || warnings=$(grep -hsE -A 4 '^[0-9:.]+ WARN  [a-z-]+$' "$work"/broker.{earlier,log} "$work/project.log" || true)
  rm -rf "$work"
  [ -z "$warnings" ] || { printf 'FAILED: the broker warned about the example:\n%s\n' "$warnings" >&3; exit 1; }
}
trap finish EXIT
trap 'exit 130' INT TERM

# Prints the port to use. If VARIABLE is set, its value is used. Otherwise, the port is DEFAULT, unless that port is in
# use, for example by a server that a Debian package started. With --verify, a free port replaces DEFAULT.
port() { # VARIABLE DEFAULT
  local found
  if [ -n "${!1:-}" ]; then echo "${!1}"; return; fi
  if [ -z "$verify" ] && listen "$2" 2>/dev/null; then return; fi
  # A port stays free until its server starts, so record each chosen port to avoid choosing it twice.
  found=$(listen 0)
  while grep -qsx "$found" "$work/ports"; do found=$(listen 0); done
  echo "$found" >>"$work/ports"
  [ -n "$verify" ] || echo "$name: port $2 is in use, so $1 is set to $found" >&2
  echo "$found"
}
listen() { # PORT: binds the port briefly and prints it; 0 selects a free port
  # On macOS, the bind succeeds even if another server listens on all addresses.
  if [ "$1" != 0 ] && (: <>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; then return 1; fi
  node -e 'const s = require("net").createServer().listen(process.argv[1], "127.0.0.1", () => { console.log(s.address().port); s.close() })' "$1"
}

running=() # program names, indexed by process ID, because bash 3.2 has no associative arrays
pid_of() { # PROGRAM: prints the process ID of its latest start
  local pid
  for pid in "${!running[@]}"; do
    if [ "${running[pid]}" = "$1" ]; then echo "$pid"; return; fi
  done
  return 1
}
start() { # NAME COMMAND...: runs the command in the background, and overwrites $work/NAME.log with its output
  local program=$1 previous
  shift
  if previous=$(pid_of "$program"); then unset "running[$previous]"; fi
  : >"$work/$program.log"
  "$@" >>"$work/$program.log" 2>&1 &
  running[$!]=$program
  pids+=($!)
}
kill_now() { # PROGRAM...: kills the programs with SIGKILL to simulate a crash
  local program
  for program in "$@"; do
    kill -9 "$(pid_of "$program")"
    wait "$(pid_of "$program")" 2>/dev/null || true
  done
}
wait_for() { # DESCRIPTION SECONDS COMMAND...: retries the command until it succeeds, and exits on timeout
  local what=$1 deadline=$((SECONDS + $2))
  shift 2
  until "$@" >/dev/null 2>&1; do
    if [ "$SECONDS" -ge "$deadline" ]; then
      echo "$name: timed out waiting for $what" >&2
      tail -n 5 "$work"/*.log >&2
      exit 1
    fi
    sleep 0.2
  done
}
log_contains() { # PROGRAM PATTERN: succeeds if the program's log matches; exits if the program is not running
  kill -0 "$(pid_of "$1")" 2>/dev/null || { echo "$name: $1 exited unexpectedly:"; tail -n 20 "$work/$1.log"; exit 1; } >&3
  grep -qs -- "$2" "$work/$1.log"
}
start_broker() {
  [ ! -e "$work/broker.log" ] || cat "$work/broker.log" >>"$work/broker.earlier"
  start broker node "$root/bin/samsa" start --port "$KAFKA_PORT" --data-dir "$work/data" ${verify:+--console-port=0} "$@"
  wait_for 'the broker' 20 log_contains broker 'KafkaServer id=[0-9]*\] started'
}
samsa() { # COMMAND...: runs a bin/samsa command against this example's broker
  node "$root/bin/samsa" "$@" --bootstrap-server "localhost:$KAFKA_PORT"
}
# Sets $project to the command that runs a TypeScript example. That command runs Samsa's build, not a copy's source.
find_project() {
  [ -z "$is_copy" ] || { echo "$name: run.sh works only inside Samsa. To get your own project, run: samsa example copy $name" >&2; exit 1; }
  [ ! -d "$root/src" ] || ! is_newer_than_build "$here/src" "$library" -name '*.ts' ||
    echo "$name: the source is newer than the build. To update the build, run: npm --prefix '$root' run build" >&2
  project=(node "$root/bin/samsa" example run "$name")
}
run_project() { # OPTION...: replaces this script with the TypeScript example
  rm -rf "$work"
  exec "${project[@]}" "$@"
}
start_project() { # OPTION...: starts the TypeScript example on free ports. Its output includes its broker's warnings.
  PAGE_PORT=$(port PAGE_PORT 8080) CONSOLE_PORT=$(port CONSOLE_PORT 8092)
  export KAFKA_PORT PAGE_PORT CONSOLE_PORT
  start project "${project[@]}" "$@"
  wait_for 'the example' 60 log_contains project 'Ctrl-C'
}
start_services() { # NAME...: starts each NAME.js of the example, and waits until it prints "... is running"
  local service
  for service in "$@"; do start "$service" node "$here/$service.js"; done
  for service in "$@"; do wait_for "$service.js" 60 log_contains "$service" 'is running$'; done
}
expect_equal() { # TITLE EXPECTED ACTUAL: records one check; `total MINIMUM "$work/expected"` sums up the results
  if [ "$2" = "$3" ]; then echo '1 passed, 0 failed'; else echo "FAILED: $1: expected $2, got $3" >&2; echo '0 passed, 1 failed'; fi >>"$work/expected"
}
total() { # MINIMUM FILE...: sums up the summaries in the files; fails if a check failed or fewer than MINIMUM passed
  awk -v minimum="$1" '/passed, /{ p += $1; f += $3 } END { printf "%d passed, %d failed\n", p, f; exit f > 0 || p < minimum }' "${@:2}"
}
start_mosquitto() { # listens on loopback only, and queues messages while the bridge is disconnected
  cat >"$work/mosquitto.conf" <<CONF
listener $MQTT_PORT 127.0.0.1
allow_anonymous true
max_queued_messages 0
max_inflight_messages 1000
CONF
  start mosquitto mosquitto -c "$work/mosquitto.conf"
  wait_for 'Mosquitto' 20 log_contains mosquitto 'running$'
}
