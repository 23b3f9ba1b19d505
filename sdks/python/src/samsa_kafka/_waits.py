"""Checks the criteria of a wait, and waits with predicates, which the broker cannot evaluate."""

import contextlib
import enum
import inspect
import selectors
from collections.abc import Callable, Iterable, Mapping
from datetime import UTC, date, datetime, time
from decimal import Decimal
from typing import Any, Final
from uuid import UUID

from ._clusters import Lease
from ._control import Fields, LineStream, PendingResponse
from ._duration import MAX_TIMEOUT_MS
from ._errors import SamsaError, WaitTimeout
from ._records import DECODE, Record, header_pairs, record_from_json
from ._source import predicate_text

__tracebackhide__ = True

Predicate = Callable[[Record], object] | Callable[[Record, list[Record]], object]

# A record count that no topic reaches.
_NEVER = 2**31
# A trace shows a wait with a predicate once, without the calls that it consists of.
_UNTRACED: Fields = {"trace": "false"}
# A double cannot represent all larger integers.
MAX_EXACT_INTEGER = 2**53 - 1


class _Unspecified(enum.Enum):
    ANY = enum.auto()


ANY: Final = _Unspecified.ANY
type Text = str | bytes | _Unspecified | None
"""The key or value to wait for. Unlike None, ANY matches every record."""


def header_texts(headers: object) -> dict[str, object]:
    return {name: as_text(content) for name, content in header_pairs(headers)}


def as_text(content: object) -> object:
    """Decodes bytes if they are valid UTF-8, because the broker compares text."""
    with contextlib.suppress(UnicodeDecodeError):
        return content.decode() if isinstance(content, bytes) else content
    return content


def has_typed_values(value: object) -> bool:
    """Whether the criteria have a value with several JSON forms, which the broker cannot match."""
    if isinstance(value, Mapping | list | tuple):
        return any(map(has_typed_values, value.values() if isinstance(value, Mapping) else value))
    return isinstance(value, date | time | Decimal | UUID)


def matches_fields(fields: Fields) -> Predicate:
    def matches(record: Record) -> bool:
        parts = [getattr(record, name.replace("Key", "_key")) for name in fields]
        try:
            return _contains([one() if callable(one) else one for one in parts], [*fields.values()])
        except ValueError, ArithmeticError:
            # The record cannot be decoded, or a field has another type.
            return False

    return matches


def _contains(actual: Any, wanted: object) -> bool:
    if isinstance(wanted, Mapping):
        return isinstance(actual, Mapping) and all(
            name in actual and _contains(actual[name], one) for name, one in wanted.items()
        )
    if isinstance(wanted, list | tuple):
        is_alike = isinstance(actual, list) and len(actual) == len(wanted)
        return is_alike and all(map(_contains, actual, wanted, strict=True))
    if isinstance(wanted, date | time):
        actual = type(wanted).fromisoformat(str(actual).replace("Z", "+00:00"))
    elif isinstance(wanted, Decimal | UUID):
        actual = type(wanted)(str(actual))
    if isinstance(wanted, datetime):
        # As in produce(), a time without a zone is in UTC.
        actual, wanted = (at.replace(tzinfo=at.tzinfo or UTC) for at in (actual, wanted))
    return bool(actual == wanted) and isinstance(actual, bool) == isinstance(wanted, bool)


def check_fields(fields: Fields) -> None:
    """Rejects criteria that the broker cannot compare exactly."""
    headers = fields.get("headers", {})
    assert isinstance(headers, Mapping)
    texts = [(name, fields.get(name)) for name in ("key", "value")]
    texts += [(f"header {name}", text) for name, text in headers.items()]
    for name, text in texts:
        if text is not None and not isinstance(text, str):
            raise TypeError(
                f"Invalid {name}: expected a string, got {text!r}. Use json= to match fields "
                "of the value, or a predicate to match bytes."
            )
    _check_integers(fields.get("json"))


def _check_integers(value: object) -> None:
    if isinstance(value, Mapping | list | tuple):
        for item in value.values() if isinstance(value, Mapping) else value:
            _check_integers(item)
    elif isinstance(value, int) and abs(value) > MAX_EXACT_INTEGER:
        raise ValueError(
            f"Invalid json: the integer {value} is too large for an exact comparison. Use a "
            f'predicate, such as lambda record: record.json()["id"] == {value}.'
        )


def wait_for_match(
    lease: Lease, topic_path: str, matches: Predicate, count: int, timeout_ms: int
) -> Record:
    """Returns the record with which `count` records of the topic satisfy `matches`."""
    if not callable(matches) or inspect.iscoroutinefunction(matches):
        raise TypeError(
            f"Invalid predicate: expected a function that is not async, got {matches!r}. To match "
            "a field, use key=, value=, json= or headers=."
        )
    counted = _wait_in_steps(lease, topic_path, matches, count, timeout_ms)
    for record in counted:
        place = {"partition": record.partition, "offset": record.offset}
        lease.call("POST", f"{topic_path}/returned", place)
    return counted[-1]


def _wait_in_steps(
    lease: Lease, topic_path: str, matches: Predicate, count: int, timeout_ms: int
) -> list[Record]:
    # With a filter, the broker does not count the record of a wait as returned to the test.
    applied = {"filter": predicate_text(matches)}

    def wait_for_count(
        count: int, wait_ms: int, query: Fields
    ) -> contextlib.closing[PendingResponse]:
        body = {"count": count, "timeoutMs": wait_ms}
        return contextlib.closing(
            lease.send("POST", f"{topic_path}/wait", body, query=query, wait_ms=wait_ms)
        )

    def read_records() -> list[Record]:
        lines = lease.call("GET", f"{topic_path}/records", query={**_UNTRACED, **DECODE})
        return [record_from_json(each) for each in lines]

    def find_before(deadline: PendingResponse) -> list[Record] | None:
        with wait_for_count(1, MAX_TIMEOUT_MS, {**applied, **_UNTRACED}) as arrival:
            if _is_first_to_respond(deadline, arrival):
                return None
            arrival.read()
        # The stream has no fixed order, but the first existing match must win.
        known = _by_place(read_records())
        if (found := find_in(known)) is not None:
            return found
        query = {"follow": "true", **DECODE}
        with contextlib.closing(lease.stream(f"{topic_path}/records", query)) as stream:
            while not _is_first_to_respond(deadline, stream):
                if (lines := stream.read()) is None:
                    # The response to the deadline says why.
                    break
                arrived = _by_place(map(record_from_json, lines))
                if all(known.get(place) == record for place, record in arrived.items()):
                    continue
                known.update(arrived)
                if find_in(known) is not None:
                    # The stream does not report the records that a reset or a deletion removes.
                    known = _by_place(read_records())
                    if (found := find_in(known)) is not None:
                        return found
        return None

    def find_in(known: Mapping[tuple[int, int], Record]) -> list[Record] | None:
        return _find([known[place] for place in sorted(known)], matches, count)

    # A wait that cannot succeed is the deadline. The broker extends it while a hazard holds records
    # back, and writes its error message. A test's frozen clock does not affect it.
    with wait_for_count(_NEVER, timeout_ms, applied) as deadline:
        if (found := find_before(deadline)) is not None:
            return found
        try:
            deadline.read()
        except WaitTimeout as error:
            timeout = error
    # On a busy machine, the deadline can pass before the first read.
    try:
        records = read_records()
    except SamsaError:
        # The timeout's message says why, such as a missing topic or a stopped broker.
        records = []
    if (found := _find(records, matches, count)) is not None:
        return found
    raise timeout


def _by_place(records: Iterable[Record]) -> dict[tuple[int, int], Record]:
    return {(record.partition, record.offset): record for record in records}


def _is_first_to_respond(deadline: PendingResponse, other: PendingResponse | LineStream) -> bool:
    with selectors.DefaultSelector() as selector:
        selector.register(deadline, selectors.EVENT_READ)
        selector.register(other, selectors.EVENT_READ)
        ready = [key.fileobj for key, _ in selector.select(min(deadline.timeout_seconds, 86_400))]
    return deadline in ready or not ready


def _find(records: list[Record], matches: Callable[..., object], count: int) -> list[Record] | None:
    """Returns the first `count` matching records, if there are as many."""
    so_far: list[Record] = []
    counted: list[Record] = []
    more = [so_far] if _requires_second_argument(matches) else []
    for record in records:
        so_far.append(record)
        if matches(record, *more):
            counted.append(record)
            if len(counted) >= count:
                return counted
    return None


def _requires_second_argument(function: Callable[..., object]) -> bool:
    """An optional parameter does not count, because `lambda record, key=key:` binds a variable."""
    try:
        # A decorator may supply some arguments of the function that it wraps.
        inspect.signature(function, follow_wrapped=False).bind(None)
    except TypeError:
        return True
    except ValueError:
        # Some built-in functions have no signature.
        return False
    return False
