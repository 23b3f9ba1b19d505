#!/bin/sh
# Gracefully stops the Samsa brokers that were started by this directory's kafka-server-start.sh.
#   kafka-server-stop.sh [--node-id=ID | --process-role=ROLES]
# Set SIGNAL to choose the signal (default: TERM). Stop any other broker with Ctrl-C.
set -u
if ! command -v ps >/dev/null; then
  echo 'Cannot find the broker, because ps is missing. Install the package procps, or stop the broker with kill.' >&2
  exit 1
fi
id='' roles=''
while [ $# -gt 0 ]; do
  case $1 in
  --node-id=?*) id=${1#*=} ;;
  --process-role=?*) roles=${1#*=} ;;
  --node-id) id=${2:?--node-id requires a value}; shift ;;
  --process-role) roles=${2:?--process-role requires a value}; shift ;;
  *) echo "Ignoring $1: expected --node-id=ID or --process-role=ROLES." >&2 ;;
  esac
  shift
done
key=process.roles
if [ -n "$id" ]; then
  key=node.id
  [ -z "$roles" ] || echo '--process-role has no effect with --node-id.' >&2
fi
wanted=${id:-$roles}

# Prints the value of $key for the process $1, from its arguments $2 or else its properties file.
setting() {
  file=${2%% --*}
  case $file in
  /*) ;;
  *)
    # Linux has pwdx in the same package as ps, and macOS has lsof.
    directory=$({ pwdx "$1" || lsof -a -d cwd -p "$1" -Fn; } 2>/dev/null | sed -n 's/^n//p; s/^[0-9]*: //p')
    file=${directory:-.}/$file
    ;;
  esac
  { cat -- "$file"; printf '\n%s\n' "$2" | tr ' ' '\n'; } | tr -d ' \t\r' |
    sed -n "s/^--[a-z]*=//; s/^${key}[=:]//p" | tail -n 1
}

bin=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
# The pattern is passed in the environment. As an argument, it would also match the awk process.
pids=$(ps -A -o pid= -o args= |
  OWN=" $bin/samsa start " awk 'index($0 " ", ENVIRON["OWN"])' |
  while read -r pid words; do
    if [ -z "$wanted" ] || [ "$(setting "$pid" "${words#*"$bin/samsa start "}")" = "$wanted" ]; then
      echo "$pid"
    fi
  done)
if [ -z "$pids" ]; then
  echo 'No kafka server to stop'
  exit 1
fi
# shellcheck disable=SC2086 # one argument for each process
kill -s "${SIGNAL:-TERM}" $pids
