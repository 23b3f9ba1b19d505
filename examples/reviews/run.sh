#!/usr/bin/env bash
# Streams course reviews from a REST service through Kafka into PostgreSQL, and shows them on a web page.
#   run.sh            Run the live page until Ctrl-C
#   run.sh --verify   Check every row, including after killing the statistics service and the broker
here=$(cd "$(dirname "$0")" && pwd)
[ -f "$here/../lib/demo.sh" ] || { echo 'This copy is incomplete. Use: samsa example copy reviews' >&2; exit 1; }
. "$here/../lib/demo.sh"
find_project
run_project "$@"
