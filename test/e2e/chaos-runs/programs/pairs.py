"""Pairs of a wrong and a right confluent-kafka application, each with a test that both pass on a calm broker.

../cases.ts describes the cases. Usage: python pairs.py CASE wrong|right classic|consumer
"""

import os
import sys
import time
from contextlib import closing

from confluent_kafka import Consumer, Producer, TopicPartition

TOPIC = "orders"
TIMEOUT_SECONDS = 15
# Each payment is ID:AMOUNT. The digits of a total show how often each payment was counted.
PAYMENTS = ["1:1", "2:10", "3:100", "4:1000", "5:10000"]
TOTAL = 11_111

NAME, VARIANT, PROTOCOL = sys.argv[1:]
IS_RIGHT = VARIANT == "right"


def double_booking():
    seed(PAYMENTS)
    seen, total = set(), 0
    with closing(consumer_of("shop.app")) as consumer:
        for record in records_until(consumer, lambda: 5 in seen):
            payment, amount = payment_of(record)
            if IS_RIGHT and payment in seen:
                continue
            seen.add(payment)
            total += amount
    assert total == TOTAL, total


def duplicate_write():
    send(Producer({**settings("shop.app"), "enable.idempotence": IS_RIGHT}), PAYMENTS, 0)
    values = []
    with closing(consumer_of("shop.test")) as consumer:
        for record in records_until(consumer, lambda: len(values) >= len(PAYMENTS)):
            values.append(record.value().decode())
    assert values == PAYMENTS, values


def consecutive_offsets():
    seed(PAYMENTS)
    seen, last = set(), None
    with closing(consumer_of("shop.app")) as consumer:
        for record in records_until(consumer, lambda: 5 in seen):
            if not IS_RIGHT and last is not None and record.offset() > last + 1:
                raise RuntimeError("records were lost")
            last = record.offset()
            seen.add(payment_of(record)[0])
    assert len(seen) == len(PAYMENTS), seen


def end_offset():
    seed(PAYMENTS)
    partition = TopicPartition(TOPIC, 0)
    seen, last = set(), -1
    with closing(consumer_of("shop.app")) as consumer:
        _, end = consumer.get_watermark_offsets(partition, TIMEOUT_SECONDS)

        def is_loaded():
            return consumer.position([partition])[0].offset >= end if IS_RIGHT else last >= end - 1

        for record in records_until(consumer, is_loaded):
            seen.add(payment_of(record)[0])
            last = record.offset()
    assert len(seen) == len(PAYMENTS), seen


def stale_buffer():
    seed(PAYMENTS)
    buffer, written = [], []

    def on_revoke(_consumer, _partitions):
        if IS_RIGHT:
            buffer.clear()

    with closing(consumer_of("shop.app", auto_commit=False, on_revoke=on_revoke)) as consumer:
        for record in records_until(consumer, lambda: written):
            payment, amount = payment_of(record)
            buffer.append(amount)
            if payment == 5:
                written.append(sum(buffer))
                consumer.commit(record, asynchronous=False)
    assert written == [TOTAL], written


def partition_order():
    seed(["first"], 0)
    seed(["second"], 1)
    seen, is_shipped = set(), False
    both = {b"created", b"paid"}
    with closing(consumer_of("shop.app")) as consumer:
        for record in records_until(consumer, lambda: len(seen) == 2):
            seen.add(record.value())
        seed(["created"], 0)
        # Without skew, this pause lets the first record reach the consumer before the second.
        time.sleep(0.3)
        seed(["paid"], 1)
        for record in records_until(consumer, lambda: both <= seen):
            seen.add(record.value())
            if both <= seen and (IS_RIGHT or record.value() == b"paid"):
                is_shipped = True
    assert is_shipped


def payment_of(record):
    return tuple(map(int, record.value().split(b":")))


def settings(client_id):
    return {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "client.id": client_id}


def consumer_of(name, auto_commit=True, **callbacks):
    consumer = Consumer(
        {
            **settings(name),
            "group.id": name,
            "group.protocol": PROTOCOL,
            "auto.offset.reset": "earliest",
            "enable.auto.commit": auto_commit,
        }
    )
    consumer.subscribe([TOPIC], **callbacks)
    return consumer


def send(producer, values, partition):
    """Writes each value in its own batch."""
    # Without this, the first record can wait a second for the topic's metadata.
    producer.list_topics(TOPIC, TIMEOUT_SECONDS)
    for value in values:
        producer.produce(TOPIC, value, partition=partition)
        assert producer.flush(TIMEOUT_SECONDS) == 0, "a record was not delivered"


def seed(values, partition=0):
    send(Producer(settings("shop.test")), values, partition)


def records_until(consumer, is_done):
    end = time.monotonic() + TIMEOUT_SECONDS
    while not is_done():
        if time.monotonic() > end:
            raise TimeoutError("timed out")
        record = consumer.poll(0.1)
        if record is not None and not record.error():
            yield record


CASES = {
    "double-booking": double_booking,
    "duplicate-write": duplicate_write,
    "consecutive-offsets": consecutive_offsets,
    "end-offset": end_offset,
    "stale-buffer": stale_buffer,
    "partition-order": partition_order,
}
CASES[NAME]()
