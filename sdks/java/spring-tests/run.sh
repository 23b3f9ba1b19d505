#!/usr/bin/env bash
# Installs the Java jars into the local Maven repository, and tests them with Spring Boot.
# Usage: ./run.sh [PART...] (default: all parts)
#   boot3, boot4      @SamsaKafka with Spring Boot 3 (JUnit 5) and Spring Boot 4 (JUnit 6)
#   embedded-boot2.4  @EmbeddedKafka with that Spring Boot; also -boot2.7, -boot3.0, -boot3 and -boot4
#   apache            The system property that switches @EmbeddedKafka back to Apache Kafka
#   gradle            @EmbeddedKafka with Gradle, if it is on the PATH
#   chaos             A chaos run that is started from the jar
set -euo pipefail
cd "$(dirname "$0")"
export MAVEN_OPTS="${MAVEN_OPTS:--XX:TieredStopAtLevel=1}"
[ $# -gt 0 ] || set -- boot3 boot4 embedded-boot{2.4,2.7,3.0,3,4} apache gradle chaos
version=$(node -p "require('../../../package.json').version")
maven=(mvn --quiet --batch-mode "-Dsamsa.version=$version")
embedded=("${maven[@]}" --file embedded/pom.xml --activate-profiles)

# On spring-kafka 3.0.0, only Samsa's override keeps the application off the first cluster of `samsa run`.
chaos() {
  local output code=0
  output=$(java -jar "../target/samsa-kafka-$version.jar" run --chaos-only redeliver --spare test -- \
    "${embedded[@]}" boot3.0 -Dtest=ChaosSample test 2>&1) || code=$?
  if [ "$code" != 1 ] || ! grep -q 'More than one record' <<<"$output" || ! grep -q 'CHANGED .*billsOnce' <<<"$output"; then
    echo "$output"
    echo "Expected the redeliver round to fail ChaosSample. The exit code was $code." >&2
    return 1
  fi
}

# The jars are only dependencies here. sdks/java/check.sh runs their tests.
"${maven[@]}" --file ../all.xml -Dmaven.test.skip install
for part in "$@"; do
  case "$part" in
    boot3 | boot4) "${maven[@]}" --activate-profiles "$part" test ;;
    embedded-boot2.[47]) "${embedded[@]}" "boot3.0,${part#embedded-}" test ;;
    embedded-boot3.0 | embedded-boot3 | embedded-boot4) "${embedded[@]}" "${part#embedded-}" test ;;
    apache) "${embedded[@]}" boot4 -Dsamsa.embedded-kafka=false -Dtest=SpringContextTest test ;;
    gradle)
      command -v gradle >/dev/null || { echo 'skipped  gradle (not on the PATH)' && continue; }
      gradle --quiet --no-daemon --project-dir embedded "-PsamsaVersion=$version" cleanTest test
      ;;
    chaos) chaos ;;
    *) echo "Unknown part $part. The comment in $0 lists the parts." >&2 && exit 2 ;;
  esac
  echo "ok  $part"
done
