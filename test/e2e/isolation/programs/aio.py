"""The service with aiokafka."""
import asyncio
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition
from aiokafka.errors import KafkaError

brokers, mode, group, source, output = sys.argv[1:]


async def main():
    if mode == "manual":
        consumer = AIOKafkaConsumer(bootstrap_servers=brokers)
        consumer.assign([TopicPartition(source, 0), TopicPartition(source, 1)])
    else:
        consumer = AIOKafkaConsumer(source, bootstrap_servers=brokers, group_id=group)
    async with AIOKafkaProducer(bootstrap_servers=brokers) as producer, consumer:
        async for message in consumer:
            value = message.value.decode()
            print("received", value)
            for step in (1, 2):
                await asyncio.sleep(int(value.split(":")[step]) / 1000)
                try:
                    await producer.send_and_wait(output, f"{step}/{value}".encode())
                except KafkaError as error:
                    print(repr(error))


asyncio.run(main())
