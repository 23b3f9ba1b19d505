#!/usr/bin/env bash
# Readings of a smart meter on their way through Mosquitto and Kafka, and the kWh of each quarter of an hour:
#   run.sh            prints each reading as it passes, until Ctrl-C
#   run.sh --verify   compares every line for a day of three meters, also after bridge and sums were killed
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib/demo.sh"

needs mosquitto mosquitto command -v mosquitto
needs mosquitto-clients mosquitto command -v mosquitto_pub
stop_if_missing

KAFKA_PORT=$(port KAFKA_PORT 9092) MQTT_PORT=$(port MQTT_PORT 1883)
export KAFKA=localhost:$KAFKA_PORT PRINTED=$work/consumer.log

start_mosquitto
start_broker
create_topics sma-kafka sma-quarters mqtt-dead-letters --partitions 3
start_bridge() {
  start bridge node "$root/bin/samsa" mqtt --connect "mqtt://127.0.0.1:$MQTT_PORT" --bootstrap-server "$KAFKA" \
    --route 'sma => sma-kafka key=$.name'
}
start_bridge
start quarters node "$here/quarters.js"
wait_for 'the bridge' 30 says bridge 'Connected'
wait_for 'quarters.js' 60 says quarters 'runs'
# The MQTT client of the adapter: each line is a message.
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
# The afternoon, and everything between Mosquitto and the consumer is killed in the middle of it.
node "$here/meter.js" "$midnight" 1 | publish
kill_now bridge quarters
start_bridge
start quarters node "$here/quarters.js"
node "$here/verify.js" "$midnight" 1 | tee "$work/afternoon"
total 14 "$work/morning" "$work/afternoon"
