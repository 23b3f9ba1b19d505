#!/usr/bin/env bash
# Apache Flume copies the messages of a replicated topic into HDFS ("Flafka").
#   run.sh            Send twenty messages and then the lines that you type, and print the files until Ctrl-C
#   run.sh --verify   Check the files, including after killing the partition leader and Flume
here=$(cd "$(dirname "$0")" && pwd)
# Save standard input as descriptor 4, so that only the last producer reads it.
exec 4<&0 </dev/null
[ -f "$here/../lib/demo.sh" ] || { echo 'This copy is incomplete. Use: samsa example copy flume' >&2; exit 1; }
. "$here/../lib/demo.sh"
. "$here/../lib/maven.sh"
stop_if_missing

{ has_java &&
  maven_jars agent 'Flume 1.11.0 (1 of 2)' 110 "$here/agent/pom.xml" &&
  maven_jars hdfs 'HDFS 3.5.0 (2 of 2)' 75 "$here/hdfs/pom.xml"; } || skip_example 'this example'

topic=my-replicated-topic-SibinTest
HDFS_PORT=$(port HDFS_PORT 9000) HDFS_PAGE_PORT=$(port HDFS_PAGE_PORT 9870)
export HDFS_PORT HDFS_PAGE_PORT HDFS_DIR=$work/hdfs CHANNEL_DIR=$work/channel
progress() { [ -n "$verify" ] || echo "$1"; }

kill_on_exit
progress 'Starting three brokers ...'
clients=() controllers=()
for id in 0 1 2; do
  clients+=("localhost:$(port "KAFKA_PORT_$id" $((9092 + id)))")
  controllers+=("localhost:$(port "CONTROLLER_PORT_$id" $((9192 + id)))")
done
export KAFKA=${clients[0]},${clients[1]},${clients[2]}
for id in 0 1 2; do
  start "broker-$id" node "$root/bin/samsa" start --data-dir "$work/data-$id" --no-console --set "node.id=$id" \
    --set "listeners=PLAINTEXT://${clients[id]},CONTROLLER://${controllers[id]}" --set controller.listener.names=CONTROLLER \
    --set "controller.quorum.voters=0@${controllers[0]},1@${controllers[1]},2@${controllers[2]}"
done
for id in 0 1 2; do wait_for "broker $id" 60 log_contains "broker-$id" 'KafkaServer id=[0-9]*\] started'; done
topics() { "$root/bin/kafka-topics.sh" --bootstrap-server "$KAFKA" --topic $topic "$@"; }
producer=("$root/bin/kafka-console-producer.sh" --bootstrap-server "$KAFKA" --topic $topic)
send() { seq "$1" "$2" | sed 's/^/message /' | "${producer[@]}" >/dev/null; } # FIRST LAST
topics --create --replication-factor 3 --partitions 1 >"$work/topics.log"

# Hadoop looks for core-site.xml and hdfs-site.xml on the class path.
java=("${JAVA[@]}" -Xmx192m -Djava.io.tmpdir="$work")
hadoop=("${java[@]}" -cp "$here/hdfs:$hdfs/*")
start_flume() {
  start flume "${java[@]}" -cp "$here/hdfs:$agent/*" org.apache.flume.node.Application \
    --conf-file "$here/kafkaflume.conf" --name a1
  wait_for 'Flume' 90 log_contains flume 'Kafka source r1 started'
}

progress 'Starting HDFS ...'
start format "${hadoop[@]}" org.apache.hadoop.hdfs.server.namenode.NameNode -format
wait "$(pid_of format)" || { tail -n 20 "$work/format.log" >&2; exit 1; }
start namenode "${hadoop[@]}" org.apache.hadoop.hdfs.server.namenode.NameNode
start datanode "${hadoop[@]}" org.apache.hadoop.hdfs.server.datanode.DataNode
wait_for 'the NameNode' 90 log_contains namenode 'NameNode RPC up'
wait_for 'the DataNode' 90 log_contains datanode 'Successfully sent block report'

progress 'Starting Flume ...'
start_flume
send 1 20

if [ -z "$verify" ]; then
  echo "Sent twenty messages. Type more, one per line. Press Ctrl-C to stop."
  echo "Open http://127.0.0.1:$HDFS_PAGE_PORT/explorer.html#/KafkaFlumeDate"
  "${producer[@]}" <&4 >/dev/null &
  pids+=($!)
  node "$here/watch.js" &
  pids+=($!)
  wait $!
  exit
fi

node "$here/verify.js" files | tee "$work/files"

leader=$(topics --describe | sed -n 's/.*Leader: \([0-9]*\).*/\1/p')
kill_now "broker-$leader"
has_other_leader() { topics --describe | grep "Leader: [^${leader}n]"; }
wait_for 'another leader' 60 has_other_leader
send 21 30
node "$here/verify.js" leader | tee "$work/leader"

# While the NameNode is stopped, the sink hangs, and the messages that Flume has committed are only in its channel.
kill -STOP "$(pid_of namenode)"
send 31 35
node "$here/verify.js" channel | tee "$work/channel.txt"
kill_now flume
kill -CONT "$(pid_of namenode)"
send 36 40
start_flume
node "$here/verify.js" restart | tee "$work/restart"
total 9 "$work/files" "$work/leader" "$work/channel.txt" "$work/restart"
