#!/usr/bin/env bash
# Streams the prices of 45 simulated exchanges through Kafka to a price board, with predictions, wallets and a gateway.
#   run.sh            Run the live price board and the gateway until Ctrl-C
#   run.sh --verify   Send 10,000 transfers while killing the wallet service and the broker, then check the
#                     gateway, the predictions, the prices and the backup
here=$(cd "$(dirname "$0")" && pwd)
[ -f "$here/../lib/demo.sh" ] || { echo 'This copy is incomplete. Use: samsa example copy crypto' >&2; exit 1; }
. "$here/../lib/demo.sh"

needs influxdb influxdb@1 command -v influxd
stop_if_missing

KAFKA_PORT=$(port KAFKA_PORT 9092) EXCHANGES_PORT=$(port EXCHANGES_PORT 8082)
PAGE_PORT=$(port PAGE_PORT 8080) GATEWAY_PORT=$(port GATEWAY_PORT 8081)
export PAGE_PORT EXCHANGES_PORT GATEWAY_PORT BACKUPS=$work/backups
export KAFKA=localhost:$KAFKA_PORT EXCHANGES=http://localhost:$EXCHANGES_PORT GATEWAY=http://localhost:$GATEWAY_PORT

# --verify uses the broker's control port to make a request hang.
control=()
if [ -n "$verify" ]; then
  CONTROL_PORT=$(port CONTROL_PORT 9094) && export CONTROL_PORT
  control=(--control-port "$CONTROL_PORT")
fi

start_influxdb 7d crypto
start_broker --seed "$here/seed" ${control[@]+"${control[@]}"}
ADMIN_KEY=$(node "$here/users.js" admin admin)
export ADMIN_KEY
start_services exchanges wallets
start_others() {
  start_services collector best predict alarms gateway sink page
  wait_for 'the gateway' 20 log_contains gateway 'HTTP server is running'
  start backup node "$here/backup.js"
}

if [ -z "$verify" ]; then
  start_others
  echo 'BTC {"id":"welcome","from":"bank","to":"ann","amount":100}' | samsa produce transfers -k ' ' 2>"$work/deposit.log"
  cat <<TEXT
Open http://localhost:$PAGE_PORT. In a second terminal, send a payment from ann to the admin:

  ANN='X-Api-Key: $(node "$here/users.js" ann trader)'
  ADMIN='X-Api-Key: $ADMIN_KEY'
  curl -H "\$ANN" localhost:$GATEWAY_PORT/transfers \\
    -d '{"id":"rent","to":"admin","coin":"BTC","amount":30}'
  curl -H "\$ADMIN" localhost:$GATEWAY_PORT/wallet

Press Ctrl-C to stop.
TEXT
  watch_programs collector
fi

verify() { # FILE ARGUMENT...
  node "$here/verify/$1.js" "${@:2}" | tee -a "$work/results"
}
victims=('wallets' 'broker' 'wallets broker')
for part in 0 1 2; do
  # Start the other services before the last kill, to check that they survive a broker restart.
  [ "$part" != 2 ] || start_others
  echo "kill -9 in the middle of a transaction: ${victims[part]/ / and }"
  verify wallets send "$part" >/dev/null || { cat "$work/results"; exit 1; }
  kill_now ${victims[part]}
  if [[ ${victims[part]} == *broker* ]]; then start_broker --seed "$here/seed" ${control[@]+"${control[@]}"}; fi
  if [[ ${victims[part]} == *wallets* ]]; then start_services wallets; fi
  verify wallets audit "$part"
done
echo 'gateway:'
verify gateway
echo 'predictions:'
verify prediction
wait_for 'the first backup' 30 log_contains backup 'backed up'
echo 'prices:'
verify prices
total 82 "$work/results"
