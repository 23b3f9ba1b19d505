#!/usr/bin/env bash
# Streams smart meter readings through Mosquitto and Kafka, and computes the kWh for each 15-minute interval.
#   run.sh            Print each reading as it passes through, until Ctrl-C
#   run.sh --verify   Check a day of readings from three meters, including after killing the bridge and quarters.js
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib/demo.sh"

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
start quarters node "$here/quarters.js"
wait_for 'the bridge' 30 log_contains bridge 'Connected'
wait_for 'quarters.js' 60 log_contains quarters 'is running'
# The adapter's MQTT client. It publishes each input line as one message.
publish() { mosquitto_pub -h 127.0.0.1 -p "$MQTT_PORT" -i sma_AAEA40 -t sma -q 1 -l; }

if [ -z "$verify" ]; then
  mosquitto_sub -h 127.0.0.1 -p "$MQTT_PORT" -t sma -F 'MQTT: %p' &
  pids+=($!)
  node "$here/meter.js" > >(publish) &
  pids+=($!)
  node "$here/consumer.js"
  exit
fi

midnight=1697587200
start consumer node "$here/consumer.js"
node "$here/meter.js" "$midnight" 0 | publish
node "$here/verify.js" "$midnight" 0 | tee "$work/morning"
# Publish the afternoon's readings, and kill the bridge and the stream processor while they process them.
node "$here/meter.js" "$midnight" 1 | publish
kill_now bridge quarters
start_bridge
start quarters node "$here/quarters.js"
node "$here/verify.js" "$midnight" 1 | tee "$work/afternoon"
total 14 "$work/morning" "$work/afternoon"
