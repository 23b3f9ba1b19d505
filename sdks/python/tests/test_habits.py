"""Tests that people write from habit, in projects that run in child processes."""

import sys

import pytest

from samsa_kafka import Kafka
from support import PYTEST, Project


def test_a_failed_test_is_told_that_only_kafka_resets(project: Project) -> None:
    source = """
        import unittest, pytest

        @pytest.fixture(scope="class")
        def broker(request, kafka_module):
            request.cls.kafka = kafka_module

        {fix}

        @pytest.mark.usefixtures("broker")
        class Orders(unittest.TestCase):
            def test_a(self):
                self.kafka.produce("orders", "a")
                assert self.kafka.wait_for("orders").value == "a"

            def test_b(self):
                self.kafka.produce("orders", "b")
                assert self.kafka.wait_for("orders", count=1).value == "b"
    """
    project.write("test_a.py", source.format(fix=""))
    output = project.run(*PYTEST, code=1)
    assert "saw 1 record in orders from earlier tests, because only the kafka fixture" in output
    assert "1 failed, 1 passed in" in output
    fix = "reset = pytest.fixture(autouse=True)(lambda kafka: None)"
    project.write("test_a.py", source.format(fix=fix))
    assert "2 passed in" in project.run(*PYTEST)


def test_a_scope_mismatch_names_the_right_fixture(project: Project) -> None:
    source = """
        import pytest

        @pytest.fixture(scope="module")
        def service({name}):
            pass

        def test_a(service):
            pass
    """
    project.write("test_a.py", source.format(name="kafka"))
    assert "use kafka_module instead of kafka." in project.run(*PYTEST, code=1)
    project.write("conftest.py", "import pytest\n\n@pytest.fixture\ndef kafka(): pass")
    assert "kafka_module" not in project.run(*PYTEST, code=1)
    project.write("test_a.py", source.format(name="kafka_module"))
    assert "1 passed in" in project.run(*PYTEST)


def test_advice_about_the_event_loop_precedes_a_teardown_that_hangs(project: Project) -> None:
    project.write(
        "test_a.py",
        """
        import asyncio, os, pytest

        @pytest.fixture
        def service(kafka):
            yield
            os._exit(7)

        def test_a(kafka, service):
            async def wait():
                kafka.wait_for("orders", timeout=0)

            asyncio.run(wait())
        """,
    )
    assert "await asyncio.to_thread(kafka.wait_for" in project.run(*PYTEST, code=7)


def test_the_broker_stops_after_the_exit_handlers_of_the_application(project: Project) -> None:
    project.write(
        "test_a.py",
        """
        import atexit, socket

        addresses = []

        @atexit.register
        def close():
            host, port = addresses[0].split(":")
            socket.create_connection((host, int(port))).close()
            print("The broker is still running.")

        def test_a(kafka):
            addresses.append(kafka.bootstrap_servers)
        """,
    )
    assert "The broker is still running." in project.run(*PYTEST)


def test_a_script_stops_its_broker_before_older_exit_handlers_run(project: Project) -> None:
    project.write(
        "main.py",
        """
        import atexit, socket
        import samsa_kafka

        @atexit.register
        def check():
            host, port = address.split(":")
            print("connected:", socket.socket().connect_ex((host, int(port))) == 0)

        address = samsa_kafka.start_kafka().bootstrap_servers
        """,
    )
    assert "connected: False" in project.run(sys.executable, "main.py")


@pytest.mark.parametrize("scope", ["class", "function"])
def test_the_set_up_of_a_finished_scope_causes_no_warning(project: Project, scope: str) -> None:
    source = """
        import pytest

        @pytest.fixture(scope="{scope}")
        def broker(request):
            broker = request.getfixturevalue("{fixture}")
            broker.create_topic("orders", 3)
            broker.faults.add("InitProducerId", error="NOT_COORDINATOR")

        class TestFirst:
            def test_without_a_reset(self, {parameters}):
                pass

        def test_unrelated(kafka):
            kafka.produce("orders", "a")
    """
    names = {
        "class": {"fixture": "kafka_class", "parameters": "kafka_session, broker"},
        "function": {"fixture": "kafka_session", "parameters": "broker"},
    }
    project.write("test_a.py", source.format(scope=scope, **names[scope]))
    assert "2 passed in" in project.run(*PYTEST)


def test_tests_that_build_on_each_other_are_told_how_to_share_the_broker(project: Project) -> None:
    source = """
        from confluent_kafka import Producer

        def send(kafka):
            offsets = []
            producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})
            producer.produce("orders", on_delivery=lambda _, sent: offsets.append(sent.offset()))
            producer.flush()
            return offsets

        def test_first(NAME): assert send(NAME) == [0]
        def test_second(NAME): assert send(NAME) == [1]
    """
    project.write("test_a.py", source.replace("NAME", "kafka"))
    assert "replace kafka with kafka_session" in project.run(*PYTEST, code=1)
    project.write("test_a.py", source.replace("NAME", "kafka_session"))
    assert "2 passed in" in project.run(*PYTEST)


def test_suggests_the_attribute_for_a_method_of_testcontainers(kafka: Kafka) -> None:
    with pytest.raises(AttributeError, match=r"Did you mean bootstrap_servers\?"):
        kafka.get_bootstrap_server()  # type: ignore[attr-defined]


def test_a_test_that_asks_for_a_wider_fixture_is_no_set_up(project: Project) -> None:
    project.write(
        "test_a.py",
        """
        def use(request):
            kafka = request.getfixturevalue("kafka_session")
            kafka.faults.add("InitProducerId", then="hang")

        def test_starts_the_fixture(request): use(request)
        def test_resets(kafka): pass
        def test_reuses_the_fixture(request): use(request)
        def test_resets_again(kafka): pass
        """,
    )
    assert "4 passed in" in project.run(*PYTEST)
