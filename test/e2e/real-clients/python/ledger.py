# Idempotent producers (librdkafka) that retry forever:
#   ledger.py BROKER TOPIC PARTITIONS PERSECOND CODEC,... [KEYS]
# Sends 0, 1, 2 ... until SIGTERM, then flushes. There is one producer per codec, and each partition
# is written by only one producer, so its records are ordered.
# Without KEYS, the value is the number. With KEYS, each record has one of that many keys (the first
# records have unique keys), and the key determines the partition. The value is then random text, or
# null for every tenth number, and the number is in a header.
# Prints every acknowledgement, so each printed record is one that the broker must not lose.
import collections
import json
import logging
import random
import re
import signal
import sys
import time

from confluent_kafka import KafkaException, Producer

from login import LOGIN

broker, topic, partitions, per_second = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
codecs = sys.argv[5].split(",")
keys = int(sys.argv[6]) if len(sys.argv) > 6 else 0
# The first records have unique keys, so every later compaction must keep them.
KEYS_WRITTEN_ONCE = 50
is_running = True
acknowledged = []
# Per partition, the number of implicitly acknowledged records that await their delivery reports.
implied = collections.Counter()


def say(event, **members):
    print(json.dumps({"event": event, **members}), flush=True)


def stop(*_):
    global is_running
    is_running = False


class Lines(logging.Handler):
    """Counts implicit acks. Only the log distinguishes them from responses without an offset."""

    def emit(self, record):
        line = record.getMessage()
        found = re.search(r"\[(\d+)\] (\d+) message\(s\) implicitly acked", line)
        if found:
            implied[int(found[1])] += int(found[2])
        # After an epoch bump, librdkafka resends batches that a former leader may have replicated.
        # No broker can deduplicate them under the new epoch, so this log line explains duplicates.
        if found or "bumped epoch" in line or record.levelno > logging.DEBUG:
            print(line, file=sys.stderr)


logger = logging.Logger("librdkafka")
logger.addHandler(Lines())


def delivered(number, error, message):
    if error is not None:
        say("failed", id=number, text=str(error))
        return
    partition, offset = message.partition(), message.offset()
    if offset is None and implied[partition] > 0:
        implied[partition] -= 1
        offset = "implied"
    acknowledged.append([number, partition, offset])


def report():
    global acknowledged
    if acknowledged:
        say("acknowledged", records=acknowledged)
        acknowledged = []


def producer_of(codec):
    return Producer({
        **LOGIN,
        "bootstrap.servers": broker,
        "enable.idempotence": True,
        "acks": "all",
        "compression.type": codec,
        "message.timeout.ms": 0,
        "linger.ms": 2,
        # Smaller than the segments of the compacted topic.
        "batch.size": 10000,
        "retry.backoff.ms": 20,
        "reconnect.backoff.ms": 20,
        "reconnect.backoff.max.ms": 100,
        "debug": "eos",
        "logger": logger,
        "error_cb": lambda error: say("fatal", text=str(error)) if error.fatal() else None,
    })


def send(number):
    key = number
    if keys > 0:
        key = keys + number if number < KEYS_WRITTEN_ONCE else number * 7919 % keys
    partition = key % partitions
    members = {"value": str(number)}
    if keys > 0:
        text = "%0*x" % (random.randint(20, 300), random.getrandbits(80))
        members = {
            "key": "key-%d" % key,
            "value": None if number % 10 == 3 else text,
            "headers": {"id": str(number)},
        }
    producer = producers[partition % len(producers)]
    try:
        producer.produce(
            topic,
            partition=partition,
            on_delivery=lambda error, message: delivered(number, error, message),
            **members,
        )
    except KafkaException:
        # Polling calls error_cb, which prints the cause.
        producer.poll(0)
        raise


signal.signal(signal.SIGTERM, stop)
producers = [producer_of(codec) for codec in codecs]
sent = 0
started = time.monotonic()
while is_running:
    due = int((time.monotonic() - started) * per_second)
    # Keep the queues short while the broker is down, because unsent records test nothing.
    while sent < due and sum(map(len, producers)) < 5000:
        send(sent)
        sent += 1
    for producer in producers:
        producer.poll(0)
    report()
    time.sleep(0.002)
left = sum(producer.flush(15) for producer in producers)
report()
say("done", sent=sent, left=left)
