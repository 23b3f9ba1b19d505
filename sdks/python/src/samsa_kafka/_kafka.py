"""The fixture through which a test controls its broker."""

import os
from collections.abc import Iterable, Mapping, Sequence
from difflib import get_close_matches
from pathlib import Path
from types import TracebackType
from typing import TYPE_CHECKING, Literal

from ._client_settings import ClientSettings
from ._clock import Clock
from ._clusters import Lease, open_lease, release_lease
from ._control import segment, with_python_names, without_none
from ._duration import DEFAULT_TIMEOUT, Timeout, timeout_to_ms
from ._errors import SamsaError, WaitTimeout
from ._faults import Faults
from ._findings import Finding, finding_from_json
from ._hazards import Hazards
from ._options import Config, Topics, config_to_json, parse_options, topics_to_json
from ._records import (
    DECODE,
    Headers,
    NewRecord,
    Partitioner,
    Record,
    SchemaChoice,
    has_schema_id,
    record_from_json,
    record_to_json,
)
from ._requests import Request, request_from_json
from ._waits import (
    ANY,
    Predicate,
    Text,
    as_text,
    check_fields,
    has_typed_values,
    header_texts,
    matches_fields,
    wait_for_match,
)

__tracebackhide__ = True


def start_kafka(
    *,
    topics: Topics | None = None,
    project: bool | str | os.PathLike[str] | None = None,
    seed: str | os.PathLike[str] | None = None,
    brokers: int | None = None,
    config: Config | None = None,
    users: Mapping[str, str] | None = None,
    tls: bool | None = None,
    schema_registry: bool | None = None,
    port: int | None = None,
    schema_registry_port: int | None = None,
    mqtt: bool | None = None,
    mqtt_routes: Sequence[str] | None = None,
    mqtt_port: int | None = None,
    trace: bool | str | os.PathLike[str] | None = None,
) -> Kafka:
    """Returns a running in-memory broker. Use it in a `with` statement, or call `stop()`.

    Each call gets a separate broker, but one with no options other than `topics` is reset and
    reused after `stop()`. If the `with` block raises an exception, the broker's diagnostics are
    added to it as a note.

    Args:
        topics: The topics that exist after each reset, such as `["orders"]` or `{"orders": 3}`.
        project: The folder whose samsa.yaml gives the broker its settings, topics and schemas, or
            False for none (default: the nearest project).
        seed: A seed folder, which is loaded now and after each reset.
        brokers: The number of brokers, from 1 to 7 (default: 1).
        config: Broker configuration keys, such as `{"auto.create.topics.enable": False}`.
        users: SASL users and their passwords (default: no authentication).
        tls: Whether clients must use TLS (default: no).
        schema_registry: Whether to start a schema registry (default: if there are schemas).
        port: The port on localhost. Further brokers take the next ports (default: free ports).
        schema_registry_port: Starts a schema registry on this port (default: a free port).
        mqtt: Whether to open an MQTT port (default: only with mqtt_routes or mqtt_port).
        mqtt_routes: The MQTT port's routes, such as `["meters/+/power => readings key={1}"]`.
        mqtt_port: Accepts MQTT clients on this port (default: a free port).
        trace: The folder for HTML timelines, or True for samsa-traces (default: no tracing).
    """
    given = {
        "topics": topics,
        "project": project,
        "seed": seed,
        "brokers": brokers,
        "config": config,
        "users": users,
        "tls": tls,
        "schema_registry": schema_registry,
        "port": port,
        "schema_registry_port": schema_registry_port,
        "mqtt": mqtt,
        "mqtt_routes": mqtt_routes,
        "mqtt_port": mqtt_port,
        "trace": trace,
    }
    return Kafka(open_lease(parse_options(given, Path())))


class Kafka:
    """A running broker or cluster. Get one from the pytest fixture `kafka` or from `start_kafka`.

    Methods raise SamsaError if the broker rejects a call, and waits raise WaitTimeout. Timeouts are
    in seconds.
    """

    def __init__(self, lease: Lease) -> None:
        self._lease = lease
        status = lease.call("GET", "/status")
        self.bootstrap_servers: str = status["bootstrapServers"]
        """The address for clients. With several brokers, a comma-separated list."""
        self._schema_registry_url: str | None = status.get("schemaRegistryUrl")
        self._mqtt_url: str | None = status.get("mqttUrl")
        self.clock = Clock(lease)
        """Reads and advances the broker's clock."""
        self.faults = Faults(lease)
        """The rules that make selected requests fail."""
        self.hazards = Hazards(lease)
        """Things that a healthy Kafka cluster may do to a client, such as redelivering a record."""

    @property
    def schema_registry_url(self) -> str:
        """The URL of the schema registry. Raises SamsaError if none is running."""
        if self._schema_registry_url is None:
            raise SamsaError("No schema registry is running. Set the option schema_registry.")
        return self._schema_registry_url

    @property
    def mqtt_url(self) -> str:
        """The MQTT port's URL, such as mqtt://127.0.0.1:1883. Raises SamsaError if none is open."""
        if self._mqtt_url is None:
            raise SamsaError("No MQTT port is open. Set the option mqtt or mqtt_routes.")
        return self._mqtt_url

    def client_settings(
        self,
        user: str | None = None,
        *,
        mechanism: Literal["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] = "PLAIN",
    ) -> ClientSettings:
        """Returns the settings that connect a client as `user`, by default the first user."""
        query = {"user": user, "mechanism": mechanism}
        settings = self._lease.call("GET", "/client-settings", query=query)
        return ClientSettings(librdkafka=settings["librdkafka"], java=settings["java"])

    def create_topic(
        self, name: str, partitions: int | None = None, *, config: Config | None = None
    ) -> None:
        """Creates a topic, with one partition by default. The next reset deletes it.

        A topic that the project has declared with the same layout is accepted, and stays.
        """
        body = {"name": name, "partitions": partitions, "config": config_to_json(config or {})}
        self._lease.call("POST", "/topics", without_none(body))

    def declare_topics(self, topics: Topics, *, keep_records: bool = False) -> None:
        """Creates topics that a reset empties instead of deleting, like the `topics` option.

        The call replaces the earlier declarations by this object's methods. With `keep_records`,
        these topics keep the records that `declare_current_topics` has saved.
        """
        self._lease.declare(topics_to_json(topics), keep_records)

    def declare_current_topics(self, *, keep_records: bool = False) -> None:
        """Declares all topics that exist now, such as those that the application has created.

        With `keep_records`, each reset also restores the records that they have now.
        """
        self._lease.declare_current(keep_records)

    def produce(
        self,
        topic: str,
        value: object,
        *,
        key: object = None,
        headers: Headers | None = None,
        partition: int | None = None,
        timestamp: int | None = None,
        partitioner: Partitioner | None = None,
        key_schema: SchemaChoice | None = None,
        value_schema: SchemaChoice | None = None,
    ) -> None:
        """Produces one record, and creates the topic if it does not exist.

        Bytes and string values are sent unchanged. The subjects TOPIC-key and TOPIC-value encode
        everything else, which is text or JSON without them. The value None is a tombstone.
        `timestamp` is in milliseconds since the epoch (default: now, plus this test's advance).
        `partitioner="crc32"` chooses the same partition for a key as confluent-kafka does.

        `value_schema="orders-value"` encodes the value with that subject's latest schema, and
        `key_schema` does the same for the key.
        """
        if isinstance(value, NewRecord):
            raise TypeError("Invalid value: got a NewRecord. Pass it to produce_many() in a list.")
        record = NewRecord(
            value,
            key=key,
            headers=headers,
            partition=partition,
            timestamp=timestamp,
            partitioner=partitioner,
            key_schema=key_schema,
            value_schema=value_schema,
        )
        self.produce_many(topic, [record])

    def produce_many(self, topic: str, records: Iterable[object]) -> None:
        """Produces several records at once. Each item is a NewRecord, or just a value."""
        if isinstance(records, str | bytes | bytearray | Mapping):
            raise TypeError(
                f"Invalid records: expected a list, got {type(records).__name__}. Use produce() "
                "for a single record."
            )
        body = [
            record_to_json(each if isinstance(each, NewRecord) else NewRecord(each))
            for each in records
        ]
        self._lease.call("POST", f"{_topic_path(topic)}/records", body)

    def records(self, topic: str) -> list[Record]:
        """Returns the topic's committed records, sorted by partition and offset."""
        lines = self._lease.call("GET", f"{_topic_path(topic)}/records", query=DECODE)
        return [record_from_json(fields) for fields in lines]

    def wait_for(
        self,
        topic: str,
        matches: Predicate | None = None,
        *,
        key: Text = ANY,
        value: Text = ANY,
        json: object = None,
        decoded: object = None,
        decoded_key: object = None,
        headers: Headers | None = None,
        count: int | None = None,
        timeout: Timeout = DEFAULT_TIMEOUT,
    ) -> Record:
        """Returns the first matching record, whether it was written before or after the call.

        Select records either with the function `matches` or with fields: `key` and `value` must be
        equal, and the record must contain the given `json` fields and `headers`. With `count`, the
        call waits for that many matching records and returns the last of them. `decoded` and
        `decoded_key` are like `json`, for the results of the Record methods with those names.

        Without any of these, it returns the next record. That skips a seed's records, those that
        `produce` wrote before the test, and those that a wait has returned.

        If `matches` requires a second argument, it gets the records so far, including this one.
        `value=None` selects a tombstone, and `key=None` a record without a key.
        """
        path, timeout_ms = _topic_path(topic), timeout_to_ms(timeout)
        fields: dict[str, object] = {
            **{
                name: as_text(text)
                for name, text in (("key", key), ("value", value))
                if text is not ANY
            },
            **without_none(
                {
                    "json": json,
                    "decoded": decoded,
                    "decodedKey": decoded_key,
                    "headers": None if headers is None else header_texts(headers),
                }
            ),
        }
        if count is not None and (not isinstance(count, int) or count < 1):
            raise ValueError(f"Invalid count: expected an integer of at least 1, got {count!r}.")
        if matches is not None:
            if fields:
                raise TypeError(f"Pass either a predicate or {', '.join(fields)}, not both.")
            return wait_for_match(self._lease, path, matches, count or 1, timeout_ms)
        check_fields(fields)
        if has_typed_values([json, decoded, decoded_key]):
            return wait_for_match(self._lease, path, matches_fields(fields), count or 1, timeout_ms)
        body = {**fields, **without_none({"count": count}), "timeoutMs": timeout_ms}
        try:
            found = self._lease.call("POST", f"{path}/wait", body, query=DECODE, wait_ms=timeout_ms)
        except WaitTimeout as error:
            error.args = (f"{error}{self._schema_advice(topic, fields)}",)
            raise
        return record_from_json(found)

    def _schema_advice(self, topic: str, fields: Mapping[str, object]) -> str:
        """Explains a timeout whose report shows decoded records that appear to match."""
        undecoded = [name for name in ("key", "value", "json") if fields.get(name) is not None]
        try:
            records = self.records(topic) if undecoded else []
        except SamsaError:
            return ""
        for name in undecoded:
            part, decoded = ("key", "decoded_key") if name == "key" else ("value", "decoded")
            if any(has_schema_id(record, part) for record in records):
                return (
                    f"\nThe topic has {part}s with a schema ID. Use {decoded}= instead of {name}=."
                )
        return ""

    def wait_for_group(
        self, group: str, *, members: int | None = None, timeout: Timeout = DEFAULT_TIMEOUT
    ) -> None:
        """Waits until the group's consumers read from all their partitions, and miss no record.

        With `members`, it also waits until the group has exactly that many members.
        """
        self._wait_for_group(group, without_none({"until": "reading", "members": members}), timeout)

    def wait_for_no_lag(
        self, group: str | None = None, *, timeout: Timeout = DEFAULT_TIMEOUT
    ) -> None:
        """Waits until the group has committed all records of its topics.

        Without a group, waits until all groups have finished together, including those that have
        left during this test without committing what they received.
        """
        if group is None:
            wait_ms = timeout_to_ms(timeout)
            self._lease.call("POST", "/groups/wait", {"timeoutMs": wait_ms}, wait_ms=wait_ms)
        else:
            self._wait_for_group(group, {"until": "committed"}, timeout)

    def lag(self, group: str, *, timeout: Timeout = DEFAULT_TIMEOUT) -> int:
        """Returns the number of records that the group has not committed.

        Waits while the group is rebalancing or does not exist yet.
        """
        path, wait_ms = f"{_group_path(group)}/lag", timeout_to_ms(timeout)
        response = self._lease.call("GET", path, query={"timeoutMs": wait_ms}, wait_ms=wait_ms)
        return int(response["lag"])

    def stop_broker(self, broker_id: int) -> None:
        """Stops a broker. IDs start at 1. In a cluster, other brokers take over its partitions."""
        self._lease.call("POST", f"{_broker_path(broker_id)}/stop")

    def restart_broker(self, broker_id: int) -> None:
        """Stops a broker if it is running, and starts it again with its data."""
        self._lease.call("POST", f"{_broker_path(broker_id)}/restart")

    def move_leader(self, topic: str, partition: int, to: int) -> None:
        """Makes the broker `to` the leader of a partition, of which it must have a replica."""
        self._lease.call("POST", f"{_topic_path(topic)}/leader", {"partition": partition, "to": to})

    def requests(self, api: str | None = None) -> list[Request]:
        """Returns the clients' latest 10,000 requests since the last reset, oldest first.

        `api` selects one Kafka API, such as "Produce".
        """
        lines = self._lease.call("GET", "/requests", query={"api": api})
        return [request_from_json(fields) for fields in lines]

    def findings(self) -> list[Finding]:
        """Returns the probable bugs that the clients' requests have shown since the last reset."""
        return [finding_from_json(fields) for fields in self._lease.call("GET", "/findings")]

    def diagnostics(self, topic: str | None = None) -> str:
        """Returns a report for a failed test. With `topic`, it starts with the topic's records."""
        report = self._lease.call("GET", "/diagnostics", query={"topic": topic})
        return with_python_names(report["text"])

    def save_trace(self, title: str = "Trace") -> Path:
        """Writes the timeline since the last reset as one HTML file. Needs the `trace` option."""
        return self._lease.save_trace(title)

    def save_state(self) -> None:
        """Saves the topics, records, offsets, schemas, users, ACLs, quotas and configuration.

        Every reset returns to them, until this fixture stops or its pytest scope ends. A pytest
        fixture needs no such call, because resets return to what it has left.
        """
        self._lease.save_state()

    def reset(self, *, finished: bool = False) -> None:
        """Lets the application finish, empties the topics and restores the seed or saved state.

        Undeclared topics, offsets, schemas and faults are removed. Clients stay connected, and
        their consumers receive every later record. The clock does not move back. Pass
        `finished=True` if the application has no work left, to skip the wait for it.

        In pytest, it returns to the end of the finished set-ups that enclose the call.
        """
        self._lease.reset(finished)

    def stop(self) -> None:
        """Releases a broker from `start_kafka`. Does nothing if it was already released."""
        if self._lease.is_shared and self._lease.is_open():
            raise SamsaError(
                "pytest releases this broker at the end of the fixture's scope, so stop() cannot "
                "stop it. For an outage, call stop_broker(1)."
            )
        release_lease(self._lease)

    def __enter__(self) -> Kafka:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        try:
            if not isinstance(error, Exception):
                return
            parts = [self._lease.failure_report(error)]
            if self._lease.trace_folder and traceback is not None:
                file = Path(traceback.tb_frame.f_code.co_filename)
                place = f"{file.name}:{traceback.tb_lineno}"
                parts.append(self._lease.trace_failure(place, error, file))
            if report := "\n".join(filter(None, parts)):
                error.add_note(f"Samsa diagnostics:\n{report}")
        finally:
            release_lease(self._lease)

    def __repr__(self) -> str:
        return f"<Kafka {self.bootstrap_servers}>"

    if not TYPE_CHECKING:

        def __getattr__(self, name):
            """Suggests a name, as for Testcontainers' get_bootstrap_server. pytest would not."""
            public = [one for one in dir(self) if not one.startswith("_")]
            near = "".join(
                f" Did you mean {one}?" for one in get_close_matches(name, public, 1, 0.8)
            )
            raise AttributeError(f"'Kafka' object has no attribute {name!r}.{near}")

    def _wait_for_group(self, group: str, goal: Mapping[str, object], timeout: Timeout) -> None:
        wait_ms = timeout_to_ms(timeout)
        body = {**goal, "timeoutMs": wait_ms}
        self._lease.call("POST", f"{_group_path(group)}/wait", body, wait_ms=wait_ms)


def _topic_path(topic: str) -> str:
    return f"/topics/{segment('topic name', topic)}"


def _group_path(group: str) -> str:
    return f"/groups/{segment('group ID', group)}"


def _broker_path(broker_id: int) -> str:
    return f"/brokers/{segment('broker ID', str(broker_id))}"
