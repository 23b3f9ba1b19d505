"""The mistakes with which a test would pass without testing anything, or delete data."""

import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from urllib.request import Request, urlopen

import pytest

from samsa_kafka import Kafka, SamsaError, WaitTimeout
from support import PYTEST, SAMSA, Project


def test_stop_names_the_method_for_an_outage(kafka: Kafka) -> None:
    with pytest.raises(SamsaError, match="stop_broker"):
        kafka.stop()
    kafka.produce("orders", "still usable")


@pytest.fixture
def waiting_teardown(kafka: Kafka) -> Iterator[None]:
    yield
    kafka.wait_for_no_lag()


@pytest.mark.usefixtures("waiting_teardown")
def test_waits_for_an_unread_record_except_in_the_teardown(kafka: Kafka) -> None:
    kafka.produce("orders", "unread")
    with pytest.raises(WaitTimeout, match="no client has read orders-0@0"):
        kafka.wait_for_no_lag(timeout=0.1)


def test_a_marker_does_not_hide_the_application_under_samsa_run(project: Project) -> None:
    project.write(
        "test_run.py",
        """
        import os, pytest
        from confluent_kafka import Producer

        pytestmark = pytest.mark.samsa(topics=["invoices"], config={"num.partitions": 2})

        def write(servers):
            producer = Producer({"bootstrap.servers": servers})
            producer.produce("invoices", "x")
            assert producer.flush(60) == 0

        def test_environment(kafka):
            write(os.environ["KAFKA_BOOTSTRAP_SERVERS"])
            assert kafka.records("invoices") == []

        def test_no_application(kafka):
            assert kafka.records("invoices") == []

        def test_given_address(kafka):
            write(kafka.bootstrap_servers)
            assert len(kafka.records("invoices")) == 1
        """,
    )
    output = project.run(SAMSA, "run", "--", *PYTEST, code=1)
    assert "FAILED test_run.py::test_environment" in output
    assert "Pass these options to `samsa run`" in output
    assert "1 failed, 2 passed" in output


def test_workers_that_share_a_broker_do_not_reset_it(project: Project) -> None:
    project.write("test_two.py", "def test_a(kafka): pass\ndef test_b(kafka): pass")
    output = project.run(SAMSA, "run", "--shared", "--", *PYTEST, "-n2", "--dist=each", code=1)
    assert "Parallel test workers share this broker" in output


def test_two_runs_share_a_broker_only_one_after_the_other(project: Project) -> None:
    project.write("seed.yaml", "topics: {orders: {}}")
    project.write("test_one.py", "def test_passes(kafka): pass")
    project.write(
        "test_rival.py",
        f"""
        import os, subprocess

        ENVIRONMENT = dict(os.environ)

        def test_keeps_its_record(kafka):
            kafka.produce("orders", "a")
            command = [*{list(PYTEST)!r}, "test_one.py"]
            rival = subprocess.run(command, env=ENVIRONMENT, capture_output=True, text=True)
            assert "Parallel test workers share this broker" in rival.stdout
            assert len(kafka.records("orders")) == 1
        """,
    )
    with durable_broker(project) as url:
        project.run(*PYTEST, "test_rival.py", SAMSA_CONTROL_URL=url)
        project.run(*PYTEST, "test_one.py", SAMSA_CONTROL_URL=url)


@contextmanager
def durable_broker(project: Project) -> Iterator[str]:
    """Yields the control port's URL."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    command = [SAMSA, "start", "--port=0", f"--control-port={port}", "--data-dir=data", "--seed=."]
    with subprocess.Popen(
        command, cwd=project.directory, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    ) as broker:
        try:
            assert broker.stdout is not None
            assert any(f":{port}" in line for line in broker.stdout)
            yield f"http://127.0.0.1:{port}"
        finally:
            broker.terminate()
            broker.communicate()


def test_keeps_the_records_of_a_data_directory(project: Project) -> None:
    project.write("seed.yaml", "topics: {work: {records: [{value: seeded}]}}")
    project.write("test_one.py", "def test_writes(kafka): kafka.produce('work', 'of a test')")
    with durable_broker(project) as url:
        project.run(*PYTEST, SAMSA_CONTROL_URL=url)
        project.run(*PYTEST, SAMSA_CONTROL_URL=url)
    with durable_broker(project) as url:
        output = project.run(*PYTEST, code=1, SAMSA_CONTROL_URL=url)
        assert all(part in output for part in ("records in topic work", "--memory", "POST /reset"))
        with urlopen(f"{url}/topics/work/records") as records:
            assert len(records.readlines()) == 2
        urlopen(Request(f"{url}/reset", method="POST")).close()
        project.run(*PYTEST, SAMSA_CONTROL_URL=url)
