"""Waits for a record that satisfies a Python function, which the broker cannot evaluate."""

import contextlib
import inspect
import selectors
from collections.abc import Callable

from ._clusters import Lease
from ._control import PendingResponse
from ._duration import MAX_TIMEOUT_MS
from ._errors import SamsaError, WaitTimeout
from ._records import Record, record_from_json

__tracebackhide__ = True

Predicate = Callable[[Record], object]

# A record count that no topic reaches.
_NEVER = 2**31


def wait_for_match(
    lease: Lease, topic_path: str, matches: Predicate, count: int, timeout_ms: int
) -> Record:
    """Returns the record with which `count` records of the topic satisfy `matches`."""
    if not callable(matches) or inspect.iscoroutinefunction(matches):
        raise TypeError(
            f"Invalid predicate: expected a function that is not async, got {matches!r}. To match "
            "a field, use key=, value=, json= or headers=."
        )

    def wait_for_count(count: int, wait_ms: int) -> contextlib.closing[PendingResponse]:
        body = {"count": count, "timeoutMs": wait_ms}
        return contextlib.closing(lease.send("POST", f"{topic_path}/wait", body, wait_ms=wait_ms))

    def read_records() -> list[Record]:
        return [record_from_json(each) for each in lease.call("GET", f"{topic_path}/records")]

    # A wait that cannot succeed is the deadline. The broker extends it while a hazard holds records
    # back, and writes its error message. A test's frozen clock does not affect it.
    with wait_for_count(_NEVER, timeout_ms) as deadline:
        seen = 0
        while True:
            with wait_for_count(seen + 1, MAX_TIMEOUT_MS) as arrival:
                if _is_first_to_respond(deadline, arrival):
                    break
                arrival.read()
            records = read_records()
            if (found := _find(records, matches, count)) is not None:
                return found
            seen = len(records)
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


def _is_first_to_respond(deadline: PendingResponse, other: PendingResponse) -> bool:
    with selectors.DefaultSelector() as selector:
        selector.register(deadline, selectors.EVENT_READ)
        selector.register(other, selectors.EVENT_READ)
        ready = [key.fileobj for key, _ in selector.select(min(deadline.timeout_seconds, 86_400))]
    return deadline in ready or not ready


def _find(records: list[Record], matches: Predicate, count: int) -> Record | None:
    for record in records:
        if matches(record):
            count -= 1
            if count <= 0:
                return record
    return None
