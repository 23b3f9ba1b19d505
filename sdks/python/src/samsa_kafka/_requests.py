"""The requests that clients have sent to the broker."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class SentBatch:
    """A summary of one record batch in a Produce request."""

    topic: str
    partition: int
    records: int
    bytes: int
    compression: str
    producer_id: int
    """-1 if the producer is not idempotent."""
    base_sequence: int
    is_transactional: bool


@dataclass(frozen=True)
class Request:
    """A request as the broker decoded it."""

    api: str
    version: int
    client_id: str | None
    topics: list[str]
    body: Mapping[str, Any]
    """The request's fields, under their names in Kafka's protocol. Bytes are in base64."""
    batches: list[SentBatch]
    """The batches of a Produce request."""
    error: str | None
    """The name of the first error in the response."""


def request_from_json(fields: Mapping[str, Any]) -> Request:
    return Request(
        api=fields["api"],
        version=fields["version"],
        client_id=fields["clientId"],
        topics=fields["topics"],
        body=fields["body"],
        batches=[_batch_from_json(batch) for batch in fields["batches"]],
        error=fields["error"],
    )


def _batch_from_json(fields: Mapping[str, Any]) -> SentBatch:
    return SentBatch(
        topic=fields["topic"],
        partition=fields["partition"],
        records=fields["records"],
        bytes=fields["bytes"],
        compression=fields["compression"],
        producer_id=int(fields["producerId"]),
        base_sequence=fields["baseSequence"],
        is_transactional=fields["isTransactional"],
    )
