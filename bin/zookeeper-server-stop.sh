#!/bin/sh
# Older tutorials stop ZooKeeper after the broker. Samsa needs no ZooKeeper, so this script only
# prints a message.
echo 'ZooKeeper is not needed, so there is nothing to stop.'
