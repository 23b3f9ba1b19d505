# Builds librdkafka's TLS and SASL properties from the environment variables that `samsa run` sets.
import os

NAMES = {
    "KAFKA_SECURITY_PROTOCOL": "security.protocol",
    "KAFKA_SASL_MECHANISM": "sasl.mechanisms",
    "KAFKA_SASL_USERNAME": "sasl.username",
    "KAFKA_SASL_PASSWORD": "sasl.password",
    "KAFKA_SSL_CA_LOCATION": "ssl.ca.location",
}
LOGIN = {property: os.environ[name] for name, property in NAMES.items() if name in os.environ}
