#!/usr/bin/env bash
# A website that tracks its visitors' activity in Kafka and shows the counts.
#   run.sh            Run the site until Ctrl-C
#   run.sh --verify   Simulate 200 visits, then check the topics and the counts
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib/demo.sh"
stop_if_missing

KAFKA_PORT=$(port KAFKA_PORT 9092) PAGE_PORT=$(port PAGE_PORT 8080)
export PAGE_PORT KAFKA=localhost:$KAFKA_PORT

start_broker --seed "$here/seed"
start_services counts site
wait_for 'the site' 20 log_contains site 'HTTP server is running'

if [ -z "$verify" ]; then
  echo "Open http://localhost:$PAGE_PORT. Press Ctrl-C to stop."
  wait "$(pid_of site)"
fi
node "$here/verify.js"
