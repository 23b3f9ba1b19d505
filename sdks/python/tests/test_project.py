"""What the fixtures take from samsa.yaml."""

import json
import shutil
from urllib.request import urlopen

import pytest

from samsa_kafka import SamsaError, start_kafka
from support import CHECKOUT, PYTEST, SAMSA, Project

EXAMPLES = CHECKOUT / "test" / "project" / "examples"
EXPECTED = json.loads((EXAMPLES / "fixtures.json").read_text())
RUN = [SAMSA, "run", "--"]

TESTS = """
    import pytest, samsa_kafka

    def test_own_fixture():
        with samsa_kafka.start_kafka() as kafka:
            assert kafka.records("orders") == []

    @pytest.mark.samsa(topics=["orders"])
    def test_healthy(kafka):
        kafka.create_topic("payments")
        kafka.produce("orders", {"id": 7}, key="a", partition=2)
        assert [record.decoded() for record in kafka.records("orders")] == [{"id": 7}]

    def test_mistyped(kafka):
        kafka.produce("order", {"id": 7}, key="a")

    @pytest.mark.samsa(project=False)
    def test_without_the_project(kafka):
        kafka.produce("order", "a")
"""


@pytest.mark.parametrize("name", EXPECTED)
def test_follows_the_rule(name: str) -> None:
    with start_kafka(project=EXAMPLES / name) as kafka:
        topics = kafka._lease.call("POST", "/declared-topics/current")["topics"]
        assert [record for topic in topics for record in kafka.records(topic)] == []
        subjects = partitions = None
        if kafka._schema_registry_url:
            with urlopen(f"{kafka.schema_registry_url}/subjects") as response:
                subjects = json.load(response)
        if EXPECTED[name]["newTopicPartitions"] is None:
            with pytest.raises(SamsaError, match=r"auto\.create"):
                kafka.produce("new", "a")
        else:
            for key in range(50):
                kafka.produce("new", "a", key=str(key))
            partitions = len({record.partition for record in kafka.records("new")})
    found = {"topics": topics, "subjects": subjects, "newTopicPartitions": partitions}
    assert found == EXPECTED[name]


@pytest.mark.parametrize(
    ("folder", "prefix"),
    [("shop", []), ("shop/tests", []), (".", []), ("shop", RUN), (".", RUN)],
)
def test_only_the_mistyped_topic_fails(project: Project, folder: str, prefix: list[str]) -> None:
    shutil.copytree(EXAMPLES / "shop", project.directory / "shop")
    project.write("shop/tests/test_shop.py", TESTS)
    output = project.run(*prefix, *PYTEST, code=1, cwd=project.directory / folder)
    assert "1 failed, 3 passed" in output
    assert "test_shop.py::test_mistyped" in output
    assert "samsa.yaml." in output


def test_the_project_can_be_turned_off_even_if_its_file_is_invalid(project: Project) -> None:
    project.write("samsa.yaml", "unrelated: true")
    project.write("test_a.py", "def test_a(kafka): kafka.produce('any', 'a')")
    assert "samsa.yaml:1" in project.run(*PYTEST, code=1)
    project.run(SAMSA, "run", "--no-project", "--", *PYTEST)
    project.write("pyproject.toml", "[tool.samsa-kafka]\nproject = false")
    project.run(*PYTEST)


def test_a_test_without_the_project_shares_such_a_run(project: Project) -> None:
    project.write("samsa.yaml", "like: 3.9")
    project.write("pyproject.toml", "[tool.samsa-kafka]\nproject = false")
    same = "kafka.bootstrap_servers == os.environ['KAFKA_BOOTSTRAP_SERVERS']"
    project.write("test_a.py", f"import os\ndef test_a(kafka): assert {same}")
    project.run(SAMSA, "run", "--no-project", "--", *PYTEST)
