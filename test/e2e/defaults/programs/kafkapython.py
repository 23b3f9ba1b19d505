"""The applications with kafka-python."""
from host import serve
from kafka import KafkaConsumer, KafkaProducer


def consume(brokers, topic):
    for message in KafkaConsumer(topic, bootstrap_servers=brokers.split(","), group_id=topic):
        yield message.value


def send(brokers, topic):
    KafkaProducer(bootstrap_servers=brokers.split(",")).send(topic, b"sent").get()


serve({"consume": consume, "send": send})
