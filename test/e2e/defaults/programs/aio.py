"""The applications with aiokafka. Each has its own event loop."""
import asyncio

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from host import serve


def consume(brokers, topic):
    async def start():
        consumer = AIOKafkaConsumer(topic, bootstrap_servers=brokers, group_id=topic)
        await consumer.start()
        return consumer

    loop = asyncio.new_event_loop()
    consumer = loop.run_until_complete(start())
    while True:
        yield loop.run_until_complete(consumer.getone()).value


async def send(brokers, topic):
    async with AIOKafkaProducer(bootstrap_servers=brokers) as producer:
        await producer.send_and_wait(topic, b"sent")


serve({"consume": consume, "send": lambda *args: asyncio.run(send(*args))})
