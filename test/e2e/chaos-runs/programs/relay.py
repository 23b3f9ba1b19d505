"""A confluent-kafka relay and its test. ../relays.ts describes them. Usage: relay.py VARIANT"""
import json
import os
import sys

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

VARIANT = sys.argv[1]
IS_TRANSACTIONAL = VARIANT.startswith("transactional")
BASE = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
handled = 0


def send(producer, topic, value):
    errors = []
    producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error))
    producer.flush(30)
    return errors[0] is None


def member(group, topic):
    settings = {"auto.offset.reset": "earliest", "enable.auto.commit": False}
    consumer = Consumer({**BASE, **settings, "group.id": group, "heartbeat.interval.ms": 500})
    consumer.subscribe([topic])
    return consumer


def in_transaction(record, invoice):
    output.begin_transaction()
    try:
        send(output, "invoices", invoice)
        offsets = [TopicPartition("orders", 0, record.offset() + 1)]
        output.send_offsets_to_transaction(offsets, app.consumer_group_metadata())
        output.commit_transaction()
    except KafkaException:
        output.abort_transaction()
        # After a rejected batch, librdkafka needs a second abort to reset its sequence numbers.
        if VARIANT == "transactional" or record.offset() > 0:
            app.seek(TopicPartition("orders", 0, record.offset()))
            return False
    return True


def relay(record):
    """Returns whether the application is done with an order."""
    global handled
    try:
        order = json.loads(record.value())
    except ValueError:
        if VARIANT == "fragile":
            raise
        return False
    handled += 1
    invoice = f"invoice {handled if VARIANT == 'counting' else order['id']}"
    if IS_TRANSACTIONAL:
        return in_transaction(record, invoice)
    if not send(output, "invoices", invoice) and VARIANT != "swallowing":
        assert send(output, "orders.dlq" if VARIANT == "dead-letter" else "invoices", invoice)
    try:
        app.commit(record, asynchronous=False)
    except KafkaException:
        return False
    return True


app, test = member("billing", "orders"), Producer(BASE)
output = Producer({**BASE, "transactional.id": "billing"} if IS_TRANSACTIONAL else BASE)
if IS_TRANSACTIONAL:
    output.init_transactions()
for number in (1, 2):
    assert send(test, "orders", json.dumps({"id": number}))
    while not relay(app.poll(30)):
        pass
app.close()
assert send(test, "invoices", "end")
checker, seen = member("checker", "invoices"), []
while b"end" not in seen:
    seen.append(checker.poll(30).value())
    checker.commit(asynchronous=False)
checker.close()
assert seen == [b"invoice 1", b"invoice 2", b"end"], seen
