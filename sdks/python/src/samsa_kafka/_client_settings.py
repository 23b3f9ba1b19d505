"""The settings with which Kafka clients connect to the broker."""

from dataclasses import dataclass
from typing import Any

# The keyword arguments of kafka-python and aiokafka that correspond to librdkafka's properties.
_KEYWORDS = {
    "security.protocol": "security_protocol",
    "sasl.mechanisms": "sasl_mechanism",
    "sasl.username": "sasl_plain_username",
    "sasl.password": "sasl_plain_password",
}


@dataclass(frozen=True)
class ClientSettings:
    """The address, credentials and CA certificate, in the format of each client library."""

    librdkafka: dict[str, Any]
    """For confluent-kafka, as in `Producer(settings.librdkafka)`."""
    java: dict[str, str]
    """Properties for Apache Kafka's Java clients."""

    @property
    def kafka_python(self) -> dict[str, Any]:
        """For kafka-python, as in `KafkaProducer(**settings.kafka_python)`."""
        given = self.librdkafka
        keywords = {keyword: given[key] for key, keyword in _KEYWORDS.items() if key in given}
        keywords["bootstrap_servers"] = given["bootstrap.servers"].split(",")
        if "ssl.ca.pem" in given:
            # Python can be built without this module.
            import ssl

            keywords["ssl_context"] = ssl.create_default_context(cadata=given["ssl.ca.pem"])
        return keywords

    @property
    def aiokafka(self) -> dict[str, Any]:
        """For aiokafka, as in `AIOKafkaProducer(**settings.aiokafka)`."""
        return self.kafka_python
