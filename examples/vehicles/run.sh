#!/usr/bin/env bash
# Fifty cars send OBD data over MQTT. Services built on Kafka alert the drivers and control who can see which data.
#   run.sh            Run the web page until Ctrl-C
#   run.sh --verify   Check the services' results against the simulation, and test access control
# Set NO_OPENSEARCH=1 to skip log search, which needs Java and a download.
here=$(cd "$(dirname "$0")" && pwd)
[ -f "$here/../lib/demo.sh" ] || { echo 'This copy is incomplete. Use: samsa example copy vehicles' >&2; exit 1; }
. "$here/../lib/demo.sh"
find_project
run_project "$@"
