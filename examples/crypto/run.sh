#!/usr/bin/env bash
# Streams the prices of 45 simulated exchanges through Kafka to a price board, with predictions, wallets and a gateway.
#   run.sh            Run the live price board and the gateway until Ctrl-C
#   run.sh --verify   Send 10,000 transfers while killing the wallet service and the broker, then check the
#                     gateway, the predictions, the prices and the backup
here=$(cd "$(dirname "$0")" && pwd)
[ -f "$here/../lib/demo.sh" ] || { echo 'This copy is incomplete. Use: samsa example copy crypto' >&2; exit 1; }
. "$here/../lib/demo.sh"
find_project
run_project "$@"
