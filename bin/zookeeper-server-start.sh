#!/bin/sh
# Older tutorials start ZooKeeper before the broker. Samsa needs no ZooKeeper, so this script only
# prints a message.
bin=$(dirname -- "$0")
echo 'ZooKeeper is not needed: the broker stores its own metadata.'
echo "Start the broker: $bin/kafka-server-start.sh config/server.properties"
