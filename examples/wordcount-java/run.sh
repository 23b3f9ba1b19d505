#!/usr/bin/env bash
# Runs the unmodified WordCountDemo of Apache Kafka Streams against a Samsa broker.
#   run.sh            Count the words in the lines that you type, until Ctrl-D
#   run.sh --verify   Count the words in Samsa's LICENSE file and check the counts
here=$(cd "$(dirname "$0")" && pwd)
# Save standard input as descriptor 4, so that only the last command reads it.
exec 4<&0 </dev/null
[ -f "$here/../lib/demo.sh" ] || { echo 'This copy is incomplete. Use: samsa example copy wordcount-java' >&2; exit 1; }
. "$here/../lib/demo.sh"
. "$here/../lib/maven.sh"

stop_if_missing
has_java && maven_jars jars 'Kafka Streams 4.4.0' 100 "$here/pom.xml" || skip_example 'this example'

KAFKA_PORT=$(port KAFKA_PORT 9092)
export KAFKA=localhost:$KAFKA_PORT
start_broker --seed "$here/seed"
cat >"$work/streams.properties" <<CONF
bootstrap.servers=$KAFKA
state.dir=$work/state
commit.interval.ms=200
CONF
start java "${JAVA[@]}" -Xmx256m -cp "$jars/*" org.apache.kafka.streams.examples.wordcount.WordCountDemo "$work/streams.properties"
wait_for 'the Java program' 60 log_contains java 'to RUNNING'

if [ -n "$verify" ]; then
  samsa produce streams-plaintext-input <"$root/LICENSE"
  node "$here/verify.js" "$root/LICENSE"
  exit
fi
# Print the output with the console consumer, as the tutorial does.
"$root/bin/kafka-console-consumer.sh" --bootstrap-server "$KAFKA" --topic streams-wordcount-output --from-beginning \
  --formatter-property print.key=true --value-deserializer org.apache.kafka.common.serialization.LongDeserializer &
pids+=($!)
echo 'Type a line. The Java program counts its words.'
samsa produce streams-plaintext-input <&4
