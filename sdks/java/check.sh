#!/usr/bin/env bash
# Lints and tests both Java jars. Needs JDK 25 and Maven 3.10. Arguments are passed to Maven.
# The tests with Spring are in spring-tests/run.sh.
set -euo pipefail
cd "$(dirname "$0")"
export MAVEN_OPTS="${MAVEN_OPTS:--XX:TieredStopAtLevel=1}"
exec mvn --batch-mode --no-transfer-progress --file all.xml --activate-profiles check "$@" verify
