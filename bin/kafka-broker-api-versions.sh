#!/bin/sh
# Prints the API versions that each broker supports.
# The options and the output follow Apache Kafka's script of the same name.
set -eu
bin=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
exec node "$bin/samsa" kafka broker-api-versions "$@"
