"""The pytest plugin, in projects that run in child processes."""

import json
import re

import pytest

from samsa_kafka import Kafka
from support import PYTEST, SAMSA, Project

PARALLEL_TESTS = """
    import os, pathlib, pytest

    @pytest.mark.samsa(topics=["orders"])
    @pytest.mark.parametrize("number", range(24))
    def test_own_records(kafka, number):
        pathlib.Path(os.environ["PYTEST_XDIST_WORKER"]).write_text(kafka.bootstrap_servers)
        for _ in range(5):
            kafka.produce("orders", number)
        assert [record.json() for record in kafka.records("orders")] == [number] * 5
"""


def test_a_project_that_does_not_use_the_plugin_is_unaffected(project: Project) -> None:
    project.write("pyproject.toml", "[tool.samsa-kafka]\nnonsense = 1")
    project.write(
        "test_own.py",
        """
        import sys, pytest

        @pytest.fixture(scope="session")
        def kafka():
            return "mine"

        def test_fails(kafka):
            assert kafka == "other"

        def test_nothing_is_loaded(kafka):
            loaded = {name for name in sys.modules if name.startswith("samsa_kafka.")}
            assert (kafka, loaded) == ("mine", {"samsa_kafka.pytest_plugin"})
        """,
    )
    output = project.run(*PYTEST, code=1, SAMSA_NODE="missing")
    assert "1 failed, 1 passed" in output
    assert "Samsa" not in output


def test_options_come_from_the_project_module_class_and_function(project: Project) -> None:
    project.write(
        "pyproject.toml",
        """
        [tool.pytest.ini_options]
        [tool.samsa-kafka]
        seed = "seed"
        topics = { a = 1, b = 1, c = 1, d = 1 }
        config = { "auto.create.topics.enable" = false }
        """,
    )
    project.write("seed/seed.yaml", "topics: {of-project: 1}")
    project.write("tests/seed/seed.yaml", "topics: {of-marker: 1}")
    project.write(
        "tests/test_options.py",
        """
        import pytest
        from confluent_kafka.admin import AdminClient, ConfigResource

        pytestmark = pytest.mark.samsa(topics={"b": 2, "c": 2, "d": 2})

        def topics(kafka):
            admin = AdminClient(kafka.client_settings().librdkafka)
            return {name: len(each.partitions) for name, each in admin.list_topics().topics.items()}

        @pytest.mark.samsa(topics={"c": 3, "d": 3})
        class TestMerged:
            @pytest.mark.samsa(topics={"d": 4, "e": 1})
            def test_function(self, kafka):
                assert topics(kafka) == {"a": 1, "b": 2, "c": 3, "d": 4, "e": 1, "of-project": 1}
                kafka.stop_broker(1)

        def test_module(kafka):
            assert topics(kafka) == {"a": 1, "b": 2, "c": 2, "d": 2, "of-project": 1}

        @pytest.mark.samsa(seed="seed", config={"num.partitions": 5})
        def test_seed_and_config(kafka):
            assert "of-marker" in topics(kafka) and "of-project" not in topics(kafka)
            admin = AdminClient(kafka.client_settings().librdkafka)
            [described] = admin.describe_configs([ConfigResource("broker", "1")]).values()
            keys = ("num.partitions", "auto.create.topics.enable")
            assert [described.result()[key].value for key in keys] == ["5", "false"]
        """,
    )
    assert "3 passed" in project.run(*PYTEST, "project/tests", cwd=project.directory.parent)


def test_wider_fixtures_share_the_broker_and_keep_their_topics(project: Project) -> None:
    project.write(
        "test_scopes.py",
        """
        import pytest
        from samsa_kafka import SamsaError

        @pytest.fixture(scope="session")
        def app(kafka_session):
            kafka_session.create_topic("of-app", 2)
            kafka_session.declare_current_topics()
            return kafka_session.bootstrap_servers

        @pytest.fixture
        def kafka(kafka):
            return kafka

        @pytest.mark.samsa(topics=["of-test"])
        def test_first(app, kafka):
            assert kafka.bootstrap_servers == app
            kafka.produce("of-app", "x", partition=1)
            kafka.declare_current_topics()

        def test_second(app, kafka):
            assert kafka.records("of-app") == []
            with pytest.raises(SamsaError):
                kafka.records("of-test")
        """,
    )
    project.write(
        "test_with_module.py",
        """
        import pytest

        pytestmark = pytest.mark.samsa(topics=["orders"], config={"num.partitions": 2})

        @pytest.fixture(scope="module")
        def app(kafka_module):
            assert kafka_module.records("orders") == []
            return kafka_module.bootstrap_servers

        # More configurations than are cached must not evict the module's cluster.
        @pytest.mark.parametrize(
            "other",
            [pytest.param(n, marks=pytest.mark.samsa(config={"num.partitions": n}))
             for n in (2, 3, 4, 5, 6, 7, 2)],
        )
        def test_address(app, kafka, other):
            assert (kafka.bootstrap_servers == app) == (other == 2)

        def test_unused_clusters_are_stopped(app):
            from samsa_kafka import _clusters
            assert len(_clusters._pool._first.call("GET", "/clusters")) == 1 + 3
        """,
    )
    assert "10 passed" in project.run(*PYTEST)


def test_failures_show_diagnostics_and_clear_errors(project: Project) -> None:
    project.write(
        "test_failures.py",
        """
        import pytest
        from confluent_kafka import Producer

        def test_assertion(kafka):
            producer = Producer({**kafka.client_settings().librdkafka, "client.id": "shop"})
            producer.produce("orders", "x")
            producer.flush()
            assert False

        def test_timeout(kafka):
            kafka.wait_for("orders", timeout=0)

        @pytest.mark.samsa(tls=True)
        def test_two_brokers(kafka_session, kafka):
            assert False

        def test_without_a_broker():
            assert False

        @pytest.mark.samsa(topic=["orders"])
        def test_typo(kafka):
            pass

        @pytest.mark.samsa("orders")
        def test_positional(kafka):
            pass
        """,
    )
    output = project.run(*PYTEST, "-rN", "--junitxml=report.xml", code=1)
    sections = dict(part.split(" ", 1) for part in output.split("__ test_")[1:])
    assert "Produce from shop: orders" in sections["assertion"]
    assert "Produce from shop: orders" in (project.directory / "report.xml").read_text()
    assert sections["timeout"].count("No client has sent a request") == 1
    assert "_control.py" not in sections["timeout"]
    assert "kafka_session and kafka use different brokers" in sections["two_brokers"]
    assert "Samsa diagnostics" not in sections["without_a_broker"]
    assert "Invalid samsa marker. Unknown option topic: did you mean topics?" in output
    assert "It takes only keyword arguments" in output


def test_the_trace_option_writes_a_file_for_each_failed_test(project: Project) -> None:
    project.write("pyproject.toml", '[tool.samsa-kafka]\ntrace = "traces"')
    project.write(
        "test_traced.py",
        """
        import pytest
        from samsa_kafka import start_kafka

        def test_passes(kafka):
            kafka.produce("orders", "of-the-passed-test")

        def test_fails(kafka):
            kafka.produce("orders", "of-the-failed-test")
            kafka.records("orders")
            kafka.wait_for("orders", lambda one: one.value == "OF-the-failed-test", timeout=0)

        def test_with_block():
            with pytest.raises(ValueError), start_kafka(trace="own"):
                raise ValueError("in the block")

        @pytest.mark.samsa(trace=False)
        def test_untraced(kafka):
            assert "Recent records" not in kafka.diagnostics()
            with pytest.raises(Exception, match="Tracing is off"):
                kafka.save_trace()
            raise ValueError("on purpose")
        """,
    )
    output = project.run(*PYTEST, code=1)
    [file] = (project.directory / "traces").resolve().iterdir()
    assert f"Samsa trace: {file}" in output
    assert "ValueError: on purpose" in output
    assert file.name.startswith("test_traced-py-test_fails-")
    html = file.read_text(encoding="utf-8")
    assert "of-the-failed-test" in html
    assert html.count('"kind":"read"') == html.count('"kind":"wait"') == 1
    assert "Record orders-0@0 almost matched the test's filter: its value is" in html
    assert '"code":"kafka.wait_for(' in html
    assert "of-the-passed-test" not in html
    [own] = (project.directory / "own").iterdir()
    assert "ValueError: in the block" in own.read_text(encoding="utf-8")


def test_an_error_in_pyproject_names_the_file(project: Project) -> None:
    file = project.write("pyproject.toml", "[tool.samsa-kafka]\nconfig = { num.partitions = 3 }")
    project.write("test_any.py", "def test_any(kafka): pass")
    output = project.run(*PYTEST, code=1)
    assert f"Cannot read [tool.samsa-kafka] in {file}" in output
    assert "put quotes around a key with dots" in output


@pytest.mark.parametrize("table", ["samsa", "samsa_kafka"])
def test_options_in_a_misnamed_table_are_not_ignored(project: Project, table: str) -> None:
    project.write("pyproject.toml", f"[tool.{table}]\ntopics = ['orders']")
    project.write("test_any.py", "def test_any(kafka): pass")
    assert f"Rename the table [tool.{table}]" in project.run(*PYTEST, code=1)


@pytest.mark.parametrize("prefix", [[], [SAMSA, "run", "--"]], ids=["alone", "samsa-run"])
def test_four_workers_have_a_broker_each(project: Project, prefix: list[str]) -> None:
    project.write("test_parallel.py", PARALLEL_TESTS)
    project.write("test_failure.py", "def test_fails(kafka): assert False")
    output = project.run(*prefix, *PYTEST, "-n", "4", code=1)
    assert "1 failed, 24 passed" in output
    assert "Samsa diagnostics" in output
    assert len({file.read_text() for file in project.directory.glob("gw*")}) == 4


def test_under_samsa_run_the_fixture_uses_that_broker_and_cleans_up(project: Project) -> None:
    project.write(
        "test_run.py",
        """
        import os, pytest

        @pytest.mark.samsa(topics=["of-marker"])
        def test_same_broker(kafka):
            assert kafka.bootstrap_servers == os.environ["KAFKA_BOOTSTRAP_SERVERS"]
            assert kafka.records("of-flag") == kafka.records("of-marker") == []

        @pytest.mark.samsa(tls=True)
        def test_other_options(kafka):
            assert kafka.client_settings().librdkafka["security.protocol"] == "SSL"
        """,
    )
    project.write(
        "outer.py",
        """
        import os, subprocess, sys, urllib.request
        subprocess.run(sys.argv[1:], env={**os.environ, "SAMSA_NODE": "missing"}, check=True)
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        print(direct.open(os.environ["SAMSA_CONTROL_URL"] + "/clusters").read().decode(), end="")
        """,
    )
    output = project.run(SAMSA, "run", "--topic", "of-flag", "--", PYTEST[0], "outer.py", *PYTEST)
    assert "2 passed" in output
    assert json.loads(output.splitlines()[-1]) == []


def test_a_skipped_subtest_does_not_make_its_test_count_as_skipped(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    # The probe ignores a pytest that a test has started.
    monkeypatch.delenv("PYTEST_CURRENT_TEST")
    project.write(
        "test_formats.py",
        """
        import pytest

        def test_plain(): pass

        def test_skipped(): pytest.skip()

        def test_formats(subtests):
            with subtests.test("avro"):
                pytest.skip("no registry")
        """,
    )
    # The run fails, because no hazard takes effect.
    output = project.run(SAMSA, "run", "--chaos-only", "gaps", "--", *PYTEST, code=1)
    assert re.search(r"^  calm.* 2 tests", output, re.MULTILINE), output


def test_a_failure_report_omits_the_warnings_that_were_printed_before(
    kafka: Kafka, monkeypatch: pytest.MonkeyPatch
) -> None:
    lease = kafka._lease
    lines = ["12:00 ERROR A reset has stopped waiting."]
    monkeypatch.setattr(lease.pool, "warnings", [])
    monkeypatch.setattr(lease.pool.process, "error_output", lambda: "\n".join(lines))
    lease.pool.print_warnings()
    assert "has printed" not in lease.failure_report(None)
    lines.append("12:01 ERROR The log has failed.")
    assert lease.failure_report(None).endswith("printed:\n12:01 ERROR The log has failed.")
    lease.pool.warnings.clear()
