# An application with confluent-kafka. See ../applications.ts for its arguments and events.
import itertools
import json
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

servers, url, topic, schema, *roles = sys.argv[1:]
base = {"bootstrap.servers": servers, "log_level": 0, "reconnect.backoff.max.ms": 500}
where = SerializationContext(topic, MessageField.VALUE)
encode = AvroSerializer(SchemaRegistryClient({"url": url}), schema)
decode = AvroDeserializer(SchemaRegistryClient({"url": url}))
numbers = itertools.count()
printing = threading.Lock()


def say(event, role, **fields):
    with printing:
        line = {"event": event, "role": role, "at": time.time() * 1000, **fields}
        print(json.dumps(line), flush=True)


def produce(role):
    is_transactional = role == "transactional"
    own = {"transactional.id": "python"} if is_transactional else {"enable.idempotence": True}
    producer = Producer({**base, **own})
    if is_transactional:
        producer.init_transactions(30)
    for _ in range(5) if role == "short-lived" else itertools.count():
        key = f"python-{next(numbers)}"
        value = encode({"python": key}, where)
        errors = []
        if is_transactional:
            producer.begin_transaction()
        producer.produce(topic, value, key, on_delivery=lambda error, _: errors.append(error))
        producer.flush()
        if errors != [None]:
            raise KafkaException(*errors)
        if is_transactional:
            producer.commit_transaction(30)
        say("acknowledged", role, key=key)
        time.sleep(0.1)


def consume(role):
    group = {"group.id": f"python-{role}", "group.protocol": role, "auto.offset.reset": "earliest"}
    consumer = Consumer({**base, **group})
    try:
        consumer.subscribe([topic])
        while True:
            message = consumer.poll(1)
            if message is None:
                continue
            if message.error():
                raise KafkaException(message.error())
            say("read", role, key=message.key().decode(), value=decode(message.value(), where))
    finally:
        consumer.close()


def supervise(role):
    while True:
        try:
            (consume if role in ("classic", "consumer") else produce)(role)
        except Exception as error:
            say("failed", role, error=str(error))
            time.sleep(0.5)


for each in roles:
    threading.Thread(target=supervise, args=(each,)).start()
