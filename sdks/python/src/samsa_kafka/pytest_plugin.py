"""The pytest plugin. pytest loads it in every run, so it imports the rest only for a fixture."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

import pytest

if TYPE_CHECKING:
    from ._kafka import Kafka

__tracebackhide__ = True


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        "markers",
        "samsa(topics, seed, brokers, config, users, tls, schema_registry, port, "
        "schema_registry_port, mqtt, mqtt_routes, mqtt_port, trace): "
        "configure the broker of Samsa's kafka fixture.",
    )


@pytest.fixture
def kafka(request: pytest.FixtureRequest) -> Iterator[Kafka]:
    """A Kafka broker that is reset before the test. Configure it with `@pytest.mark.samsa`."""
    yield from _provide(request)


@pytest.fixture(scope="module")
def kafka_module(request: pytest.FixtureRequest) -> Iterator[Kafka]:
    """The Kafka broker for module- and class-scoped fixtures. It uses the module's marker."""
    yield from _provide(request)


@pytest.fixture(scope="session")
def kafka_session(request: pytest.FixtureRequest) -> Iterator[Kafka]:
    """The Kafka broker for session-scoped fixtures. It uses the options in pyproject.toml."""
    yield from _provide(request)


def _provide(request: pytest.FixtureRequest) -> Iterator[Kafka]:
    from ._pytest_fixtures import Fixtures

    return Fixtures.of(request.config).provide(request)
