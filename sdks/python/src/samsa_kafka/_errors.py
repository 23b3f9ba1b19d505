"""The package's exceptions."""


class SamsaError(Exception):
    """The broker could not be started or reached, or it rejected a call."""

    __module__ = "samsa_kafka"


class WaitTimeout(SamsaError, AssertionError):
    """A wait timed out. The message describes what the broker saw instead.

    It is an AssertionError, so that test runners report a failed test rather than an error.
    """

    __module__ = "samsa_kafka"
    _has_blocked_loop = False
