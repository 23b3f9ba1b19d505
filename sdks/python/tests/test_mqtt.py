"""The MQTT port, with paho-mqtt."""

from urllib.parse import urlsplit

import pytest
from paho.mqtt import publish, subscribe

from samsa_kafka import Kafka, SamsaError, start_kafka


@pytest.mark.samsa(mqtt_routes=["meters/+ => readings key={1}"])
@pytest.mark.parametrize("meter", ["m1", "m2"])
def test_sees_only_its_own_messages(kafka: Kafka, meter: str) -> None:
    port = urlsplit(kafka.mqtt_url).port
    assert port is not None
    publish.single(f"meters/{meter}", "230", qos=1, retain=True, port=port)
    assert [record.key for record in kafka.records("readings")] == [meter]
    oldest = subscribe.simple("meters/+", port=port)  # type: ignore[no-untyped-call]
    assert oldest.topic == f"meters/{meter}"


def test_explains_a_missing_port_and_invalid_routes(kafka: Kafka) -> None:
    with pytest.raises(SamsaError, match="No MQTT port is open"):
        _ = kafka.mqtt_url
    with pytest.raises(TypeError, match="expected a list"):
        start_kafka(mqtt_routes="a => b")
    with pytest.raises(SamsaError, match="Invalid MQTT route 'a'"):
        start_kafka(mqtt_routes=["a"])
