"""Converts Python's ways to write a duration into those of the control port."""

import math
from datetime import timedelta
from typing import TypeAlias

Duration: TypeAlias = float | timedelta | str
"""Seconds, a timedelta, or a string such as "500ms", "30s", "10m", "2h" or "7d"."""

Timeout: TypeAlias = float | timedelta
"""Seconds or a timedelta."""

DEFAULT_TIMEOUT = 10.0
# Node's timers do not support longer delays.
MAX_TIMEOUT_MS = 2**31 - 1


def duration_to_json(name: str, duration: Duration) -> int | str:
    return duration if isinstance(duration, str) else _milliseconds(name, duration)


def timeout_to_ms(timeout: Timeout) -> int:
    return min(_milliseconds("timeout", timeout), MAX_TIMEOUT_MS)


def _milliseconds(name: str, value: object) -> int:
    seconds = value.total_seconds() if isinstance(value, timedelta) else value
    if isinstance(seconds, bool) or not isinstance(seconds, int | float):
        raise TypeError(f"Invalid {name}: expected seconds or a timedelta, got {value!r}.")
    if not 0 <= seconds < math.inf:
        raise ValueError(f"Invalid {name}: expected a finite time of at least 0, got {value!r}.")
    return round(seconds * 1000)
