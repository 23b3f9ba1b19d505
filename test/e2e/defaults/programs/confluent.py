"""The applications with confluent-kafka. The argument is the group protocol."""
import sys
from functools import partial

from confluent_kafka import Consumer, KafkaException, Producer
from host import serve


def consume(brokers, topic, settings=None):
    common = {"bootstrap.servers": brokers, "group.id": topic, "group.protocol": sys.argv[1]}
    consumer = Consumer(common | (settings or {}))
    consumer.subscribe([topic])
    while True:
        message = consumer.poll(1)
        if message is None:
            continue
        if not message.error():
            yield message.value()
        elif message.error().fatal():
            raise KafkaException(message.error())


def deliver(producer, topic):
    errors = []
    producer.produce(topic, b"sent", on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    if errors[0]:
        raise KafkaException(errors[0])


def send(brokers, topic):
    deliver(Producer({"bootstrap.servers": brokers}), topic)


def transact(brokers, topic, commits):
    producer = Producer({"bootstrap.servers": brokers, "transactional.id": topic})
    producer.init_transactions()
    producer.begin_transaction()
    deliver(producer, topic)
    if commits:
        producer.commit_transaction()


BATCHES = {"fetch.min.bytes": 100_000, "fetch.wait.max.ms": 5000}
serve({
    "consume": consume,
    "consume-batches": partial(consume, settings=BATCHES),
    "send": send,
    "begin": partial(transact, commits=False),
    "commit": partial(transact, commits=True),
})
