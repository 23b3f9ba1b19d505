"""Validates the options of a broker, from `start_kafka`, markers and pyproject.toml."""

import difflib
import os
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TypedDict

__tracebackhide__ = True

type Config = Mapping[str, str | int | float | bool]


class Topic(TypedDict, total=False):
    """The settings of a topic. The defaults are the project's, or else one partition."""

    partitions: int
    config: Config


type Topics = Mapping[str, int | Topic] | Iterable[str]
"""Topic names, or a mapping from names to partition counts or settings."""

OPTION_NAMES = (
    "topics",
    "project",
    "seed",
    "brokers",
    "config",
    "users",
    "tls",
    "schema_registry",
    "port",
    "schema_registry_port",
    "mqtt",
    "mqtt_routes",
    "mqtt_port",
    "trace",
)
DEFAULT_TRACE_FOLDER = "samsa-traces"


@dataclass(frozen=True)
class Options:
    """Options in the control port's format."""

    topics: Mapping[str, object] = field(default_factory=dict)
    # The options that are fixed when a cluster starts.
    cluster: Mapping[str, object] = field(default_factory=dict)
    # The folder for traces. It is empty if tracing is turned off, and None if it is not set.
    trace: str | None = None

    def overridden_by(self, other: Options) -> Options:
        """Merges topics, configuration keys and users by name, and replaces the other options."""
        cluster = dict(self.cluster)
        for name, value in other.cluster.items():
            old = cluster.get(name)
            if isinstance(old, dict) and isinstance(value, dict):
                cluster[name] = old | value
            else:
                cluster[name] = value
        trace = self.trace if other.trace is None else other.trace
        return Options({**self.topics, **other.topics}, cluster, trace)


def parse_options(given: Mapping[str, object], directory: Path) -> Options:
    """Ignores options that are None. A relative path is resolved against `directory`."""
    topics: Mapping[str, object] = {}
    cluster: dict[str, object] = {}
    trace = None
    for name, value in given.items():
        if name not in OPTION_NAMES:
            near = difflib.get_close_matches(name, OPTION_NAMES, n=1)
            hint = f"did you mean {near[0]}?" if near else f"expected {', '.join(OPTION_NAMES)}."
            raise TypeError(f"Unknown option {name}: {hint}")
        if value is None:
            continue
        if name == "topics":
            topics = topics_to_json(value)
        elif name == "project":
            cluster[name] = _project_choice(value, directory)
        elif name == "seed":
            if not isinstance(value, str | os.PathLike):
                raise TypeError(f"Invalid seed: expected the path of a folder, got {value!r}.")
            cluster[name] = str((directory / value).resolve())
        elif name == "trace":
            trace = _trace_folder(value, directory)
        elif name in ("brokers", "port"):
            cluster[name] = _expect(name, value, int, "an integer")
        elif name == "schema_registry_port":
            cluster["schemaRegistryPort"] = _expect(name, value, int, "an integer")
        elif name == "mqtt_port":
            cluster["mqttPort"] = _expect(name, value, int, "an integer")
        elif name == "mqtt_routes":
            cluster["mqttRoutes"] = _routes_to_json(value)
        elif name == "config":
            cluster[name] = config_to_json(value)
        elif name == "users":
            cluster[name] = _users_to_json(value)
        else:
            key = "schemaRegistry" if name == "schema_registry" else name
            cluster[key] = _expect(name, value, bool, "a boolean")
    return Options(topics, {name: value for name, value in cluster.items() if value != {}}, trace)


def _project_choice(project: object, directory: Path) -> str | bool:
    if not isinstance(project, bool | str | os.PathLike):
        raise TypeError(
            f"Invalid project: expected the path of a folder or False, got {project!r}."
        )
    return project if isinstance(project, bool) else str((directory / project).resolve())


def _trace_folder(trace: object, directory: Path) -> str:
    if not isinstance(trace, bool | str | os.PathLike):
        raise TypeError(f"Invalid trace: expected the path of a folder or a bool, got {trace!r}.")
    if isinstance(trace, bool):
        return str(Path(DEFAULT_TRACE_FOLDER).resolve()) if trace else ""
    return str((directory / trace).resolve()) if trace else ""


def topics_to_json(topics: object) -> dict[str, object]:
    if isinstance(topics, str | bytes) or not isinstance(topics, Iterable):
        raise TypeError(
            'Invalid topics: expected names such as ["orders"], or a mapping such as '
            f'{{"orders": 3}}, got {topics!r}.'
        )
    bare: Topic = {}
    entries = topics.items() if isinstance(topics, Mapping) else ((name, bare) for name in topics)
    return {
        _expect("topic name", name, str, "a string"): _topic_to_json(name, topic)
        for name, topic in entries
    }


def config_to_json(config: object) -> dict[str, str]:
    if not isinstance(config, Mapping):
        raise TypeError(f"Invalid config: expected a mapping of keys to values, got {config!r}.")
    return {key: _config_value(key, value) for key, value in config.items()}


def _config_value(key: str, value: object) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, str | int | float):
        return str(value)
    hint = " In TOML, put quotes around a key with dots." if isinstance(value, Mapping) else ""
    raise TypeError(
        f"Invalid value for {key}: expected a string, number or boolean, got {value!r}.{hint}"
    )


def _topic_to_json(name: str, topic: object) -> object:
    if not isinstance(topic, Mapping):
        return _expect(f"topic {name}", topic, int, "a partition count or a mapping")
    for key in topic:
        if key not in ("partitions", "config"):
            raise TypeError(
                f"Unknown setting {key} of topic {name}: expected partitions or config. In TOML, "
                "put quotes around a name with dots."
            )
    settings: dict[str, object] = {"config": config_to_json(topic.get("config", {}))}
    if "partitions" in topic:
        count = topic["partitions"]
        settings["partitions"] = _expect(f"partitions of {name}", count, int, "an integer")
    return settings


def _routes_to_json(routes: object) -> list[str]:
    if isinstance(routes, str | bytes) or not isinstance(routes, Sequence):
        raise TypeError(
            f'Invalid mqtt_routes: expected a list such as ["a/# => readings"], got {routes!r}.'
        )
    return [_expect("MQTT route", route, str, "a string") for route in routes]


def _users_to_json(users: object) -> dict[str, str]:
    if isinstance(users, Mapping) and all(isinstance(value, str) for value in users.values()):
        return dict(users)
    # The message omits the value, because it contains passwords.
    raise TypeError("Invalid users: expected a mapping of names to passwords, which are strings.")


def _expect[Value](name: str, value: object, kind: type[Value], expected: str) -> Value:
    if isinstance(value, kind) and (kind is bool or not isinstance(value, bool)):
        return value
    raise TypeError(f"Invalid {name}: expected {expected}, got {value!r}.")
