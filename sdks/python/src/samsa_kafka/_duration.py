"""Converts Python's ways to write a duration into those of the control port."""

import math
import re
from datetime import timedelta

type Duration = float | timedelta | str
"""Seconds, a timedelta, or a string such as "500ms", "30s", "10m", "2h" or "7d"."""

type Timeout = float | timedelta
"""Seconds or a timedelta."""

DEFAULT_TIMEOUT = 10.0
# Node's timers do not support longer delays.
MAX_TIMEOUT_MS = 2**31 - 1
# A timeout or delay of this many seconds was probably meant as milliseconds.
IMPLAUSIBLE_SECONDS = 1000


def duration_to_json(name: str, duration: Duration) -> int | str:
    if not isinstance(duration, str):
        return _milliseconds(name, duration)
    # The broker would read a string without a unit as milliseconds.
    if not re.fullmatch(r"\d+(\.\d+)?(ms|s|m|h|d)", duration):
        raise ValueError(
            f"Invalid {name}: expected seconds, a timedelta or a string such as '500ms', '30s', "
            f"'10m', '2h' or '7d', got {duration!r}."
        )
    return duration


def reject_milliseconds(name: str, value: object) -> None:
    """Rejects a number that would make a test appear to hang."""
    if isinstance(value, int | float) and IMPLAUSIBLE_SECONDS <= value < math.inf:
        raise ValueError(
            f"Invalid {name} {value}: the unit is seconds, not milliseconds. Pass "
            f"{value / 1000:g}, or timedelta(seconds={value}) if you mean that long."
        )


def timeout_to_ms(timeout: Timeout) -> int:
    reject_milliseconds("timeout", timeout)
    return min(_milliseconds("timeout", timeout), MAX_TIMEOUT_MS)


def _milliseconds(name: str, value: object) -> int:
    seconds = value.total_seconds() if isinstance(value, timedelta) else value
    if isinstance(seconds, bool) or not isinstance(seconds, int | float):
        raise TypeError(f"Invalid {name}: expected seconds or a timedelta, got {value!r}.")
    if not 0 <= seconds < math.inf:
        raise ValueError(f"Invalid {name}: expected a finite time of at least 0, got {value!r}.")
    return round(seconds * 1000)
