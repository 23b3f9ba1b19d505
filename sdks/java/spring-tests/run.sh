#!/usr/bin/env bash
# Installs the Java package into the local Maven repository, and tests it with Spring Boot 3 (JUnit 5) and Spring Boot 4
# (JUnit 6). Usage: ./run.sh [boot3] [boot4] (default: both)
set -euo pipefail
cd "$(dirname "$0")"
export MAVEN_OPTS="${MAVEN_OPTS:--XX:TieredStopAtLevel=1}"
[ $# -gt 0 ] || set -- boot3 boot4
version=$(node -p "require('../../../package.json').version")
# The package is only a dependency here. sdks/java/check.sh runs its tests.
mvn --quiet --batch-mode --file ../pom.xml -Dmaven.test.skip install
for profile in "$@"; do
  mvn --quiet --batch-mode --activate-profiles "$profile" "-Dsamsa.version=$version" test
  echo "ok  $profile"
done
