"""Tests that use Testcontainers for Python and know nothing of Samsa."""

import pytest
from confluent_kafka import Consumer, Producer
from testcontainers.community.kafka import KafkaContainer
from testcontainers.core.container import DockerContainer


@pytest.mark.parametrize("kraft", [False, True])
def test_produces_and_consumes(kraft):
    with KafkaContainer().with_kraft() if kraft else KafkaContainer() as kafka:
        created = kafka.exec("kafka-topics --bootstrap-server localhost:9092 --create --topic orders --partitions 3")
        assert (created.exit_code, created.output) == (0, b"Created topic orders.\n")
        config = {"bootstrap.servers": kafka.get_bootstrap_server()}
        producer = Producer(config)
        producer.produce("orders", b"hello", partition=2)
        assert producer.flush(60) == 0
        consumer = Consumer({**config, "group.id": "reader", "auto.offset.reset": "earliest"})
        consumer.subscribe(["orders"])
        message = consumer.poll(60)
        consumer.close()
        assert (message.partition(), message.value()) == (2, b"hello")


def test_rejects_another_image():
    with pytest.raises(Exception, match="Samsa cannot run the image postgres:16"):
        DockerContainer("postgres:16").start()
