# Authenticates with kafka-python, creates a topic, produces a record and consumes it in a group.
from kafka import KafkaConsumer, KafkaProducer
from kafka.admin import KafkaAdminClient
from kafka.net.sasl.oauth import AbstractTokenProvider

from told import answer, told

WAIT_MS = 15000


class Token(AbstractTokenProvider):
    def __init__(self, text):
        super().__init__()
        self._text = text

    def token(self):
        return self._text


def play(settings):
    common = {
        "bootstrap_servers": settings["bootstrap"],
        "security_protocol": "SASL_SSL",
        "sasl_mechanism": settings["mechanism"],
        "ssl_cafile": settings["ca"],
    }
    if settings["mechanism"] == "OAUTHBEARER":
        common["sasl_oauth_token_provider"] = Token(settings["token"])
    else:
        common["sasl_plain_username"] = settings["user"]
        common["sasl_plain_password"] = settings["password"]
    admin = KafkaAdminClient(**common)
    admin.create_topics({settings["topic"]: {"num_partitions": 1, "replication_factor": 1}})
    producer = KafkaProducer(**common)
    producer.send(settings["topic"], b"in").get(WAIT_MS / 1000)
    consumer = KafkaConsumer(
        settings["topic"],
        **common,
        group_id=settings["group"],
        auto_offset_reset="earliest",
        consumer_timeout_ms=WAIT_MS,
    )
    for message in consumer:
        consumer.commit()
        return [message.value.decode()]
    return []


answer(play, told())
