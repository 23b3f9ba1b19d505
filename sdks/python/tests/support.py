"""Projects that run in child processes, and a consumer that runs in a thread."""

import contextlib
import os
import subprocess
import sys
import textwrap
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from confluent_kafka import Consumer, KafkaException

from samsa_kafka import Kafka

PACKAGE = Path(__file__).resolve().parent.parent
CHECKOUT = PACKAGE.parent.parent
SAMSA = str(Path(sys.executable).with_name("samsa"))
PYTEST = [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "--strict-markers"]
# Only a broken test waits this long, in seconds.
PATIENCE = 120


@dataclass(frozen=True)
class Project:
    directory: Path

    def write(self, name: str, text: str) -> Path:
        file = self.directory / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(textwrap.dedent(text).lstrip("\n"))
        return file

    def run(self, *command: str, code: int = 0, cwd: Path | None = None, **variables: str) -> str:
        """Checks the exit code, and returns both output streams."""
        result = subprocess.run(
            command,
            cwd=cwd or self.directory,
            env={**os.environ, **variables},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=PATIENCE,
        )
        assert result.returncode == code, result.stdout
        return result.stdout

    def python(self, script: str, /, code: int = 0, **variables: str) -> str:
        file = str(self.write("script.py", script))
        return self.run(sys.executable, "-W", "error", file, code=code, cwd=None, **variables)

    def fake_node(self, script: str) -> str:
        file = self.write("fake/node", f"#!/bin/sh\n{script}\n")
        file.chmod(0o755)
        return str(file)


Consume = Callable[[str, str], list[bytes | None]]


@contextlib.contextmanager
def consuming(kafka: Kafka) -> Iterator[Consume]:
    """Yields a function that starts a consumer, and returns the growing list of its values."""
    stopped = threading.Event()
    threads = []

    def run(group: str, topic: str, values: list[bytes | None]) -> None:
        settings = {"group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False}
        consumer = Consumer({**kafka.client_settings().librdkafka, **settings})
        consumer.subscribe([topic])
        while not stopped.is_set():
            message = consumer.poll(0.05)
            if message is not None and not message.error():
                values.append(message.value())
                # A hazard may have removed the consumer from its group.
                with contextlib.suppress(KafkaException):
                    consumer.commit(message=message, asynchronous=False)
        consumer.close()

    def start(group: str, topic: str) -> list[bytes | None]:
        values: list[bytes | None] = []
        threads.append(threading.Thread(target=run, args=(group, topic, values)))
        threads[-1].start()
        return values

    try:
        yield start
    finally:
        stopped.set()
        for thread in threads:
            thread.join()
