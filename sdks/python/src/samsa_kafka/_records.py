"""The records that tests read and produce, and their JSON form on the control port."""

import base64
import json
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field
from datetime import date, time
from decimal import Decimal
from typing import Any, Literal
from uuid import UUID

from ._control import Fields, without_none

__tracebackhide__ = True

type Headers = Mapping[str, str | bytes | None] | Sequence[tuple[str, str | bytes | None]]
"""A mapping, or (name, value) pairs as in the Kafka clients, in which a name may repeat."""
type Partitioner = Literal["murmur2", "crc32", "fnv1a"]
type SchemaChoice = str | Mapping[str, str | int]
"""A subject, or a mapping with "subject", and optionally "version" and a Protobuf "message"."""

DECODE: Fields = {"decode": "true"}


@dataclass(frozen=True)
class Record:
    """A record in a topic. `key`, `value` and `headers` are decoded as UTF-8.

    A key with a schema is its decoded string, or its JSON if it is not a string.
    """

    topic: str
    partition: int
    offset: int
    timestamp: int
    """Milliseconds since the epoch."""
    key: str | None
    value: str | None
    """None for a tombstone."""
    headers: Mapping[str, str | None] = field(hash=False)
    """If a name occurs several times, the last value wins."""
    key_bytes: bytes | None = field(repr=False)
    value_bytes: bytes | None = field(repr=False)
    header_bytes: Mapping[str, bytes | None] = field(repr=False, hash=False)

    def json(self) -> Any:
        """Parses the value as JSON, or raises ValueError. Returns None for a tombstone."""
        if self.value is None:
            return None
        try:
            return json.loads(self.value)
        except ValueError:
            detail = repr(self.value[:200])
            if has_schema_id(self, "value"):
                detail = "it has a schema ID. Use decoded()."
            raise ValueError(
                f"The value of the record in {self.topic}-{self.partition} at offset "
                f"{self.offset} is not valid JSON: {detail}"
            ) from None

    def decoded(self) -> Any:
        """Decodes the value with its Avro, Protobuf or JSON schema, or raises ValueError.

        Bytes are base64, and times are ISO 8601 strings. Returns None for a tombstone.
        """
        return None if self.value is None else self._decoded("value")

    def decoded_key(self) -> Any:
        """Like `decoded`, for the key. Returns None if the record has none."""
        return None if self.key is None else self._decoded("key")

    def _decoded(self, part: str) -> Any:
        decoding = getattr(self, "_decodings", {}).get(part) or {"error": "It has no schema ID."}
        if "json" in decoding:
            return json.loads(decoding["json"])
        raise ValueError(
            f"Cannot decode the {part} of the record in {self.topic}-{self.partition} at offset "
            f"{self.offset}. {decoding['error']}"
        )


@dataclass(frozen=True)
class NewRecord:
    """A record for `Kafka.produce_many`. The fields are the arguments of `Kafka.produce`."""

    value: object
    _: KW_ONLY
    key: object = None
    headers: Headers | None = None
    partition: int | None = None
    timestamp: int | None = None
    partitioner: Partitioner | None = None
    key_schema: SchemaChoice | None = None
    value_schema: SchemaChoice | None = None


def record_from_json(fields: Mapping[str, Any]) -> Record:
    binary_headers = fields.get("headersBase64", {})
    record = Record(
        topic=fields["topic"],
        partition=fields["partition"],
        offset=fields["offset"],
        timestamp=fields["timestamp"],
        key=fields["key"],
        value=fields["value"],
        headers=fields["headers"],
        key_bytes=_decode(fields["key"], fields.get("keyBase64")),
        value_bytes=_decode(fields["value"], fields.get("valueBase64")),
        header_bytes={
            name: _decode(text, binary_headers.get(name))
            for name, text in fields["headers"].items()
        },
    )
    decodings = {"key": fields.get("decodedKey"), "value": fields.get("decoded")}
    if any(decodings.values()):
        # This is not a field, so that dataclasses.asdict() returns only what Kafka stores.
        object.__setattr__(record, "_decodings", decodings)
    return record


def has_schema_id(record: Record, part: str) -> bool:
    """Returns whether the record's "key" or "value" starts with a schema ID."""
    return bool(getattr(record, "_decodings", {}).get(part))


def record_to_json(record: NewRecord) -> dict[str, object]:
    if not isinstance(record.timestamp, int | None):
        raise TypeError(
            "Invalid timestamp: expected an integer number of milliseconds since the epoch, such "
            f"as kafka.clock.now(), got {record.timestamp!r}."
        )
    fields = without_none(
        {
            "partition": record.partition,
            "timestamp": record.timestamp,
            "partitioner": record.partitioner,
        }
    )
    for name, content, schema in (
        ("key", record.key, record.key_schema),
        ("value", record.value, record.value_schema),
    ):
        if content is None:
            fields[name] = None
        elif schema is not None:
            fields[name] = schema_json(content)
            fields[f"{name}Schema"] = schema_json(schema)
        elif name == "key" and isinstance(content, str):
            # The subject TOPIC-key encodes text, but not bytes. encode() rejects lone surrogates.
            fields[name] = content.encode().decode()
        elif isinstance(content, str | bytes | bytearray | memoryview):
            fields[f"{name}Base64"] = _encode(content)
        else:
            fields[name] = _checked_json(f"record {name}", content)
    if record.headers is not None:
        fields["headersBase64"] = [
            (name, _encode_header(name, content)) for name, content in header_pairs(record.headers)
        ]
    return fields


def schema_json(content: object) -> object:
    """Converts content to the JSON form that the broker encodes with a schema."""
    return json.loads(json.dumps(content, default=_schema_form), parse_constant=str)


def _schema_form(value: object) -> object:
    if isinstance(value, bytes | bytearray | memoryview):
        # Without the mark, a schema's string field would store the base64 text.
        return {"$samsa.bytes": base64.b64encode(value).decode()}
    if isinstance(value, date | time):
        return value.isoformat()
    if isinstance(value, Decimal | UUID):
        return str(value)
    if isinstance(value, Mapping):
        return dict(value)
    raise TypeError(
        f"Cannot encode {value!r} with a schema: expected JSON values, bytes, dates, times, "
        "Decimal or UUID."
    )


def header_pairs(headers: object) -> list[tuple[str, object]]:
    if isinstance(headers, Iterable) and not isinstance(headers, str | bytes):
        pairs = list(headers.items() if isinstance(headers, Mapping) else headers)
        if all(isinstance(pair, tuple | list) and len(pair) == 2 for pair in pairs):
            return [
                (name.decode() if isinstance(name, bytes) else str(name), content)
                for name, content in pairs
            ]
    raise TypeError(f"Invalid headers: expected a mapping or (name, value) pairs, got {headers!r}.")


def _decode(text: str | None, encoded: str | None) -> bytes | None:
    if encoded is not None:
        return base64.b64decode(encoded)
    return None if text is None else text.encode()


def _encode_header(name: str, content: object) -> str | None:
    if content is None:
        return None
    if not isinstance(content, str | bytes | bytearray | memoryview):
        raise TypeError(f"Invalid header {name}: expected str or bytes, got {content!r}.")
    return _encode(content)


def _encode(content: str | bytes | bytearray | memoryview) -> str:
    data = content.encode() if isinstance(content, str) else bytes(content)
    return base64.b64encode(data).decode()


def _checked_json(name: str, content: object) -> object:
    try:
        return json.loads(json.dumps(content, allow_nan=False))
    except (TypeError, ValueError) as error:
        raise TypeError(
            f"Cannot send the {name} as JSON: {error}. Serialize it to str or bytes first."
        ) from None
