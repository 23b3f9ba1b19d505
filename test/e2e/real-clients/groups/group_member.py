# A consumer group member that uses librdkafka. README.md describes its output.
#   group_member.py BROKERS GROUP TOPIC consumer|classic
import json
import signal
import sys
import time

from confluent_kafka import Consumer, KafkaException, TopicPartition

brokers, group, topic, protocol = sys.argv[1:5]
is_running = True


def say(event, **members):
    print(json.dumps({"event": event, "at": int(time.time() * 1000), **members}), flush=True)


def stop(*_):
    global is_running
    is_running = False


def tell(event):
    return lambda _, partitions: say(event, partitions=[one.partition for one in partitions])


signal.signal(signal.SIGTERM, stop)
classic = {
    "session.timeout.ms": 10000,
    "heartbeat.interval.ms": 500,
    "partition.assignment.strategy": "cooperative-sticky",
}
consumer = Consumer({
    "bootstrap.servers": brokers,
    "group.id": group,
    "group.protocol": protocol,
    "auto.offset.reset": "earliest",
    "enable.auto.commit": False,
    "fetch.wait.max.ms": 100,
    "reconnect.backoff.ms": 20,
    "reconnect.backoff.max.ms": 200,
    **(classic if protocol == "classic" else {}),
})
consumer.subscribe(
    [topic],
    on_assign=tell("assigned"),
    on_revoke=tell("revoked"),
    on_lost=tell("lost"),
)
while is_running:
    messages = [one for one in consumer.consume(500, timeout=0.1) if one.error() is None]
    if not messages:
        continue
    say("records", records=[[int(m.value()), m.partition(), m.offset()] for m in messages])
    ends = {m.partition(): m.offset() + 1 for m in messages}
    try:
        wanted = [TopicPartition(topic, partition, offset) for partition, offset in ends.items()]
        done = consumer.commit(offsets=wanted, asynchronous=False)
        say("committed", offsets=[[p.partition, p.offset] for p in done if p.error is None])
    except KafkaException as error:
        say("refused", text=str(error))
consumer.close()
say("left")
