#!/usr/bin/env bash
# Streams smart meter readings through MQTT and Kafka, and computes the kWh for each 15-minute interval.
#   run.sh            Run the example, and print each reading as it passes through, until Ctrl-C
#   run.sh --verify   Check a day of readings through Mosquitto, including after killing the bridge and the stream processor
here=$(cd "$(dirname "$0")" && pwd)
[ -f "$here/../lib/demo.sh" ] || { echo 'This copy is incomplete. Use: samsa example copy smart-meter' >&2; exit 1; }
. "$here/../lib/demo.sh"
find_project
[ -n "$verify" ] || run_project --verbose

needs mosquitto mosquitto command -v mosquitto
needs mosquitto-clients mosquitto command -v mosquitto_pub
stop_if_missing

KAFKA_PORT=$(port KAFKA_PORT 9092) MQTT_PORT=$(port MQTT_PORT 1883)
export KAFKA=localhost:$KAFKA_PORT PRINTED=$work/consumer.log

start_mosquitto
start_broker --seed "$here/seed"
start_bridge() {
  start bridge node "$root/bin/samsa" mqtt --connect "mqtt://127.0.0.1:$MQTT_PORT" --bootstrap-server "$KAFKA" \
    --route 'sma => sma-kafka key=$.name'
}
start_bridge
start quarters node "$here/verify/quarters.js"
wait_for 'the bridge' 30 log_contains bridge 'Connected'
wait_for 'quarters.js' 60 log_contains quarters 'is running'
# The adapter's MQTT client. It publishes each input line as one message.
publish() { mosquitto_pub -h 127.0.0.1 -p "$MQTT_PORT" -i sma_AAEA40 -t sma -q 1 -l; }

midnight=1697587200
start consumer node "$here/verify/consumer.js"
node "$here/verify/day.js" "$midnight" 0 | publish
node "$here/verify/main.js" "$midnight" 0 | tee "$work/morning"
# Publish the afternoon's readings, and kill the bridge and the stream processor while they process them.
node "$here/verify/day.js" "$midnight" 1 | publish
kill_now bridge quarters
start_bridge
start quarters node "$here/verify/quarters.js"
node "$here/verify/main.js" "$midnight" 1 | tee "$work/afternoon"

# Run the whole example with the same Mosquitto. It starts its own broker and bridge.
kill_now broker bridge quarters consumer
start_project --mqtt "mqtt://127.0.0.1:$MQTT_PORT"
node "$here/verify/page.js" | tee "$work/page"
total 16 "$work/morning" "$work/afternoon" "$work/page"
