#!/bin/sh
# Describes and alters the configuration of topics, brokers, groups, users and clients.
# The options and the output follow Apache Kafka's script of the same name.
set -eu
bin=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
exec node "$bin/samsa" kafka configs "$@"
