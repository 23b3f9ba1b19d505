"""A Kafka-compatible broker for tests. Use the `kafka` fixture in pytest, or `start_kafka`."""

from importlib import import_module
from typing import TYPE_CHECKING

__all__ = [
    "ClientSettings",
    "Duration",
    "Fault",
    "Finding",
    "Hazard",
    "HazardEvent",
    "HazardKind",
    "HazardSkip",
    "Kafka",
    "NewRecord",
    "Record",
    "RecordPosition",
    "Request",
    "SamsaError",
    "SentBatch",
    "Topic",
    "WaitTimeout",
    "start_kafka",
]

if TYPE_CHECKING:
    from ._client_settings import ClientSettings
    from ._duration import Duration
    from ._errors import SamsaError, WaitTimeout
    from ._faults import Fault
    from ._findings import Finding
    from ._hazards import Hazard, HazardEvent, HazardKind, HazardSkip, RecordPosition
    from ._kafka import Kafka, start_kafka
    from ._options import Topic
    from ._records import NewRecord, Record
    from ._requests import Request, SentBatch
else:
    # pytest imports this package in every run, so load the code only when a name is first used.
    _MODULES = {
        "ClientSettings": "_client_settings",
        "Duration": "_duration",
        "Fault": "_faults",
        "Finding": "_findings",
        "Hazard": "_hazards",
        "HazardEvent": "_hazards",
        "HazardKind": "_hazards",
        "HazardSkip": "_hazards",
        "Kafka": "_kafka",
        "NewRecord": "_records",
        "Record": "_records",
        "RecordPosition": "_hazards",
        "Request": "_requests",
        "SamsaError": "_errors",
        "SentBatch": "_requests",
        "Topic": "_options",
        "WaitTimeout": "_errors",
        "start_kafka": "_kafka",
    }

    def __getattr__(name):
        if name not in _MODULES:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return getattr(import_module(f".{_MODULES[name]}", __name__), name)

    def __dir__():
        return [*globals(), *__all__]
