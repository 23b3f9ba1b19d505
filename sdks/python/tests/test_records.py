"""Producing, reading and waiting for records."""

import asyncio
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from typing import Any

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition

from samsa_kafka import Kafka, NewRecord, Record, SamsaError, WaitTimeout
from samsa_kafka._control import ControlPort
from support import PATIENCE, PYTEST, Consume, Project

pytestmark = pytest.mark.samsa(topics={"orders": 1, "prices": 3})


def test_a_record_keeps_its_fields(kafka: Kafka) -> None:
    now = kafka.clock.now()
    kafka.produce("prices", {"é": 1.0}, key=7, headers={"a": "ü"}, partition=2, timestamp=now - 5)
    [record] = kafka.records("prices")
    assert (record.topic, record.partition, record.offset) == ("prices", 2, 0)
    assert (record.key, record.value, record.timestamp) == ("7", '{"é":1.0}', now - 5)
    assert record.value_bytes == b'{"\xc3\xa9":1.0}'
    assert record.headers == {"a": "ü"}
    assert record in {record}


def test_bytes_that_are_not_utf8_survive(kafka: Kafka, consume: Consume) -> None:
    kafka.produce("orders", b"\xff\x00", key=bytearray(b"\xfe"), headers={"b": b"\x80", "t": "x"})
    [record] = kafka.records("orders")
    assert (record.key_bytes, record.value_bytes) == (b"\xfe", b"\xff\x00")
    assert record.header_bytes == {"b": b"\x80", "t": b"x"}
    values = consume("binary", "orders")
    kafka.wait_for_no_lag("binary", timeout=PATIENCE)
    assert values == [b"\xff\x00"]


def test_tombstones_empty_values_and_large_integers_are_exact(kafka: Kafka) -> None:
    kafka.produce_many("orders", [NewRecord(None, key="k"), "", 2**70 + 1, "a\u2028b\n"])
    tombstone, empty, large, lines = kafka.records("orders")
    assert (tombstone.key, tombstone.value_bytes, tombstone.json()) == ("k", None, None)
    assert (empty.key, empty.value_bytes) == (None, b"")
    assert large.json() == 2**70 + 1
    assert lines.value == "a\u2028b\n"
    with pytest.raises(ValueError, match="orders-0 at offset 3 is not valid JSON"):
        lines.json()


def test_wait_for_selects_by_fields(kafka: Kafka) -> None:
    kafka.produce("orders", {"paid": False}, key="1")
    kafka.produce("orders", {"paid": True, "total": 3}, key="2", headers={"source": "web"})
    kafka.produce("orders", "text", key="2")
    assert kafka.wait_for("orders").offset == 0
    assert kafka.wait_for("orders", json={"paid": True}).offset == 1
    assert kafka.wait_for("orders", headers={"source": "web"}).offset == 1
    assert kafka.wait_for("orders", value="text").offset == 2
    assert kafka.wait_for("orders", key="2", count=2).offset == 2
    assert kafka.wait_for("orders", lambda record: record.key == "2", count=2).offset == 2


def test_wait_for_none_selects_a_tombstone_or_a_missing_key(kafka: Kafka) -> None:
    kafka.produce_many("orders", [NewRecord("x", key="7"), NewRecord(None, key="7"), "no key"])
    assert kafka.wait_for("orders", key="7", value=None).offset == 1
    assert kafka.wait_for("orders", key=None).offset == 2


def test_a_long_timeout_is_accepted_as_a_timedelta(kafka: Kafka) -> None:
    kafka.produce("orders", {"id": 2**53 - 1})
    assert kafka.wait_for("orders", json={"id": 2**53 - 1}, timeout=timedelta(days=99)).offset == 0


def test_a_predicate_sees_records_that_arrive_later(kafka: Kafka) -> None:
    def matches(record: Record) -> bool:
        if record.value == "first" and len(kafka.records("new")) == 1:
            kafka.produce("new", "second")
        return record.value == "second"

    with ThreadPoolExecutor() as threads:
        found = threads.submit(kafka.wait_for, "new", matches, timeout=PATIENCE)
        kafka.produce("new", "first")
        assert found.result().offset == 1


def test_a_predicate_does_not_read_the_topic_again_for_each_record(
    kafka: Kafka, monkeypatch: pytest.MonkeyPatch
) -> None:
    kafka.create_topic("split", 2)
    kafka.produce("split", "0", partition=1)
    reads = []
    send = ControlPort.send

    def counting_send(port: ControlPort, method: str, path: str, *rest: Any, **named: Any) -> Any:
        if method == "GET":
            reads.append(path)
        return send(port, method, path, *rest, **named)

    sent = ["0"]

    def matches(record: Record, so_far: list[Record]) -> bool:
        if record.value == sent[-1] and len(sent) < 20:
            sent.append(str(len(sent)))
            kafka.produce("split", sent[-1], partition=0)
        return len(so_far) == 20

    monkeypatch.setattr(ControlPort, "send", counting_send)
    # The records are sorted by partition, so the oldest one is the last.
    assert kafka.wait_for("split", matches, timeout=PATIENCE).value == "0"
    # The second read confirms the match.
    assert len(reads) == 2


def test_a_predicate_does_not_count_records_that_a_reset_has_removed(kafka: Kafka) -> None:
    kafka.produce("prices", "before", partition=1)
    resets: list[Record] = []

    def matches(record: Record) -> bool:
        if not resets:
            resets.append(record)
            kafka.reset(finished=True)
            kafka.produce("prices", "after", partition=0)
        return True

    with pytest.raises(WaitTimeout):
        kafka.wait_for("prices", matches, count=2, timeout=1)


def test_a_predicate_finds_an_existing_record_without_any_time(kafka: Kafka) -> None:
    kafka.produce("orders", "x")
    assert kafka.wait_for("orders", lambda record: record.value == "x", timeout=0).offset == 0


@pytest.mark.parametrize("criteria", [{"key": "8"}, {"matches": lambda record: False}])
def test_a_timeout_lists_the_records(kafka: Kafka, criteria: dict[str, Any]) -> None:
    kafka.produce("orders", "x", key="7")
    with pytest.raises(WaitTimeout, match=r"(?s)within 50 ms.*orders-0@0 key=7 value=x"):
        kafka.wait_for("orders", **criteria, timeout=timedelta(milliseconds=50))


def test_a_predicate_times_out_on_a_missing_topic_or_a_stopped_broker(kafka: Kafka) -> None:
    with pytest.raises(WaitTimeout, match="Topic missing does not exist"):
        kafka.wait_for("missing", bool, timeout=0.01)
    kafka.stop_broker(1)
    with pytest.raises(WaitTimeout, match="Broker 1 is stopped"):
        kafka.wait_for("orders", bool, timeout=0.01)


def test_an_error_in_a_predicate_reaches_the_test(kafka: Kafka) -> None:
    kafka.produce("orders", {})
    with pytest.raises(KeyError):
        kafka.wait_for("orders", lambda record: record.json()["paid"])
    assert len(kafka.records("orders")) == 1


def test_a_wait_without_criteria_returns_the_next_record(kafka: Kafka) -> None:
    for value in "abcdefg":
        kafka.produce("orders", value, partition=0)
    kafka.wait_for("orders", count=2)
    kafka.wait_for("orders", value="d")
    kafka.wait_for("orders", lambda record: record.value in ("e", "f"), count=2)
    assert [kafka.wait_for("orders").value for _ in range(2)] == ["c", "g"]
    with pytest.raises(WaitTimeout, match="Earlier waits have returned every record"):
        kafka.wait_for("orders", timeout=0)
    assert kafka.wait_for("orders", count=1).value == "a"


def test_group_waits_and_lag(kafka: Kafka, consume: Consume) -> None:
    group = "a/b ?%#ü"
    with pytest.raises(WaitTimeout):
        kafka.lag(group, timeout=0)
    values = consume(group, "orders")
    kafka.wait_for_group(group, members=1, timeout=PATIENCE)
    with pytest.raises(WaitTimeout, match="has 1 member instead of 2"):
        kafka.wait_for_group(group, members=2, timeout=0)
    kafka.faults.add("OffsetCommit", error="INVALID_COMMIT_OFFSET_SIZE")
    kafka.produce("orders", "a")
    assert kafka.lag(group) == 1
    with pytest.raises(WaitTimeout):
        kafka.wait_for_no_lag(group, timeout=0.01)
    kafka.faults.clear()
    kafka.produce("orders", "b")
    kafka.wait_for_no_lag(group, timeout=PATIENCE)
    assert (values, kafka.lag(group)) == ([b"a", b"b"], 0)


async def is_paid(record: Record) -> bool:
    return True


@pytest.mark.parametrize(
    ("call", "error", "message"),
    [
        (lambda k: k.produce("orders", {1}), TypeError, "Cannot send the record value as JSON"),
        (lambda k: k.produce("orders", 1, headers={"a": 1}), TypeError, "Invalid header a"),
        (lambda k: k.produce("orders", 1, partition=9), SamsaError, "partition"),
        (lambda k: k.produce_many("orders", "abc"), TypeError, "expected a list, got str"),
        (lambda k: k.records(".."), ValueError, "Invalid topic name"),
        (lambda k: k.records("missing"), SamsaError, "UNKNOWN_TOPIC_OR_PARTITION"),
        (lambda k: k.wait_for("orders", key=7), TypeError, "Invalid key: expected a string"),
        (lambda k: k.wait_for("orders", "7"), TypeError, "Invalid predicate"),
        (lambda k: k.wait_for("orders", is_paid), TypeError, "not async"),
        (lambda k: k.wait_for("orders", bool, key="7"), TypeError, "not both"),
        (lambda k: k.wait_for("orders", count=0), ValueError, "Invalid count"),
        (lambda k: k.wait_for("orders", timeout=-1), ValueError, "Invalid timeout"),
        (lambda k: k.wait_for("orders", timeout="4s"), TypeError, "expected seconds"),
        (lambda k: k.wait_for("orders", "7", timeout=5000), ValueError, "not milliseconds"),
        (lambda k: k.faults.add("Produce", delay=2000), ValueError, "not milliseconds"),
        (lambda k: k.wait_for("orders", json={"a": [-(2**53)]}), ValueError, "Use a predicate"),
        (lambda k: k.wait_for("orders", headers=["ab"]), TypeError, "expected a mapping"),
        (lambda k: k.produce("orders", 1, timestamp=1.5), TypeError, "Invalid timestamp"),
        (lambda k: k.produce("orders", NewRecord(1)), TypeError, "produce_many"),
        (lambda k: k.clock.advance("30"), ValueError, "expected seconds"),
        (lambda k: k.declare_topics({"a": {"b": 1}}), TypeError, "quotes around a name with dots"),
        (lambda k: k.faults.add("Produce"), TypeError, "exactly one of"),
        (lambda k: k.faults.add("Produse", then="hang"), SamsaError, "did you mean Produce"),
        (lambda k: k.clock.advance("soon"), ValueError, "Invalid duration"),
        (lambda k: k.declare_topics("orders"), TypeError, "Invalid topics"),
        (lambda k: k.schema_registry_url, SamsaError, "Set the option schema_registry"),
    ],
)
def test_bad_input_gets_a_clear_error(
    kafka: Kafka, call: Callable[[Any], object], error: type[Exception], message: str
) -> None:
    with pytest.raises(error, match=message):
        call(kafka)
    assert kafka.records("orders") == []


def test_headers_may_be_pairs_as_in_the_kafka_clients(kafka: Kafka) -> None:
    headers: list[tuple[str, str | bytes | None]] = [("a", b"1"), ("a", "2"), ("b", None)]
    kafka.produce("orders", "x", headers=headers)
    assert kafka.wait_for("orders", headers=[("a", b"2")]).headers == {"a": "2", "b": None}
    consumer = Consumer({**kafka.client_settings().librdkafka, "group.id": "reader"})
    consumer.assign([TopicPartition("orders", 0, 0)])
    message = consumer.poll(PATIENCE)
    consumer.close()
    assert message is not None
    assert message.headers() == [("a", b"1"), ("a", b"2"), ("b", None)]


def test_crc32_chooses_the_same_partitions_as_confluent_kafka(kafka: Kafka) -> None:
    producer = Producer(kafka.client_settings().librdkafka)
    for key in "abcdefgh":
        producer.produce("prices", key=key)
        kafka.produce("prices", None, key=key, partitioner="crc32")
    producer.flush()
    assert len({(record.key, record.partition) for record in kafka.records("prices")}) == 8


@pytest.mark.parametrize("matches", [None, bool])
def test_a_timeout_mentions_a_blocked_event_loop(kafka: Kafka, matches: Any) -> None:
    def message() -> str:
        with pytest.raises(WaitTimeout) as caught:
            kafka.wait_for("orders", matches, timeout=0)
        return str(caught.value)

    async def in_loop() -> tuple[str, str]:
        return message(), await asyncio.to_thread(message)

    blocked, threaded = asyncio.run(in_loop())
    assert "blocked the asyncio event loop" in blocked
    assert "event loop" not in threaded


def test_kept_records_last_as_long_as_their_fixture(project: Project) -> None:
    project.write(
        "test_a.py",
        """
        import pytest

        @pytest.fixture(scope="module")
        def application(kafka_module):
            kafka_module.produce("status", "up")
            kafka_module.declare_current_topics(keep_records=True)

        @pytest.mark.samsa(topics=["other"])
        def test_kept(application, kafka):
            assert [record.value for record in kafka.records("status")] == ["up"]
        """,
    )
    project.write(
        "test_b.py",
        """
        import pytest

        pytestmark = pytest.mark.samsa(topics=["status"])

        @pytest.fixture(scope="module")
        def application(kafka_module):
            assert kafka_module.records("status") == []
            kafka_module.produce("status", "up")

        def test_has_its_own(application, kafka):
            assert len(kafka.records("status")) == 1
        """,
    )
    project.write(
        "test_c.py",
        """
        import pytest
        from samsa_kafka import WaitTimeout

        def test_writes(kafka_module):
            kafka_module.produce("status", "from a test")

        @pytest.mark.parametrize("attempt", [1, 2])
        def test_finds_nothing(kafka, attempt):
            with pytest.raises(WaitTimeout):
                kafka.wait_for("status", timeout=0)
            kafka.produce("status", "from a test")
        """,
    )
    assert "5 passed" in project.run(*PYTEST)


def test_declare_topics_can_keep_the_saved_records(kafka: Kafka) -> None:
    kafka.produce("invoices", "kept")
    kafka.declare_current_topics(keep_records=True)
    for keep_records, values in ((True, ["kept"]), (False, [])):
        kafka.declare_topics({"invoices": 1}, keep_records=keep_records)
        kafka.reset()
        assert [record.value for record in kafka.records("invoices")] == values


def test_a_predicate_can_take_the_records_so_far(kafka: Kafka) -> None:
    kafka.produce_many("orders", ["a", "b", "c"])
    assert kafka.wait_for("orders", lambda _, so_far: len(so_far) == 2).value == "b"
    assert kafka.wait_for("orders", lambda record, wanted="c": record.value == wanted).value == "c"
    assert kafka.wait_for("orders", bool).value == "a"
