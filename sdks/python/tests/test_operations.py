"""Checks that the package calls every operation of the control port."""

import json
import re
import subprocess
from collections.abc import Iterator
from http.client import HTTPConnection
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest

from samsa_kafka import Kafka, _clusters, start_kafka
from samsa_kafka._connection import Connection
from support import PATIENCE, SAMSA, consuming


@pytest.fixture
def control_url() -> Iterator[str]:
    with subprocess.Popen(
        [SAMSA, "embed"], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as broker:
        assert broker.stdout is not None
        yield json.loads(broker.stdout.readline())["controlUrl"]


def use_everything(kafka: Kafka) -> None:
    kafka.declare_current_topics()
    kafka.create_topic("prices")
    kafka.produce("orders", "x")
    kafka.wait_for("orders", bool)
    kafka.records("orders")
    with consuming(kafka) as consume:
        consume("billing", "orders")
        kafka.wait_for_no_lag("billing", timeout=PATIENCE)
        kafka.wait_for_no_lag(timeout=PATIENCE)
    kafka.save_state()
    kafka.lag("billing")
    kafka.requests()
    kafka.findings()
    kafka.diagnostics()
    kafka.clock.advance("1s")
    kafka.faults.add("Produce", then="hang").remove()
    kafka.faults.clear()
    kafka.hazards.add("gaps").remove()
    kafka.hazards.list()
    kafka.hazards.clear()
    kafka.move_leader("orders", 0, to=1)
    kafka.stop_broker(1)
    kafka.restart_broker(1)
    # Only the pytest plugin sends these.
    cluster = kafka._lease.cluster
    cluster.enter(_clusters.Step(("session",)))
    cluster.call("POST", "/running-test", {"runner": "pytest"})
    cluster.call("POST", "/teardown")
    cluster.call("DELETE", "/running-test")


def test_the_package_calls_every_operation(
    control_url: str, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    connection = HTTPConnection(urlsplit(control_url).netloc)
    connection.request("GET", "/openapi.json")
    paths = json.load(connection.getresponse())["paths"]
    connection.close()
    operations = [f"{method.upper()} {path}" for path in paths for method in paths[path]]
    assert "POST /reset" in operations
    # The package discards a saved state by ending its scope.
    operations.remove("DELETE /saved-state")

    calls = set()
    request = Connection.send

    def record(self: Connection, method: str, target: str, *others: Any) -> None:
        calls.add(f"{method} {urlsplit(target).path}")
        request(self, method, target, *others)

    monkeypatch.setattr(Connection, "send", record)
    monkeypatch.setenv("SAMSA_CONTROL_URL", control_url)
    monkeypatch.setattr(_clusters, "_pool", None)
    monkeypatch.setattr(_clusters, "_unclosed", [])
    with start_kafka(trace=tmp_path) as traced:
        assert traced.save_trace().parent == tmp_path.resolve()
    with start_kafka(topics=["orders"]) as kafka, start_kafka():
        use_everything(kafka)
    _clusters.close_pools()

    def is_called(operation: str) -> bool:
        return any(re.fullmatch(re.sub(r"\{\w+\}", "[^/]+", operation), call) for call in calls)

    assert [operation for operation in operations if not is_called(operation)] == []
