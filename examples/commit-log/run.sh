#!/usr/bin/env bash
# A three-node key-value store whose only storage is a compacted topic.
#   run.sh            Run three nodes until Ctrl-C
#   run.sh --verify   Kill a node, keep writing, restart the node and compare its state with the others
here=$(cd "$(dirname "$0")" && pwd)
[ -f "$here/../lib/demo.sh" ] || { echo 'This copy is incomplete. Use: samsa example copy commit-log' >&2; exit 1; }
. "$here/../lib/demo.sh"
stop_if_missing

KAFKA_PORT=$(port KAFKA_PORT 9092) a=$(port A_PORT 8081) b=$(port B_PORT 8082) c=$(port C_PORT 8083)
export KAFKA=localhost:$KAFKA_PORT

start_nodes() { # PORT...
  local at
  for at in "$@"; do start "node-$at" node "$here/node.js" "$at"; done
  for at in "$@"; do wait_for "the node at $at" 60 log_contains "node-$at" 'is running'; done
}
# The cleaner runs often, so that compaction is visible within seconds.
start_broker --seed "$here/seed" --set log.cleaner.backoff.ms=500
start_nodes "$a" "$b" "$c"

if [ -z "$verify" ]; then
  cat <<TEXT
In a second terminal, write to one node and read from another:

  curl localhost:$a -d '{"key":"colour","value":"blue"}'
  curl localhost:$c

Press Ctrl-C to stop.
TEXT
  wait "$(pid_of broker)"
fi

verify() { node "$here/verify.js" "$@" | tee -a "$work/results"; }
verify write "$a" "$b" "$c"
kill_now "node-$c"
verify write "$a" "$b"
verify compacted "$a"
start_nodes "$c"
verify same "$a" "$c"
total 7 "$work/results"
