"""Topics, the clock, faults, clusters, security and the schema registry."""

import asyncio
import json
from datetime import timedelta
from http.client import HTTPConnection
from urllib.parse import urlsplit

import pytest
from aiokafka import AIOKafkaProducer
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient
from kafka import KafkaProducer

import samsa_kafka
from samsa_kafka import Kafka, SamsaError, start_kafka
from support import PATIENCE, Project


def send(kafka: Kafka, topic: str) -> None:
    producer = Producer({**kafka.client_settings().librdkafka, "client.id": "shop"})
    producer.produce(topic, b"x")
    assert producer.flush(PATIENCE) == 0


def partition_counts(kafka: Kafka) -> dict[str, int]:
    admin = AdminClient(kafka.client_settings().librdkafka)
    topics = admin.list_topics(timeout=PATIENCE).topics
    return {name: len(topic.partitions) for name, topic in topics.items() if name[0] != "_"}


def test_every_public_name_can_be_imported() -> None:
    assert all(getattr(samsa_kafka, name) for name in samsa_kafka.__all__)
    assert not hasattr(samsa_kafka, "Kafak")


@pytest.mark.samsa(topics={"orders": {"partitions": 2}})
def test_reset_keeps_only_declared_topics(kafka: Kafka) -> None:
    kafka.declare_topics({"replaced": 1})
    kafka.declare_topics({"declared": 3})
    with pytest.raises(SamsaError):
        kafka.declare_topics({"not a name": 1})
    kafka.create_topic("created", 4)
    kafka.produce("orders", "x")
    kafka.reset()
    assert partition_counts(kafka) == {"orders": 2, "declared": 3}
    assert kafka.records("orders") == []


def test_advancing_the_clock_applies_retention(kafka: Kafka) -> None:
    kafka.create_topic("short", config={"retention.ms": 7_200_000, "preallocate": False})
    kafka.produce("short", "x")
    before = kafka.clock.now()
    kafka.clock.advance(3600)
    assert 3_600_000 <= kafka.clock.now() - before < 7_200_000
    assert len(kafka.records("short")) == 1
    kafka.clock.advance(timedelta(days=1))
    assert kafka.records("short") == []


@pytest.mark.samsa(topics=["orders"])
def test_a_fault_fails_a_request_and_counts(kafka: Kafka) -> None:
    fault = kafka.faults.add("Produce", client_id="shop", times=1, error="NOT_ENOUGH_REPLICAS")
    other = kafka.faults.add("JoinGroup", delay=0.5)
    assert other.rule == {"api": "JoinGroup", "then": {"delay": 500}}
    send(kafka, "orders")
    fault.remove()
    fault.remove()
    assert (fault.fired, other.fired) == (1, 0)
    assert [each.id for each in kafka.faults.list()] == [other.id]
    failed, retried = kafka.requests("Produce")
    assert (failed.error, retried.error) == ("NOT_ENOUGH_REPLICAS", None)
    assert (retried.client_id, retried.topics, retried.body["acks"]) == ("shop", ["orders"], -1)
    assert [(each.records, each.producer_id) for each in retried.batches] == [(1, -1)]
    assert "orders-0@0" in kafka.diagnostics("orders")


@pytest.mark.samsa(topics={"orders": 5})
def test_findings_report_two_partitioners(kafka: Kafka) -> None:
    assert kafka.findings() == []
    for partitioner in ("murmur2", "consistent"):
        settings = {"client.id": partitioner, "partitioner": partitioner}
        producer = Producer({**kafka.client_settings().librdkafka, **settings})
        for key in range(20):
            producer.produce("orders", b"x", key=str(key))
        producer.flush(PATIENCE)
    [finding] = kafka.findings()
    assert (finding.kind, finding.topic, finding.group) == ("two-partitioners", "orders", None)
    assert finding.client_id == "consistent"
    assert "murmur2" in finding.fix


@pytest.mark.samsa(brokers=3, topics=["orders"])
def test_a_cluster_keeps_records_when_its_leader_stops(kafka: Kafka) -> None:
    assert len(kafka.bootstrap_servers.split(",")) == 3
    kafka.move_leader("orders", 0, to=2)
    admin = AdminClient(kafka.client_settings().librdkafka)
    assert admin.list_topics(timeout=PATIENCE).topics["orders"].partitions[0].leader == 2
    del admin
    kafka.produce("orders", "x")
    kafka.stop_broker(2)
    assert kafka.wait_for("orders", timeout=PATIENCE).value == "x"
    kafka.restart_broker(2)


@pytest.mark.samsa(tls=True, users={"alice": "secret", "bob": "other"}, topics=["orders"])
@pytest.mark.filterwarnings("ignore::DeprecationWarning")
def test_three_clients_connect_with_tls_and_sasl(kafka: Kafka) -> None:
    assert kafka.client_settings().librdkafka["sasl.username"] == "alice"
    send(kafka, "orders")
    bob = kafka.client_settings("bob", mechanism="SCRAM-SHA-512")
    assert bob.java["sasl.mechanism"] == "SCRAM-SHA-512"
    producer = KafkaProducer(**bob.kafka_python)
    producer.send("orders", b"kafka-python").get(PATIENCE)
    producer.close()

    async def send_async() -> None:
        async with AIOKafkaProducer(**bob.aiokafka) as producer:
            await producer.send_and_wait("orders", b"aiokafka")

    asyncio.run(send_async())
    assert [each.value for each in kafka.records("orders")] == ["x", "kafka-python", "aiokafka"]


def test_a_seed_and_a_registry_start_and_stop_with_the_block(project: Project) -> None:
    project.write("seed.yaml", "topics: {orders: {records: orders.jsonl}}")
    project.write("orders.jsonl", '{"value": "seeded"}')
    with start_kafka(seed=project.directory, schema_registry=True) as kafka:
        kafka.produce("orders", "x")
        kafka.reset()
        assert [record.value for record in kafka.records("orders")] == ["seeded"]
        registry = HTTPConnection(urlsplit(kafka.schema_registry_url).netloc)
        registry.request("GET", "/subjects")
        assert json.load(registry.getresponse()) == []
        registry.close()
    with pytest.raises(ConnectionRefusedError):
        registry.connect()
    with pytest.raises(SamsaError, match="has been stopped"):
        kafka.records("orders")
    kafka.stop()


def test_fixtures_that_are_open_together_are_separate(kafka: Kafka) -> None:
    with start_kafka(topics=["orders"]) as one, start_kafka(topics=["orders"]) as other:
        one.produce("orders", "x")
        assert other.records("orders") == []
        assert len({each.bootstrap_servers for each in (kafka, one, other)}) == 3


def test_a_failed_start_raises_the_error_of_the_broker() -> None:
    with pytest.raises(SamsaError, match=r"Invalid value 'x' for num\.partitions"):
        start_kafka(config={"num.partitions": "x"})
