"""Records with Avro, Protobuf and JSON schemas."""

import json
from datetime import UTC, datetime
from decimal import Decimal
from urllib.request import Request, urlopen
from uuid import UUID

import pytest

from samsa_kafka import Kafka, SamsaError, WaitTimeout
from support import CHECKOUT

pytestmark = pytest.mark.samsa(seed=CHECKOUT / "test" / "testing" / "records" / "schemas")
ID = 2**63 - 1


@pytest.mark.parametrize("subject", ["avro", "protobuf", "json"])
def test_keeps_long_integers_and_bytes(kafka: Kafka, subject: str) -> None:
    for number in (ID - 1, ID):
        order = {"id": number, "code": b"\xff\0"}
        kafka.produce("orders", order, key=order, key_schema=subject, value_schema=subject)
    for record in (
        kafka.records("orders")[1],
        kafka.wait_for("orders", decoded={"id": ID}),
        kafka.wait_for("orders", decoded_key={"id": ID}),
        kafka.wait_for("orders", lambda each: each.decoded()["id"] == ID),
    ):
        assert record.decoded() == record.decoded_key() == {"id": ID, "code": "/wA="}
    with pytest.raises(WaitTimeout, match=f'value={{"id":{ID},'):
        kafka.wait_for("orders", decoded={"id": 1}, timeout=0.01)


def test_rejects_bytes_for_a_string_field(kafka: Kafka) -> None:
    refund = {"subject": "protobuf", "message": "Refund"}
    with pytest.raises(SamsaError, match="but is bytes"):
        kafka.produce("t", {"reason": b"late"}, value_schema=refund)


def test_supports_tombstones_messages_and_logical_types(kafka: Kafka) -> None:
    at, amount = datetime(2030, 1, 31, tzinfo=UTC), Decimal("1.00000000000000000001")
    kafka.produce("t", None, value_schema="avro")
    kafka.produce(
        "t", {"reason": "late"}, value_schema={"subject": "protobuf", "message": "Refund"}
    )
    kafka.produce("t", {"at": at, "sum": amount, "rate": float("nan")}, value_schema="payment")
    assert [record.decoded() for record in kafka.records("t")] == [
        None,
        {"reason": "late"},
        {"at": "2030-01-31T00:00:00.000Z", "sum": str(amount), "rate": "NaN"},
    ]


def test_explains_what_it_cannot_convert(kafka: Kafka) -> None:
    with pytest.raises(SamsaError, match="subject avro"):
        kafka.produce("t", {"id": 1}, value_schema="avro")
    with pytest.raises(SamsaError, match="The subject does not exist"):
        kafka.produce("t", {"id": 1}, value_schema="missing")
    with pytest.raises(TypeError, match="expected JSON values"):
        kafka.produce("t", object(), value_schema="avro")
    kafka.produce("t", b"\0\0\0\0\x63", key="7")
    with pytest.raises(ValueError, match="schema 99, which is not"):
        kafka.wait_for("t").decoded()
    with pytest.raises(ValueError, match="no schema ID"):
        kafka.records("t")[0].decoded_key()
    with pytest.raises(TypeError, match="bytes"):
        kafka.wait_for("t", decoded={"code": b"x"})


def test_points_to_decoded_when_bytes_are_compared(kafka: Kafka) -> None:
    order = {"id": 1, "code": b""}
    kafka.produce("t", order, key=order, key_schema="avro", value_schema="avro")
    with pytest.raises(ValueError, match=r"it has a schema ID\. Use decoded\(\)"):
        kafka.wait_for("t").json()
    with pytest.raises(WaitTimeout, match="Use decoded= instead of json="):
        kafka.wait_for("t", json={"id": 1}, timeout=0.01)
    with pytest.raises(WaitTimeout, match="Use decoded_key= instead of key="):
        kafka.wait_for("t", key="1", timeout=0.01)
    kafka.produce("plain", order, key="1", value_schema="avro")
    for topic in ("plain", "missing"):
        with pytest.raises(WaitTimeout) as timeout:
            kafka.wait_for(topic, key="2", timeout=0.01)
        assert "instead of" not in str(timeout.value)


def test_waits_for_the_values_that_it_produces(kafka: Kafka) -> None:
    at, amount = datetime(2030, 1, 31, tzinfo=UTC), Decimal("1.50")
    payment = {"at": at, "sum": amount, "rate": 1}
    kafka.produce("t", {"ids": [str(UUID(int=7))]})
    for other in ({"at": at.replace(day=1)}, {"sum": Decimal(2)}, {}):
        kafka.produce("t", {**payment, **other}, key=b"7", value_schema="payment")
    assert kafka.wait_for("t", json={"ids": [UUID(int=7)]}).offset == 0
    assert kafka.wait_for("t", key=b"7").offset == 1
    assert kafka.wait_for("t", decoded={"at": at.replace(tzinfo=None)}).offset == 2
    assert kafka.wait_for("t", key=b"7", decoded=payment).offset == 3
    with pytest.raises(WaitTimeout):
        kafka.wait_for("t", key="8", decoded=payment, timeout=0)


def test_uses_the_subject_of_the_topic_except_for_text(kafka: Kafka) -> None:
    schema = {"type": "record", "name": "User", "fields": [{"name": "id", "type": "long"}]}
    body = json.dumps({"schema": json.dumps(schema)}).encode()
    url = f"{kafka.schema_registry_url}/subjects/users-value/versions"
    urlopen(Request(url, body, {"Content-Type": "application/json"})).close()
    kafka.produce_many("users", [{"id": ID}, "poison"])
    encoded, text = kafka.records("users")
    assert (encoded.decoded(), text.value) == ({"id": ID}, "poison")


def test_encodes_a_string_key_and_waits_for_it(kafka: Kafka) -> None:
    body = json.dumps({"schema": '"string"'}).encode()
    url = f"{kafka.schema_registry_url}/subjects/users-key/versions"
    urlopen(Request(url, body, {"Content-Type": "application/json"})).close()
    kafka.produce("users", "a", key="ann")
    kafka.produce("users", "b", key=b"bob")
    encoded = kafka.wait_for("users", key="ann")
    assert (encoded.key, (encoded.key_bytes or b"")[5:]) == ("ann", b"\x06ann")
    assert kafka.wait_for("users", key="bob").key_bytes == b"bob"
