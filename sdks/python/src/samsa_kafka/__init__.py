"""A Kafka-compatible broker for tests. Use the `kafka` fixture in pytest, or `start_kafka`."""

# pytest imports this package in every run, so load the code only when a name is first used.
lazy from ._client_settings import ClientSettings
lazy from ._duration import Duration
lazy from ._errors import SamsaError, WaitTimeout
lazy from ._faults import Fault
lazy from ._findings import Finding
lazy from ._hazards import Hazard, HazardEvent, HazardKind, HazardSkip, RecordPosition
lazy from ._kafka import Kafka, start_kafka
lazy from ._options import Topic
lazy from ._records import NewRecord, Record
lazy from ._requests import Request, SentBatch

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
