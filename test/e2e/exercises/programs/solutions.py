"""Solutions to the exercises with confluent-kafka: python solutions.py EXERCISE VARIANT

The variant 'right' is the reference solution. cases.ts has the verdicts of the others.
"""

import json
import os
import sys
import threading
import time

from confluent_kafka import (
    OFFSET_BEGINNING,
    Consumer,
    KafkaError,
    KafkaException,
    Producer,
    TopicPartition,
)
from confluent_kafka.admin import AdminClient, NewTopic

exercise, variant = sys.argv[1:]
common = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
stopping = threading.Event()
send_errors = []

# These variants poll several records at a time.
BATCH_VARIANTS = ("batches", "first-only", "commit-batch-end", "leaves-batch")

# These variants of balances keep state in a second topic. Each has its order of writes.
WRITE_ORDERS = {
    "two-writes": ("balances", "state", "commit"),
    "state-first": ("state", "balances", "commit"),
    "state-after-commit": ("balances", "commit", "state"),
    "one-transaction": ("begin", "balances", "state", "end", "commit"),
}

CONSUMER_VARIANTS = {
    "auto-commit": {"enable.auto.commit": True},
    "stored-offsets": {"enable.auto.commit": True, "enable.auto.offset.store": False},
    "consumer-protocol": {"group.protocol": "consumer"},
    "cooperative": {"partition.assignment.strategy": "cooperative-sticky"},
    "latest": {"auto.offset.reset": "latest"},
    "uncommitted": {"isolation.level": "read_uncommitted"},
}


def new_consumer(topic, group="invoicing"):
    config = {"group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False}
    consumer = Consumer({**common, **config, **CONSUMER_VARIANTS.get(variant, {})})
    if variant in ("manual", "no-group"):
        consumer.assign([TopicPartition(topic, partition) for partition in range(4)])
    else:
        consumer.subscribe([topic])
    return consumer


def new_producer(config={}):
    def delivered(error, _):
        if error:
            send_errors.append(error)

    acks = 0 if variant == "no-acks" else -1
    return Producer({**common, **config, "acks": acks, "on_delivery": delivered})


def messages(consumer):
    while not stopping.is_set():
        polled = consumer.consume(100 if variant in BATCH_VARIANTS else 1, 0.2)
        batch = [message for message in polled if not message.error()]
        partitions = set()
        for message in batch:
            if variant == "leaves-batch" and stopping.is_set():
                break
            if variant != "first-only" or message.partition() not in partitions:
                yield message
            partitions.add(message.partition())
        if batch and variant in BATCH_VARIANTS and variant != "commit-batch-end":
            consumer.commit(asynchronous=False)


def batch_end(consumer, message):
    return consumer.position([TopicPartition(message.topic(), message.partition())])


def finish(producer, consumer, message):
    if variant == "ignores-flush":
        producer.flush(5)
    elif variant != "no-flush":
        producer.flush()
    if send_errors and variant == "skips-failed":
        send_errors.clear()
        return
    if send_errors and variant != "ignores-errors":
        sys.exit(str(send_errors[0]))
    if variant == "stored-offsets":
        consumer.store_offsets(message)
    elif variant == "commit-batch-end":
        consumer.commit(offsets=batch_end(consumer, message), asynchronous=False)
    elif variant not in ("auto-commit", "no-commit", "no-group", *BATCH_VARIANTS):
        consumer.commit(message, asynchronous=False)


def invoice(producer, message):
    order = json.loads(message.value())
    if variant == "accepts-booleans" and isinstance(order["quantity"], bool):
        order["quantity"] = int(order["quantity"])
    if [type(order[name]) for name in ("id", "quantity", "price")] != [str, int, int]:
        raise ValueError("Not an order")
    value = {"order": order["id"], "total": order["quantity"] * order["price"]}
    producer.produce("invoices", key=order["id"], value=json.dumps(value))


def ordered_events():
    producer = new_producer({"enable.idempotence": variant != "not-idempotent"})
    for line in sys.stdin:
        producer.produce("events", key=json.loads(line)["customer"], value=line.strip())
    if variant == "sleeps":
        time.sleep(5)
    elif variant == "ignores-flush":
        producer.flush(10)
    elif variant == "checks-flush":
        if producer.flush(10) > 0:
            sys.exit("Timed out")
    elif variant != "no-flush":
        producer.flush()
    if send_errors and variant != "ignores-errors":
        sys.exit(str(send_errors[0]))


def at_least_once():
    producer, consumer = new_producer(), new_consumer("orders")
    for message in messages(consumer):
        invoice(producer, message)
        finish(producer, consumer, message)
    consumer.close()


def dead_letters():
    producer, consumer = new_producer(), new_consumer("orders")
    for message in messages(consumer):
        try:
            invoice(producer, message)
            if variant == "ignores-invoice-flush":
                producer.flush(5)
                consumer.commit(message, asynchronous=False)
                continue
        except (ValueError, KeyError, TypeError) as error:
            if variant == "objects-only" and isinstance(error, TypeError):
                raise
            if variant == "retry":
                consumer.seek(TopicPartition("orders", message.partition(), message.offset()))
                continue
            if variant != "swallow":
                headers = {"error": repr(error)}
                producer.produce("orders-dlt", message.value(), message.key(), headers=headers)
        finish(producer, consumer, message)


def two_instances():
    threading.Thread(target=lambda: (sys.stdin.read(), stopping.set()), daemon=True).start()
    at_least_once()


def last_states(topic):
    reader = Consumer({**common, "group.id": "restore", "enable.partition.eof": True})
    reader.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in (0, 1)])
    states, finished = {}, set()
    while len(finished) < 2:
        message = reader.poll()
        if not message.error():
            state = json.loads(message.value())
            states[state["account"]] = state
        elif message.error().code() == KafkaError._PARTITION_EOF:
            finished.add(message.partition())
    reader.close()
    return states


def balances():
    """Stores the IDs of an account's payments in the record of its balance."""
    if variant in WRITE_ORDERS:
        return balances_with_state_topic()
    states = last_states("balances")
    if variant == "forgets-ids":
        states = {account: {**state, "seen": []} for account, state in states.items()}
    producer, consumer = new_producer(), new_consumer("payments", "accounting")
    for message in messages(consumer):
        payment = json.loads(message.value())
        account = payment["account"]
        state = states.setdefault(account, {"account": account, "balance": 0, "seen": []})
        identity = payment["amount" if variant == "by-amount" else "id"]
        if identity not in state["seen"]:
            state["seen"].append(identity)
            if variant == "last-100-ids":
                del state["seen"][:-100]
            state["balance"] += payment["amount"]
            producer.produce("balances", key=account, value=json.dumps(state))
        finish(producer, consumer, message)


def balances_with_state_topic():
    admin = AdminClient(common)
    if "state" not in admin.list_topics().topics:
        admin.create_topics([NewTopic("state", 2)])["state"].result()
    if variant == "one-transaction":
        producer = Producer({**common, "transactional.id": "accounting"})
        producer.init_transactions()
    else:
        producer = new_producer()
    states = last_states("state")
    totals = last_states("state" if variant == "state-after-commit" else "balances")
    consumer = new_consumer("payments", "accounting")
    for message in messages(consumer):
        payment = json.loads(message.value())
        account = payment["account"]
        seen = states.setdefault(account, {"seen": []})["seen"]
        if payment["id"] in seen:
            continue
        seen.append(payment["id"])
        total = totals.setdefault(account, {"account": account, "balance": 0})
        total["balance"] += payment["amount"]
        for write in WRITE_ORDERS[variant]:
            if write == "begin":
                producer.begin_transaction()
            elif write == "end":
                producer.commit_transaction()
            elif write == "commit":
                consumer.commit(message, asynchronous=False)
            else:
                value = {**total, "seen": seen} if write == "state" else total
                producer.produce(write, key=account, value=json.dumps(value))
                producer.flush()


def exactly_once():
    name = f"invoicing-{os.getpid()}" if variant == "new-id" else "invoicing"
    producer = Producer({**common, "transactional.id": name})
    producer.init_transactions()
    consumer = new_consumer("orders")

    def transform(message):
        producer.begin_transaction()
        invoice(producer, message)
        if variant == "commit-inside":
            consumer.commit(message, asynchronous=False)
        else:
            offset = TopicPartition("orders", message.partition(), message.offset() + 1)
            offsets = batch_end(consumer, message) if variant == "commit-batch-end" else [offset]
            producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata())
        producer.commit_transaction()

    for message in messages(consumer):
        try:
            transform(message)
        except KafkaException:
            if variant not in ("rewinds", "no-rewind"):
                raise
            producer.abort_transaction()
            if variant == "rewinds":
                consumer.seek(TopicPartition("orders", message.partition(), message.offset()))


globals()[exercise.replace("-", "_")]()
