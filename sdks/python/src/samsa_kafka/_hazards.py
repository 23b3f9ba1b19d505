"""Hazards: things that a healthy Kafka cluster may do to a client, but rarely does in a test."""

import builtins
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any, Literal

from ._clusters import Lease
from ._control import without_none
from ._errors import SamsaError

__tracebackhide__ = True

type HazardKind = Literal[
    "redeliver", "lost-ack", "skew", "gaps", "tombstones", "duplicates", "failed-send", "malformed"
]


@dataclass(frozen=True)
class RecordPosition:
    topic: str
    partition: int
    offset: int


@dataclass(frozen=True)
class HazardEvent(RecordPosition):
    """One occasion on which a hazard fired. The position is that of the affected record."""

    kind: HazardKind
    client_id: str
    group: str | None
    outcome: str
    """What has happened since, such as "redelivered", "written-twice" or "deduplicated"."""
    commit_error: str | None
    """For "redeliver": the Kafka error with which the removed member's commit was rejected."""
    is_idempotent: bool | None
    """For "lost-ack": whether the producer was idempotent."""
    other: RecordPosition | None
    """The record that is the second copy ("lost-ack"), or that was delivered first ("skew")."""
    message: str
    """What happened."""
    advice: str
    """What an application that fails after this event probably needs."""
    time: int = 0
    """When the hazard fired, in milliseconds since the epoch on the real clock."""


@dataclass(frozen=True)
class HazardSkip:
    """Explains why a hazard did not affect a client or topic that its options select."""

    reason: str
    message: str
    group: str | None
    client_id: str | None
    topic: str | None


class Hazard:
    """A hazard that a test has added.

    Its properties show the broker's current state, or the final one if the hazard has ended.
    """

    def __init__(self, lease: Lease, fields: Mapping[str, Any]) -> None:
        self.id: int = fields["id"]
        self.kind: HazardKind = fields["kind"]
        self.options: Mapping[str, Any] = fields["options"]
        """The options in the control port's format."""
        self._lease = lease
        self._fields = fields
        lease.cluster.counters.append(self._refresh)

    @property
    def fired(self) -> int:
        """The number of times that the hazard has fired."""
        self._refresh()
        return int(self._fields["fired"])

    @property
    def events(self) -> list[HazardEvent]:
        """The latest 1,000 events, oldest first."""
        self._refresh()
        return [_event_from_json(fields) for fields in self._fields["events"]]

    @property
    def skipped(self) -> list[HazardSkip]:
        """The clients and topics that the hazard could not affect."""
        self._refresh()
        return [_skip_from_json(fields) for fields in self._fields["skipped"]]

    @property
    def not_tried(self) -> str | None:
        """Why the hazard has not taken effect, or None if it has."""
        self._refresh()
        reason: str | None = self._fields["notTried"]
        return reason

    def remove(self) -> None:
        """Turns the hazard off if it is still active, and releases the records that it holds."""
        if self._refresh():
            self._lease.call("DELETE", f"/hazards/{self.id}")

    def __repr__(self) -> str:
        return f"Hazard(id={self.id}, kind={self.kind!r}, options={self.options!r})"

    def _refresh(self) -> bool:
        """Returns whether the hazard is still active."""
        if not self._lease.is_open():
            return False
        try:
            self._fields = self._lease.call("GET", f"/hazards/{self.id}")
        except SamsaError:
            if any(fields["id"] == self.id for fields in self._lease.call("GET", "/hazards")):
                raise
            return False
        return True


class Hazards:
    def __init__(self, lease: Lease) -> None:
        self._lease = lease

    def add(
        self,
        kind: HazardKind,
        *,
        group: str | None = None,
        topic: str | None = None,
        client_id: str | None = None,
        spare: Iterable[str] | None = None,
        spare_topics: Iterable[str] | None = None,
        spare_readers: Iterable[str] | None = None,
        spare_groups: Iterable[str] | None = None,
        hide: Literal["even", "odd"] | None = None,
    ) -> Hazard:
        """Turns a hazard on until the next reset.

        - "redeliver": a consumer is removed from its group after a record, and reads it again.
        - "lost-ack": a batch is written, but the producer's connection closes before the response.
        - "skew": some partitions reach a consumer later. `hide` selects them (default: "even").
        - "gaps": each batch is followed by an offset that has no record.
        - "tombstones": each batch of `topic` is preceded by a tombstone for its first key.
        - "duplicates": each batch of `topic` is preceded by a copy of its first record.
        - "failed-send": a topic's first write is rejected while a group has uncommitted records.
        - "malformed": the first JSON record of `topic` is preceded by a truncated copy.

        `group`, `topic` and `client_id` limit the hazard. `spare` exempts client IDs,
        `spare_topics` topics, `spare_readers` the consumers of topics, and `spare_groups` groups.
        These four and `topic` take * and ? as wildcards.
        """
        for name, given in (
            ("spare", spare),
            ("spare_topics", spare_topics),
            ("spare_readers", spare_readers),
            ("spare_groups", spare_groups),
        ):
            if isinstance(given, str):
                raise TypeError(
                    f"Invalid {name}: expected a list such as [{given!r}], got a string."
                )
        rule = {
            "kind": kind,
            "group": group,
            "topic": topic,
            "clientId": client_id,
            "spare": None if spare is None else [*spare],
            "spareTopics": None if spare_topics is None else [*spare_topics],
            "spareReaders": None if spare_readers is None else [*spare_readers],
            "spareGroups": None if spare_groups is None else [*spare_groups],
            "hide": hide,
        }
        return Hazard(self._lease, self._lease.call("POST", "/hazards", without_none(rule)))

    def list(self) -> builtins.list[Hazard]:
        """Returns the active hazards."""
        return [Hazard(self._lease, fields) for fields in self._lease.call("GET", "/hazards")]

    def clear(self) -> None:
        """Removes all hazards."""
        self._lease.cluster.read_counts()
        self._lease.call("DELETE", "/hazards")


def _event_from_json(fields: Mapping[str, Any]) -> HazardEvent:
    other = fields.get("other")
    return HazardEvent(
        topic=fields["topic"],
        partition=fields["partition"],
        offset=fields["offset"],
        kind=fields["kind"],
        client_id=fields["clientId"],
        group=fields.get("group"),
        outcome=fields["outcome"],
        commit_error=fields.get("commitError"),
        is_idempotent=fields.get("isIdempotent"),
        other=other and RecordPosition(other["topic"], other["partition"], other["offset"]),
        message=fields["message"],
        advice=fields["advice"],
        time=fields.get("time", 0),
    )


def _skip_from_json(fields: Mapping[str, Any]) -> HazardSkip:
    return HazardSkip(
        reason=fields["reason"],
        message=fields["message"],
        group=fields.get("group"),
        client_id=fields.get("clientId"),
        topic=fields.get("topic"),
    )
