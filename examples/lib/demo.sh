# For the run.sh of the demos, which source it: options, missing packages, a directory for this run, programs that
# end with it, and checks. Everything a demo writes is below $work and goes at the end.
# The scripts must run with macOS's bash 3.2 and BSD tools; test/bin/shell-portability.test.ts checks that.
set -euo pipefail
name=$(basename "$here")
root=$(cd "$here/../.." && pwd)
PATH=$PATH:/usr/sbin # where Debian has servers
homebrew=${HOMEBREW_PREFIX:-$(brew --prefix 2>/dev/null || true)}
# Homebrew installs Mosquitto in sbin, and does not link versioned formulae into bin.
[ -z "$homebrew" ] || PATH=$PATH:$homebrew/sbin:$homebrew/opt/influxdb@1/bin

exec 3>&2 # wait_for silences what its command prints
switches+=(verify) # --NAME sets $NAME; a demo may have named others before
for switch in "${switches[@]}"; do declare "$switch="; done
for option in "$@"; do
  for switch in "${switches[@]}"; do [ "$option" != "--$switch" ] || { declare "$switch=1"; continue 2; }; done
  echo "Usage: $0$(printf ' [--%s]' "${switches[@]}")" >&2
  exit 2
done

apt_packages= brew_formulae=
needs() { # PACKAGE FORMULA COMMAND...: if the command fails, the Debian package or Homebrew formula is missing
  "${@:3}" >/dev/null 2>&1 && return
  apt_packages+=" $1"
  [[ "$brew_formulae " == *" $2 "* ]] || brew_formulae+=" $2"
}
stop_if_missing() { # [COMMAND]: exits with the commands that install what is missing; COMMAND follows `brew install`
  local npm=
  if [ ! -d "$root/src" ]; then
    [ -n "$apt_packages" ] || fetch_libraries
  elif [ ! -e "$root/dist/streams.js" ] || [ ! -d "$root/node_modules/kafkajs" ]; then
    npm="npm --prefix '$root' ci"
  elif [ -n "$(cd "$root" && find src base protocol storage -newer dist/streams.js)" ]; then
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
# The installed package lacks the libraries that only the demos use. They go into its folder of examples, so the
# project that has installed Samsa stays as it is.
libraries=(kafkajs pg jose)
fetch_libraries() {
  local folder=$root/examples wanted
  wanted=$(node -p 'const [file, ...names] = process.argv.slice(1)
    names.map((name) => `${name}@${require(file).devDependencies[name]}`).join(" ")' "$root/package.json" "${libraries[@]}")
  [ "$(cat "$folder/node_modules/.fetched" 2>/dev/null)" != "$wanted" ] || return 0
  if [ ! -w "$folder" ]; then
    echo "$name: $folder cannot be written. Install Samsa in a folder of your own, and start the example there." >&2
    exit 1
  fi
  echo "$name: fetching ${libraries[*]} with npm, about 3 MB. This happens once." >&2
  npm install --prefix "$folder" --no-save --no-package-lock --ignore-scripts --no-audit --no-fund --loglevel error $wanted >&2
  echo "$wanted" >"$folder/node_modules/.fetched"
}

work=$(mktemp -d)
chmod 711 "$work"
pids=()
finish() {
  local pid
  for pid in ${pids[@]+"${pids[@]}"}; do kill "$pid" 2>/dev/null || true; done
  wait 2>/dev/null || true
  rm -rf "$work"
}
trap finish EXIT
trap 'exit 130' INT TERM

# A port is the variable's, if it is set. Where people are to look it is the usual one, unless a server of the machine
# has it, as those of Debian's packages have once they are installed; --verify takes a free one.
port() { # VARIABLE DEFAULT
  local found
  if [ -n "${!1:-}" ]; then echo "${!1}"; return; fi
  if [ -z "$verify" ] && listen "$2" 2>/dev/null; then return; fi
  # A port that was handed out is free until its server starts, and must not be handed out again.
  found=$(listen 0)
  while grep -qsx "$found" "$work/ports"; do found=$(listen 0); done
  echo "$found" >>"$work/ports"
  [ -n "$verify" ] || echo "$name: port $2 is taken, so $1 is $found" >&2
  echo "$found"
}
listen() { # PORT: for a moment, and prints it; 0 is any free one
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
start() { # NAME COMMAND...: in the background, with its output in $work/NAME.log, which begins anew
  local program=$1 previous
  shift
  if previous=$(pid_of "$program"); then unset "running[$previous]"; fi
  : >"$work/$program.log"
  "$@" >>"$work/$program.log" 2>&1 &
  running[$!]=$program
  pids+=($!)
}
kill_now() { # PROGRAM...: as a power cut does
  local program
  for program in "$@"; do
    kill -9 "$(pid_of "$program")"
    wait "$(pid_of "$program")" 2>/dev/null || true
  done
}
watch_programs() { # PROGRAM: for as long as that one runs, says which programs end, since nothing starts them again
  local pid program status
  while :; do
    for pid in "${!running[@]}"; do
      kill -0 "$pid" 2>/dev/null && continue
      program=${running[pid]} status=0
      wait "$pid" 2>/dev/null || status=$?
      unset "running[$pid]"
      echo "$name: $program has ended with status $status. Its last lines:" >&2
      tail -n 5 "$work/$program.log" >&2
      [ "$program" != "$1" ] || exit "$status"
      echo "$name: the rest runs on without $program, until Ctrl-C." >&2
    done
    sleep 1
  done
}
wait_for() { # WHAT SECONDS COMMAND...: until the command succeeds
  local what=$1 deadline=$((SECONDS + $2))
  shift 2
  until "$@" >/dev/null 2>&1; do
    if [ "$SECONDS" -ge "$deadline" ]; then
      echo "$name: waited too long for $what" >&2
      tail -n 5 "$work"/*.log >&2
      exit 1
    fi
    sleep 0.2
  done
}
says() { # PROGRAM TEXT: whether it has printed that
  kill -0 "$(pid_of "$1")" 2>/dev/null || { echo "$name: $1 has ended:"; tail -n 20 "$work/$1.log"; exit 1; } >&3
  grep -qs -- "$2" "$work/$1.log"
}
start_broker() {
  start broker node "$root/bin/samsa" start --port "$KAFKA_PORT" --data-dir "$work/data" ${verify:+--no-console} "$@"
  wait_for 'the broker' 20 says broker 'KafkaServer id=[0-9]*\] started'
}
samsa() { # COMMAND...: of bin/samsa, for the broker of this run
  node "$root/bin/samsa" "$@" --bootstrap-server "localhost:$KAFKA_PORT"
}
create_topics() { # TOPIC... OPTION...: as `samsa topics create` takes them
  samsa topics create "$@" >>"$work/topics.log"
}
start_services() { # NAME...: the programs NAME.js of the demo; each prints "... runs" when it is ready
  local service
  for service in "$@"; do start "$service" node "$here/$service.js"; done
  for service in "$@"; do wait_for "$service.js" 60 says "$service" 'runs$'; done
}
expect_equal() { # WHAT EXPECTED FOUND: a check; `total MINIMUM "$work/expected"` adds them up
  if [ "$2" = "$3" ]; then echo '1 passed, 0 failed'; else echo "FAILED: $1: $3, not $2" >&2; echo '0 passed, 1 failed'; fi >>"$work/expected"
}
total() { # MINIMUM FILE...: adds the summaries of several checks up; fails when one failed or too few passed
  awk -v least="$1" '/passed, /{ p += $1; f += $3 } END { printf "%d passed, %d failed\n", p, f; exit f > 0 || p < least }' "${@:2}"
}
start_mosquitto() { # for this machine only; messages wait for a bridge that is away
  cat >"$work/mosquitto.conf" <<CONF
listener $MQTT_PORT 127.0.0.1
allow_anonymous true
max_queued_messages 0
max_inflight_messages 1000
CONF
  start mosquitto mosquitto -c "$work/mosquitto.conf"
  wait_for 'Mosquitto' 20 says mosquitto 'running$'
}
start_influxdb() { # DURATION: of a database of its own; older points go by themselves
  INFLUX=http://127.0.0.1:$(port INFLUX_PORT 8086) INFLUX_BACKUP=127.0.0.1:$(port INFLUX_BACKUP_PORT 8088)
  export INFLUX INFLUX_BACKUP INFLUX_DATABASE=$name
  cat >"$work/influxdb.conf" <<CONF
reporting-disabled = true
bind-address = "$INFLUX_BACKUP"
[meta]
  dir = "$work/influxdb/meta"
[data]
  dir = "$work/influxdb/data"
  wal-dir = "$work/influxdb/wal"
[http]
  bind-address = "${INFLUX#http://}"
  log-enabled = false
CONF
  start influxdb influxd run -config "$work/influxdb.conf"
  wait_for 'InfluxDB' 30 says influxdb 'Listening on HTTP'
  LIBRARY=$root/examples/lib/influx.js node --input-type=module -e "
    const { DATABASE, query } = await import((await import('node:url')).pathToFileURL(process.env.LIBRARY))
    await query(\`create database \${DATABASE} with duration $1 shard duration 1d name kept\`)"
}
