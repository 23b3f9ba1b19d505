#!/bin/sh
# Formats and inspects data directories, like Apache Kafka's script of the same name:
#   kafka-storage.sh random-uuid
#   kafka-storage.sh info -c server.properties
#   kafka-storage.sh format -t CLUSTER_ID -c server.properties [OPTIONS]
# This step is optional, because a broker formats an empty directory when it first starts.
set -eu
bin=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
exec node "$bin/samsa" storage "$@"
