"""Each test starts from what the fixtures of its session, module and class have left."""

import sys

import pytest

from support import PYTEST, SAMSA, Project

CONFTEST = """
    import pytest

    def values(kafka, topic="t"): return [record.value for record in kafka.records(topic)]

    @pytest.fixture(scope="session")
    def of_session(kafka_session): kafka_session.produce("t", "session")
"""
IMPORTS = "import pytest\nfrom conftest import values\n"


def run(project: Project, *modules: str, before: tuple[str, ...] = (), code: int = 0) -> str:
    project.write("conftest.py", CONFTEST)
    for number, module in enumerate(modules):
        file = project.write(f"test_{number}.py", module)
        file.write_text(IMPORTS + file.read_text())
    output = project.run(*before, *PYTEST, code=code, PYTEST_ADDOPTS="")
    assert code != 0 or "[samsa]" not in output
    return output


def test_nested_scopes_add_up_and_end(project: Project) -> None:
    first = """
        @pytest.fixture(scope="module")
        def of_module(of_session, kafka_module):
            kafka_module.produce("t", "module")
            yield
            kafka_module.reset()
            assert values(kafka_module) == ["session", "module"]

        @pytest.mark.parametrize("repetition", range(2))
        def test_module(of_module, kafka, repetition):
            assert values(kafka) == ["session", "module"]
            kafka.produce("t", "test")

        def test_without_a_reset(kafka_module): kafka_module.produce("t", "test")

        @pytest.mark.samsa(topics={"declared": 3})
        def test_marker(kafka):
            assert values(kafka) == ["session", "module"]
            kafka.produce("declared", "a", partition=2)

        class TestFaults:
            @pytest.fixture(scope="class", autouse=True)
            def of_class(self, of_module, kafka_session):
                kafka_session.produce("t", "class")
                kafka_session.faults.add("Produce", error="NOT_ENOUGH_REPLICAS")

            @pytest.mark.parametrize("repetition", range(2))
            def test_class(self, kafka, repetition):
                assert values(kafka) == ["session", "module", "class"]
                assert len(kafka.faults.list()) == 1
    """
    second = """
        def test_next_module(of_session, kafka):
            assert (values(kafka), kafka.faults.list()) == (["session"], [])
    """
    assert "7 passed" in run(project, first, second)


def test_a_late_fixture_of_the_session_keeps_only_its_own_changes(project: Project) -> None:
    first = """
        @pytest.fixture(scope="module", autouse=True)
        def of_module(kafka_module): kafka_module.produce("t", "module")

        def test_early(kafka): kafka.produce("t", "test")
        def test_late(of_session, kafka): assert values(kafka) == ["module", "session"]
    """
    second = 'def test_next_module(of_session, kafka): assert values(kafka) == ["session"]'
    assert "3 passed" in run(project, first, second)


def test_a_fixture_between_tests_without_a_reset_deletes_nothing(project: Project) -> None:
    tests = """
        @pytest.fixture(scope="module")
        def of_module(kafka_session): kafka_session.produce("t", "module")

        def test_first(kafka_session): kafka_session.produce("t", "test")
        def test_second(kafka_session, of_module):
            assert values(kafka_session) == ["test", "module"]
        def test_with_a_reset(kafka, of_module): assert values(kafka) == ["module"]
    """
    assert "3 passed" in run(project, tests)


def test_a_fixture_that_a_test_requests_deletes_nothing(project: Project) -> None:
    tests = """
        def test_requests(kafka_session, kafka, request):
            kafka.produce("t", "test")
            request.getfixturevalue("of_session")
            kafka.produce("t", "later")
            assert values(kafka) == ["test", "session", "later"]

        def test_next(kafka): assert values(kafka) == ["session"]
    """
    assert "2 passed" in run(project, tests)


def test_a_function_fixture_runs_after_the_reset_in_any_position(project: Project) -> None:
    tests = """
        @pytest.fixture(autouse=True)
        def of_test(kafka_session): kafka_session.produce("t", "each")

        @pytest.mark.parametrize("repetition", range(3))
        def test_it(kafka, repetition): assert values(kafka) == ["each"]
    """
    assert "3 passed" in run(project, tests)


def test_the_set_up_of_a_parameter_ends_with_it(project: Project) -> None:
    tests = """
        @pytest.fixture(scope="module", params=["json", "avro"])
        def form(kafka_module, request):
            kafka_module.produce("t", request.param)
            yield request.param
            assert values(kafka_module, "late") == ["late"]
            kafka_module.produce("t", "teardown")

        @pytest.fixture(scope="module")
        def dependent(kafka_module, form): kafka_module.produce("t", "dependent")

        @pytest.fixture(scope="module")
        def late(kafka_module): kafka_module.produce("late", "late")

        @pytest.mark.parametrize("repetition", range(2))
        def test_it(kafka, form, dependent, late, repetition):
            assert (values(kafka), values(kafka, "late")) == ([form, "dependent"], ["late"])
            kafka.produce("t", "test")
    """
    assert "4 passed" in run(project, tests)


def test_a_reset_drops_only_the_warm_up(project: Project) -> None:
    tests = """
        @pytest.fixture(scope="module")
        def warm(of_session, kafka_module):
            kafka_module.produce("t", "warm-up")
            kafka_module.reset()

        def test_it(warm, kafka): assert values(kafka) == ["session"]
    """
    assert "1 passed" in run(project, tests)


def test_fixtures_that_use_the_address_of_samsa_run(project: Project) -> None:
    module = """
        import os
        from confluent_kafka import Producer

        @pytest.fixture(scope="module", autouse=True)
        def of_module():
            producer = Producer({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]})
            producer.produce("t", __name__)
            producer.flush()

        @pytest.mark.parametrize("repetition", range(2))
        def test_it(kafka, repetition):
            assert values(kafka) == ["script", __name__]
            kafka.produce("t", "test")
    """
    script = """
        import subprocess, sys
        subprocess.run([sys.argv[1], "produce", "t"], input=b"script\\n", check=True)
        sys.exit(subprocess.run(sys.argv[2:]).returncode)
    """
    before = (SAMSA, "run", "--", sys.executable, str(project.write("script.py", script)), SAMSA)
    assert "4 passed" in run(project, module, module, before=before)


@pytest.mark.parametrize("has_group", [True, False])
def test_a_running_consumer_handles_the_set_up_once(project: Project, has_group: bool) -> None:
    tests = f"""
        import queue, threading
        from confluent_kafka import Consumer, TopicPartition

        @pytest.fixture(scope="module")
        def handled(kafka_module):
            kafka_module.produce("t", "set-up")
            settings = {{"group.id": "g", "auto.offset.reset": "earliest", "log_level": 0}}
            settings["enable.auto.commit"] = {has_group}
            consumer = Consumer({{**kafka_module.client_settings().librdkafka, **settings}})
            if {has_group}: consumer.subscribe(["t"])
            else: consumer.assign([TopicPartition("t", 0, 0)])
            handled, stopped = queue.Queue(), threading.Event()
            def poll():
                while not stopped.is_set():
                    if (message := consumer.poll(0.02)) and not message.error():
                        handled.put(message.value())
                consumer.close()
            threading.Thread(target=poll).start()
            assert handled.get(timeout=60) == b"set-up"
            yield handled
            stopped.set()

        @pytest.mark.parametrize("value", "abc")
        def test_it(kafka, handled, value):
            kafka.produce("t", value)
            assert handled.get(timeout=60) == value.encode()
    """
    assert "3 passed" in run(project, tests)
