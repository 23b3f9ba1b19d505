# Produces or consumes one record with a newer librdkafka than kcat's.
#   records.py write TOPIC NAME=VALUE...   produces the record from standard input
#   records.py read TOPIC NAME=VALUE...    consumes the record and prints it
# The NAME=VALUE pairs are client properties.
import sys

from confluent_kafka import Consumer, KafkaException, Producer

WAIT = 30


def write(topic, properties):
    told = []
    producer = Producer(properties)
    producer.produce(topic, sys.stdin.read().strip(), on_delivery=lambda error, _: told.append(error))
    producer.flush(WAIT)
    if told != [None]:
        raise KafkaException(told[0] if told else "the record was not delivered")


def read(topic, properties):
    consumer = Consumer({**properties, "group.id": topic, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    record = consumer.poll(WAIT)
    if record is None or record.error():
        raise KafkaException(record and record.error())
    print(record.value().decode())


action, name, *pairs = sys.argv[1:]
{"write": write, "read": read}[action](name, dict(pair.split("=", 1) for pair in pairs))
