#!/bin/sh
# Gracefully stops the Samsa brokers that were started by this directory's kafka-server-start.sh.
# Set SIGNAL to choose the signal (default: TERM). Stop any other broker with Ctrl-C.
set -u
if ! command -v ps >/dev/null; then
  echo 'Cannot find the broker, because ps is missing. Install the package procps, or stop the broker with kill.' >&2
  exit 1
fi
bin=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
# The pattern is passed in the environment. As an argument, it would also match the awk process.
pids=$(ps -A -o pid= -o args= |
  OWN=" $bin/samsa start " awk 'index($0 " ", ENVIRON["OWN"]) { print $1 }')
if [ -z "$pids" ]; then
  echo 'No kafka server to stop'
  exit 1
fi
# shellcheck disable=SC2086 # one argument for each process
kill -s "${SIGNAL:-TERM}" $pids
