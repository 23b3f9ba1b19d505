#!/usr/bin/env bash
# Runs the multi-broker walkthrough of many Kafka tutorials. It starts three brokers from copies of server.properties,
# sends messages to a replicated topic, and kills the leader.
#   run.sh            Show each command and its output
#   run.sh --verify   Do the same on free ports, and check the messages, the leader and the in-sync replicas
here=$(cd "$(dirname "$0")" && pwd)
[ -f "$here/../lib/demo.sh" ] || { echo 'This copy is incomplete. Use: samsa example copy three-brokers' >&2; exit 1; }
. "$here/../lib/demo.sh"
stop_if_missing
bin=$root/bin
topic=my-replicated-topic

show() { # COMMAND...: prints the command as a user would type it, then runs it
  printf '\n$ bin/%s\n' "$*"
  "$bin/$1" "${@:2}"
}
produce() { # MESSAGE...
  printf '\n$ bin/kafka-console-producer.sh --broker-list %s --topic %s\n' "$brokers" $topic
  printf '> %s\n' "$@"
  printf '%s\n' "$@" | "$bin/kafka-console-producer.sh" --broker-list "$brokers" --topic $topic --request-required-acks all >/dev/null
}
describe() { show kafka-topics.sh --describe --bootstrap-server "$brokers" --topic $topic >"$work/described"; }
described() { sed -n "s/.*[[:space:]]$1: \([0-9,]*\).*/\1/p" "$work/described" | tr , '\n' | sort | paste -sd , -; } # Leader or Isr
start_server() { # FILE
  echo "\$ bin/kafka-server-start.sh config/$1.properties &"
  start "$1" "$bin/kafka-server-start.sh" "$work/$1.properties"
}

ports=()
for i in 0 1 2; do ports+=("$(port "KAFKA_PORT_$i" $((9092 + i)))" "$(port "CONTROLLER_PORT_$i" $((9192 + i)))"); done
voters=1@localhost:${ports[1]},2@localhost:${ports[3]},3@localhost:${ports[5]}
brokers=localhost:${ports[0]},localhost:${ports[2]},localhost:${ports[4]}

files=(server server-1 server-2)
for i in 0 1 2; do
  # Edit each copy as a user would. The node ID, ports and data directory differ, and the voters are the same.
  sed -E '/^#?(node\.id|listeners|controller\.[a-z.]+|log\.dirs)=/d' "$root/config/server.properties" >"$work/${files[i]}.properties"
  cat >>"$work/${files[i]}.properties" <<PROPERTIES
node.id=$((i + 1))
listeners=PLAINTEXT://localhost:${ports[2 * i]},CONTROLLER://localhost:${ports[2 * i + 1]}
controller.listener.names=CONTROLLER
controller.quorum.voters=$voters
log.dirs=$work/data-$i
PROPERTIES
done
for file in "${files[@]}"; do start_server "$file"; done
for file in "${files[@]}"; do wait_for "$file" 60 log_contains "$file" 'KafkaServer id=[0-9]*\] started'; done

show kafka-topics.sh --create --bootstrap-server "$brokers" --replication-factor 3 --partitions 1 --topic $topic
show kafka-topics.sh --list --bootstrap-server "$brokers" | tee "$work/listed"
expect_equal 'topics' 1 "$(grep -cx $topic "$work/listed")"
describe && cat "$work/described"
expect_equal 'in-sync replicas' 1,2,3 "$(described Isr)"
produce 'my test message 1' 'my test message 2'
show kafka-console-consumer.sh --bootstrap-server "$brokers" --from-beginning --max-messages 2 --topic $topic

leader=$(described Leader)
printf '\n$ kill -9 %s   # broker %s, the leader\n' "$(pid_of "${files[leader - 1]}")" "$leader"
kill_now "${files[leader - 1]}"
has_other_leader() { describe && [[ $(described Leader) == [123] && $(described Leader) != "$leader" ]]; }
wait_for 'another leader' 60 has_other_leader
cat "$work/described"
expect_equal 'in-sync replicas after killing the leader' "$(seq 3 | grep -v "$leader" | paste -sd , -)" "$(described Isr)"
produce 'my test message 3'

printf '\n'
start_server "${files[leader - 1]}"
is_back() { describe && [ "$(described Isr)" = 1,2,3 ]; }
wait_for "broker $leader to catch up" 60 is_back
cat "$work/described"
show kafka-console-consumer.sh --bootstrap-server "$brokers" --from-beginning --max-messages 3 --timeout-ms 30000 --topic $topic | tee "$work/read"
expect_equal 'messages' '1,2,3' "$(sed -n 's/^my test message //p' "$work/read" | paste -sd , -)"

echo
if [ -n "$verify" ] && [ -z "$is_copy" ]; then
  # Also run the TypeScript project, on the same ports.
  kill_now "${files[@]}"
  for i in 0 1 2; do export "KAFKA_PORT_$i=${ports[2 * i]}" "CONTROLLER_PORT_$i=${ports[2 * i + 1]}"; done
  find_project
  "${project[@]}" | tee "$work/audit"
  expect_equal 'the audit under load' '0 lost, 0 duplicated, 0 out of order.' "$(tail -n 1 "$work/audit")"
fi
summary=$(total 4 "$work/expected") || { echo "$summary"; exit 1; }
echo "Broker $leader was killed, another broker took over, and no message was lost."
[ -z "$verify" ] || echo "$summary"
