# An idempotent producer (librdkafka) of lines of text: words.py BROKER TOPIC PARTITIONS PERSECOND
# Sends line 0, 1, 2 ... until SIGTERM, then flushes and prints how many were acknowledged. A line's
# words depend only on its number, so the number of lines determines every word count.
import json
import signal
import sys
import time

from confluent_kafka import Producer

broker, topic, partitions, per_second = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
WORDS = "gregor samsa awoke one morning from uneasy dreams found".split()
is_running = True
delivered = 0
failures = []


def stop(*_):
    global is_running
    is_running = False


def on_delivery(error, _):
    global delivered
    if error is None:
        delivered += 1
    else:
        failures.append(str(error))


signal.signal(signal.SIGTERM, stop)
producer = Producer({
    "bootstrap.servers": broker,
    "enable.idempotence": True,
    "acks": "all",
    "message.timeout.ms": 0,
    "linger.ms": 2,
    "retry.backoff.ms": 20,
    "reconnect.backoff.ms": 20,
    "reconnect.backoff.max.ms": 100,
})
sent = 0
started = time.monotonic()
while is_running:
    due = int((time.monotonic() - started) * per_second)
    while sent < due and len(producer) < 5000:
        line = " ".join(WORDS[(sent * step + at) % len(WORDS)] for at, step in enumerate((7, 5, 3, 2)))
        producer.produce(topic, partition=sent % partitions, value=line, on_delivery=on_delivery)
        sent += 1
    producer.poll(0)
    time.sleep(0.002)
producer.flush(30)
print(json.dumps({"event": "done", "sent": sent, "delivered": delivered, "failures": failures[:3]}), flush=True)
