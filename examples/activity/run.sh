#!/usr/bin/env bash
# A website that tracks its visitors' activity in Kafka and shows the counts.
#   run.sh            Run the site until Ctrl-C
#   run.sh --verify   Simulate 200 visits, then check the topics and the counts
here=$(cd "$(dirname "$0")" && pwd)
[ -f "$here/../lib/demo.sh" ] || { echo 'This copy is incomplete. Use: samsa example copy activity' >&2; exit 1; }
. "$here/../lib/demo.sh"
find_project
[ -n "$verify" ] || run_project

KAFKA_PORT=$(port KAFKA_PORT 9092)
export KAFKA=localhost:$KAFKA_PORT
start_project --no-visitors
node "$here/verify/main.js"
