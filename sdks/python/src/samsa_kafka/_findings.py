"""Probable bugs in an application, which the broker detects from its requests."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class Finding:
    """A probable bug in an application."""

    kind: str
    """Such as "two-partitioners" or "began-at-end"."""
    message: str
    """What happened. The wording may change between releases."""
    fix: str
    """What to change, in the settings of the client's library if it was recognized."""
    client_id: str
    group: str | None
    topic: str | None
    partition: int | None
    offset: int | None
    timestamp: int
    """Milliseconds since the epoch."""


def finding_from_json(fields: Mapping[str, Any]) -> Finding:
    return Finding(
        kind=fields["kind"],
        message=fields["message"],
        fix=fields["fix"],
        client_id=fields["clientId"],
        group=fields.get("group"),
        topic=fields.get("topic"),
        partition=fields.get("partition"),
        offset=fields.get("offset"),
        timestamp=fields["timestamp"],
    )
