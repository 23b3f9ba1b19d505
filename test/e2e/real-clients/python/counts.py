# Reads the output of WordCountDemo from the beginning until SIGTERM, with read_committed isolation.
#   counts.py BROKER TOPIC PARTITIONS
# Each record's key is a word, and its value is the count as an 8-byte big-endian integer.
import json
import signal
import struct
import sys

from confluent_kafka import Consumer, TopicPartition

broker, topic, partitions = sys.argv[1], sys.argv[2], int(sys.argv[3])
is_running = True


def stop(*_):
    global is_running
    is_running = False


signal.signal(signal.SIGTERM, stop)
consumer = Consumer({
    "bootstrap.servers": broker,
    # librdkafka requires a group ID, although assignment is manual and nothing is committed.
    "group.id": "counts",
    "enable.auto.commit": False,
    "isolation.level": "read_committed",
    "auto.offset.reset": "error",
    "fetch.wait.max.ms": 100,
    "reconnect.backoff.ms": 20,
    "reconnect.backoff.max.ms": 100,
})
consumer.assign([TopicPartition(topic, partition, 0) for partition in range(partitions)])
while is_running:
    found = []
    for message in consumer.consume(1000, timeout=0.2):
        if message.error() is None:
            found.append([message.key().decode(), struct.unpack(">q", message.value())[0]])
        else:
            print(json.dumps({"event": "error", "text": str(message.error())}), flush=True)
    if found:
        print(json.dumps({"event": "counts", "records": found}), flush=True)
consumer.close()
