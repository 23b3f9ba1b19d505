"""Reads and advances the broker's clock."""

from ._clusters import Lease
from ._duration import Duration, duration_to_json

__tracebackhide__ = True


class Clock:
    def __init__(self, lease: Lease) -> None:
        self._lease = lease

    def now(self) -> int:
        """Returns the broker's time in milliseconds since the epoch, like a record's timestamp."""
        return int(self._lease.call("GET", "/status")["now"])

    def advance(self, by: Duration, *, sessions: bool = False) -> None:
        """Moves the clock forward, and applies retention, compaction and expiration.

        Consumers stay in their groups, unless `sessions` is true and their session timeout passes.
        """
        body = {"advance": duration_to_json("duration", by), "sessions": sessions}
        self._lease.call("POST", "/clock", body)
