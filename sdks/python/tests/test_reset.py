"""Saved states, and resets with a running application."""

from samsa_kafka import Kafka, start_kafka
from support import PATIENCE, PYTEST, Consume, Project


def test_a_saved_state_lasts_as_long_as_its_pytest_fixture(project: Project) -> None:
    project.write(
        "conftest.py",
        """
        import pytest

        @pytest.fixture(scope="session", autouse=True)
        def prices(kafka_session):
            kafka_session.produce("prices", "session")
            kafka_session.save_state()

        @pytest.fixture
        def values(kafka):
            return [record.value for record in kafka.records("prices")]
        """,
    )
    project.write(
        "test_a.py",
        """
        import pytest

        @pytest.fixture(scope="module", autouse=True)
        def more_prices(kafka_module):
            kafka_module.produce("prices", "module")
            kafka_module.save_state()

        @pytest.mark.parametrize("repetition", range(2))
        def test_module(kafka, values, repetition):
            assert values == ["session", "module"]
            kafka.produce("prices", "test")
            kafka.save_state()
            kafka.reset()
            assert len(kafka.records("prices")) == 3
        """,
    )
    project.write("test_b.py", "def test_session(values): assert values == ['session']")
    assert "3 passed" in project.run(*PYTEST)


def test_a_reused_broker_has_no_saved_state() -> None:
    for _ in range(2):
        with start_kafka(topics=["prices"]) as kafka:
            assert kafka.records("prices") == []
            kafka.produce("prices", "4")
            kafka.save_state()


def test_waits_for_all_groups(kafka: Kafka, consume: Consume) -> None:
    kafka.create_topic("orders")
    received = {group: consume(group, "orders") for group in ("billing", "shipping")}
    for group in received:
        kafka.wait_for_group(group, timeout=PATIENCE)
    kafka.produce("orders", "7")
    kafka.wait_for_no_lag(timeout=PATIENCE)
    assert received == {"billing": [b"7"], "shipping": [b"7"]}


def test_the_warning_of_a_reset_is_shown_and_fails_no_test(project: Project) -> None:
    project.write(
        "test_busy.py",
        """
        from confluent_kafka import Producer

        def test_open_transaction(kafka):
            producer = Producer({**kafka.client_settings().librdkafka, "transactional.id": "a"})
            producer.init_transactions()
            producer.begin_transaction()
            producer.produce("orders", "7")
            producer.flush()
            kafka.reset()
            assert "wait_for_no_lag()" in kafka.diagnostics()
        """,
    )
    output = project.run(*PYTEST, "-W", "error")
    assert "1 passed, 1 warning" in output
    assert "reset() stopped waiting for" in output
    assert "wait_for_no_lag()" in output
