"""A test that uses Testcontainers for Python with Kafka and other containers in one network."""

import socket

from confluent_kafka import Producer
from testcontainers.community.kafka import KafkaContainer
from testcontainers.core.container import DockerContainer
from testcontainers.core.network import Network
from testcontainers.core.wait_strategies import LogMessageWaitStrategy


def test_kafka_beside_redis():
    ready = LogMessageWaitStrategy("Ready to accept connections")
    with (
        Network() as network,
        KafkaContainer().with_kraft().with_network(network).with_network_aliases("kafka") as kafka,
        DockerContainer("redis:7").with_exposed_ports(6379).waiting_for(ready) as redis,
    ):
        producer = Producer({"bootstrap.servers": kafka.get_bootstrap_server()})
        producer.produce("orders", b"hello")
        assert producer.flush(60) == 0
        command = "-b kafka:9092 -t orders -m 60 -C -e -q"
        with DockerContainer("edenhill/kcat:1.7.1", command=command).with_network(network) as kcat:
            assert kcat.get_wrapped_container().wait()["StatusCode"] == 0
            assert kcat.get_logs()[0].strip() == b"hello"
        assert redis.exec("redis-cli set order hello").output == b"OK\n"
        with socket.create_connection((redis.get_container_host_ip(), redis.get_exposed_port(6379))) as client:
            client.sendall(b"GET order\r\n")
            assert client.recv(100) == b"$5\r\nhello\r\n"
