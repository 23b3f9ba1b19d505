"""A test's life cycle in pytest. The docstrings are the titles in test/testing/life-cycle.json."""

import asyncio

import pytest
from aiokafka import AIOKafkaConsumer

from samsa_kafka import Kafka, start_kafka
from support import CHECKOUT, PYTEST, Project

OPTIONS = '[tool.samsa-kafka]\ntopics = ["orders", "invoices"]\n[tool.pytest.ini_options]\n'
# A reset that waits for the application gives up on an unpolled consumer, and says so.
FIXTURES = """
    import pytest
    from confluent_kafka import Producer

    @pytest.fixture(scope="session")
    def send(kafka_session):
        def send():
            errors = []
            producer = Producer(kafka_session.client_settings().librdkafka)
            producer.produce("orders", "a", on_delivery=lambda error, _: errors.append(error))
            producer.flush(60)
            return errors[0] is None
        return send

    @pytest.fixture(scope="session")
    def stay_busy(kafka_session):
        from kafka import KafkaConsumer
        settings = kafka_session.client_settings().kafka_python
        consumer = KafkaConsumer(group_id="test", auto_offset_reset="earliest", **settings)
        def read_one():
            kafka_session.produce_many("orders", ["a", "b"])
            consumer.subscribe(["orders"])
            assert consumer.poll(60_000, max_records=1)
        yield read_one
        consumer.close()
"""
WAITED = "reset() stopped waiting for"


def run(project: Project, tests: str, ini: str = "", code: int = 0) -> str:
    project.write("pyproject.toml", OPTIONS + ini)
    project.write("conftest.py", FIXTURES)
    project.write("test_it.py", tests)
    return project.run(*PYTEST, code=code, PYTEST_ADDOPTS="")


def test_an_application_in_a_thread_finishes(project: Project) -> None:
    """the application finishes its records during the reset"""
    tests = """
        import threading, time, pytest
        from kafka import KafkaConsumer

        received, finished = threading.Event(), threading.Event()

        def bill(kafka):
            settings = kafka.client_settings().kafka_python
            consumer = KafkaConsumer("orders", group_id="billing", **settings)
            next(consumer)
            received.set()
            time.sleep(0.05)
            finished.set()
            consumer.close()

        def test_ends_early(kafka):
            threading.Thread(target=bill, args=[kafka]).start()
            kafka.wait_for_group("billing", timeout=60)
            kafka.produce("orders", "a")
            assert received.wait(60)

        def test_next(kafka):
            assert finished.is_set()
    """
    assert "2 passed" in run(project, tests)


@pytest.mark.parametrize(
    ("fixture", "mark"),
    [
        ("pytest_asyncio.fixture(scope='session')", "asyncio(loop_scope='session')"),
        ("pytest_asyncio.fixture(scope='module')", "asyncio(loop_scope='module')"),
        ("pytest.fixture(scope='module')", "anyio"),
    ],
)
def test_an_application_on_the_event_loop_finishes(
    project: Project, fixture: str, mark: str
) -> None:
    tests = f"""
        import asyncio, pytest, pytest_asyncio
        from aiokafka import AIOKafkaConsumer, AIOKafkaProducer

        pytestmark = pytest.mark.{mark}
        billed = []

        @{fixture}
        async def received(kafka_session):
            settings, received = kafka_session.client_settings().aiokafka, asyncio.Queue()
            async def bill():
                async for order in consumer:
                    received.put_nowait(order)
                    await asyncio.sleep(0.02)
                    await producer.send_and_wait("invoices", order.value)
                    billed.append(order)
            async with AIOKafkaProducer(**settings) as producer:
                async with AIOKafkaConsumer("orders", group_id="billing", **settings) as consumer:
                    task = asyncio.create_task(bill())
                    await asyncio.to_thread(kafka_session.wait_for_group, "billing", timeout=60)
                    yield received
                await task

        @pytest.mark.parametrize("number", range(3))
        async def test_ends_early(kafka, received, number):
            assert (len(billed), kafka.records("invoices")) == (number, [])
            kafka.produce("orders", number)
            await received.get()

        async def test_resets_by_hand(kafka, received):
            kafka.reset(finished=True)
            await asyncio.to_thread(kafka.reset)
    """
    output = run(project, tests)
    assert "4 passed" in output
    assert WAITED not in output


def test_the_fastapi_example_passes(project: Project) -> None:
    example = CHECKOUT / "examples" / "testing" / "fastapi"
    output = project.run(*PYTEST, str(example), PYTHONDONTWRITEBYTECODE="1", PYTEST_ADDOPTS="")
    assert "3 passed" in output


def test_faults_end(project: Project) -> None:
    """faults end with the test and keep their counts"""
    tests = """
        import pytest

        rules = []

        @pytest.fixture
        def teardown(send):
            yield
            assert not send()

        def test_adds(teardown, kafka, kafka_session, send):
            rules.append(kafka.hazards.add("lost-ack"))
            assert send()
            rules.append(kafka_session.faults.add("Produce", error="MESSAGE_TOO_LARGE"))
            assert not send()

        def test_without_a_reset(send):
            assert send()

        def test_counts(kafka, send):
            rules.append(kafka.faults.add("Produce", error="MESSAGE_TOO_LARGE"))
            assert not send()
            kafka.faults.clear()
            rules.append(kafka.hazards.add("lost-ack"))
            assert send()
            kafka.hazards.clear()
            assert [rule.fired for rule in rules] == [1, 2, 1, 1]
    """
    assert "3 passed" in run(project, tests)


def test_outages_end(project: Project) -> None:
    """outages end with the test"""
    tests = """
        import pytest

        @pytest.fixture(scope="module")
        def app(kafka_module):
            yield
            assert len(kafka_module.records("orders")) == 1

        def test_stops(kafka, app):
            kafka.produce("orders", "a")
            kafka.stop_broker(1)
    """
    assert "1 passed" in run(project, tests)


def test_faults_of_a_wider_fixture_stay(project: Project) -> None:
    """faults stay without an automatic reset"""
    tests = """
        def test_adds(kafka_module, send, tmp_path):
            kafka_module.faults.add("Produce", error="MESSAGE_TOO_LARGE")

        def test_next(send):
            assert not send()
    """
    assert "2 passed" in run(project, tests)


@pytest.mark.parametrize(
    "save", ["bootstrap_servers", "save_state()", "declare_current_topics(keep_records=True)"]
)
def test_classes_have_their_own_set_up(project: Project, save: str) -> None:
    """each class keeps its own set-up"""
    tests = f"""
        import pytest

        @pytest.fixture(scope="session", autouse=True)
        def of_session(kafka_session):
            kafka_session.produce("prices", "session")
            kafka_session.{save}

        @pytest.fixture(scope="class")
        def of_class(kafka_class, request):
            assert kafka_class.records(request.cls.name) == []
            kafka_class.produce("prices", request.cls.name)
            kafka_class.{save}

        class Base:
            @pytest.mark.parametrize("repetition", range(2))
            def test_prices(self, kafka, of_class, repetition):
                assert [one.value for one in kafka.records("prices")] == ["session", self.name]
                kafka.produce("prices", "test")

        @pytest.mark.samsa(topics=["tea"])
        class TestTea(Base):
            name = "tea"

        @pytest.mark.samsa(topics=["coffee"])
        class TestCoffee(Base):
            name = "coffee"
    """
    assert "4 passed" in run(project, tests)


@pytest.mark.parametrize(
    ("ini", "marker", "waits"),
    [
        ("true", "", False),
        ("false", "assume_finished=True", False),
        ("true", "assume_finished=False", True),
        ("false", "", True),
    ],
)
def test_a_passed_test_skips_the_wait(project: Project, ini: str, marker: str, waits: bool) -> None:
    """a passed test skips the wait if the suite assumes that it has finished"""
    tests = f"""
        import pytest

        @pytest.mark.samsa({marker})
        def test_first(kafka, stay_busy): stay_busy()
        def test_next(kafka): pass
    """
    assert (WAITED in run(project, tests, f"samsa_assume_finished = {ini}")) == waits


@pytest.mark.parametrize("fixture", ["kafka", "kafka_session"])
def test_a_failed_test_waits(project: Project, fixture: str) -> None:
    """a failed test never skips the wait"""
    tests = f"""
        def test_first(kafka, stay_busy): pass
        def test_fails({fixture}, stay_busy): assert stay_busy()
        def test_passes_without_a_reset(): pass
        def test_next(kafka): pass
    """
    assert WAITED in run(project, tests, "samsa_assume_finished = true", code=1)


def test_the_set_up_of_a_class_never_skips_the_wait(project: Project) -> None:
    tests = """
        import pytest

        @pytest.fixture(scope="class")
        def set_up(stay_busy): stay_busy()

        def test_first(kafka, stay_busy): pass

        class TestNext:
            def test_next(self, kafka, set_up): pass
    """
    assert WAITED in run(project, tests, "samsa_assume_finished = true")


def test_a_record_of_a_background_task_belongs_to_the_set_up(project: Project) -> None:
    tests = """
        import asyncio, pytest

        @pytest.fixture(scope="module")
        def event_loop():
            loop = asyncio.new_event_loop()
            yield loop
            loop.close()

        @pytest.fixture(scope="module")
        def app(kafka_module, event_loop):
            event_loop.call_soon(kafka_module.produce, "orders", "started")

        @pytest.mark.parametrize("repetition", range(2))
        def test_finds(app, kafka, repetition): kafka.wait_for("orders", count=1, timeout=0)
    """
    assert "2 passed" in run(project, tests)


@pytest.mark.parametrize("fixture", ["kafka", "kafka_module"])
def test_plain_wait_skips_what_the_fixture_wrote_before_the_test(
    project: Project, fixture: str
) -> None:
    tests = f"""
        import pytest
        from samsa_kafka import WaitTimeout

        @pytest.fixture(scope="module", autouse=True)
        def set_up(kafka_module): kafka_module.produce("orders", "earlier")

        @pytest.fixture
        def with_order({fixture}):
            for value in ("own", "left"): {fixture}.produce("orders", value)
            return {fixture}

        @pytest.mark.parametrize("repetition", range(2))
        def test_finds(with_order, repetition):
            assert with_order.wait_for("orders").value == "own"

        def test_finds_nothing({fixture}):
            with pytest.raises(WaitTimeout, match="No new record"):
                {fixture}.wait_for("orders", timeout=0)
    """
    assert "3 passed" in run(project, tests)


def test_consumer_continues_after_saved_records_although_it_has_reconnected() -> None:
    async def read(kafka: Kafka) -> list[bytes]:
        async with AIOKafkaConsumer(
            "orders",
            bootstrap_servers=kafka.bootstrap_servers,
            group_id="billing",
            auto_offset_reset="earliest",
            enable_auto_commit=False,
        ) as consumer:
            received: asyncio.Queue[bytes] = asyncio.Queue()

            async def serve() -> None:
                async for record in consumer:
                    received.put_nowait(record.value)

            service = asyncio.create_task(serve())
            await asyncio.to_thread(kafka.wait_for_group, "billing", timeout=60)
            kafka.restart_broker(1)
            kafka.produce("orders", "saved")
            values = [await received.get()]
            await asyncio.to_thread(kafka.save_state)
            await asyncio.to_thread(kafka.reset)
            kafka.produce("orders", "new")
            values.append(await received.get())
            service.cancel()
            return values

    with start_kafka(topics=["orders"]) as kafka:
        assert asyncio.run(asyncio.wait_for(read(kafka), 100)) == [b"saved", b"new"]
