# Authenticates with confluent-kafka, creates a topic, produces a record and consumes it in a group.
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer
from confluent_kafka.admin import AdminClient, NewTopic

from told import answer, told

# librdkafka reports these errors only to error_cb and keeps retrying. Treat them as fatal.
FINAL = (KafkaError._AUTHENTICATION, KafkaError._SSL)
WAIT = 20


def play(settings):
    failures = []

    def mention(error):
        if error.code() in FINAL:
            failures.append(error)

    def check():
        if failures:
            raise KafkaException(failures[0])

    common = {
        "bootstrap.servers": settings["bootstrap"],
        "security.protocol": "SASL_SSL",
        "sasl.mechanisms": settings["mechanism"],
        "ssl.ca.location": settings["ca"],
        "error_cb": mention,
        "log_level": 0,
    }
    if settings["mechanism"] == "OAUTHBEARER":
        common["enable.sasl.oauthbearer.unsecure.jwt"] = True
        common["sasl.oauthbearer.config"] = f"principal={settings['user']}"
    else:
        common["sasl.username"] = settings["user"]
        common["sasl.password"] = settings["password"]
    admin = AdminClient(common)
    until = time.monotonic() + WAIT
    created = admin.create_topics([NewTopic(settings["topic"], 1, 1)], operation_timeout=WAIT)
    while not created[settings["topic"]].done() and time.monotonic() < until:
        admin.poll(0.05)
        check()
    created[settings["topic"]].result(0)
    producer = Producer(common)
    told_of = []
    producer.produce(settings["topic"], b"in", on_delivery=lambda error, _: told_of.append(error))
    producer.flush(WAIT)
    if told_of[0] is not None:
        raise KafkaException(told_of[0])
    consumer = Consumer({**common, "group.id": settings["group"], "auto.offset.reset": "earliest"})
    consumer.subscribe([settings["topic"]])
    while time.monotonic() < until:
        message = consumer.poll(0.1)
        check()
        if message is None:
            continue
        if message.error() is not None:
            raise KafkaException(message.error())
        consumer.commit(message, asynchronous=False)
        consumer.close()
        return [message.value().decode()]
    raise TimeoutError("nothing was read")


answer(play, told())
