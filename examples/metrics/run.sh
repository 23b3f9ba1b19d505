#!/usr/bin/env bash
# Three processes report their CPU time and memory to Kafka, and a stream processor aggregates them into one feed.
#   run.sh            Print the feed until Ctrl-C
#   run.sh --verify   Recompute the feed from the samples and compare the two
here=$(cd "$(dirname "$0")" && pwd)
[ -f "$here/../lib/demo.sh" ] || { echo 'This copy is incomplete. Use: samsa example copy metrics' >&2; exit 1; }
. "$here/../lib/demo.sh"
stop_if_missing

KAFKA_PORT=$(port KAFKA_PORT 9092)
export KAFKA=localhost:$KAFKA_PORT

start_broker --seed "$here/seed"
for service in idle busy hungry; do start "$service" node "$here/service.js" "$service"; done
start_services summaries

if [ -n "$verify" ]; then
  node "$here/verify.js"
else
  echo 'Printing one summary per service every two seconds. Press Ctrl-C to stop.'
  samsa consume metrics-summaries --from-beginning --follow --committed -k $'\t'
fi
