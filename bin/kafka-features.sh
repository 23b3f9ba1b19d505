#!/bin/sh
# Describes, upgrades and downgrades the cluster's feature levels.
# The options and the output follow Apache Kafka's script of the same name.
set -eu
bin=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
exec node "$bin/samsa" kafka features "$@"
