#!/bin/sh
# Subscriptions to the metrics of clients, with the options and the text of Apache Kafka's script.
set -eu
bin=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
exec node "$bin/samsa" kafka client-metrics "$@"
