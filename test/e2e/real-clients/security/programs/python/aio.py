# Authenticates with aiokafka, creates a topic, produces a record and consumes it in a group.
import asyncio

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from aiokafka.abc import AbstractTokenProvider
from aiokafka.admin import AIOKafkaAdminClient, NewTopic
from aiokafka.errors import for_code
from aiokafka.helpers import create_ssl_context

from told import answer, told

WAIT = 15


class Token(AbstractTokenProvider):
    def __init__(self, text):
        self._text = text

    async def token(self):
        return self._text


async def steps(settings):
    common = {
        "bootstrap_servers": settings["bootstrap"],
        "security_protocol": "SASL_SSL",
        "sasl_mechanism": settings["mechanism"],
        "ssl_context": create_ssl_context(cafile=settings["ca"]),
    }
    if settings["mechanism"] == "OAUTHBEARER":
        common["sasl_oauth_token_provider"] = Token(settings["token"])
    else:
        common["sasl_plain_username"] = settings["user"]
        common["sasl_plain_password"] = settings["password"]
    admin = AIOKafkaAdminClient(**common)
    await admin.start()
    created = await admin.create_topics([NewTopic(settings["topic"], 1, 1)])
    for _, code, *text in created.topic_errors:
        if code != 0:
            raise for_code(code)(*text)
    producer = AIOKafkaProducer(**common)
    await producer.start()
    await producer.send_and_wait(settings["topic"], b"in")
    consumer = AIOKafkaConsumer(
        settings["topic"], **common, group_id=settings["group"], auto_offset_reset="earliest"
    )
    await consumer.start()
    message = await asyncio.wait_for(consumer.getone(), WAIT)
    await consumer.commit()
    return [message.value.decode()]


answer(lambda settings: asyncio.run(steps(settings)), told())
