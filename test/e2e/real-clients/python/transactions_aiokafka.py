"""Runs transactions with aiokafka, and prints the results as one line of JSON.

transactions_aiokafka.py HOST:PORT TOPIC GROUP
"""
import asyncio
import json
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition
from aiokafka.errors import ProducerFenced

server, topic, group = sys.argv[1:]
place = TopicPartition(topic, 0)


def producer():
    return AIOKafkaProducer(bootstrap_servers=server, transactional_id=topic)


async def write():
    first, second = producer(), producer()
    await first.start()
    for i in range(12):
        await first.begin_transaction()
        for j in range(3):
            await first.send_and_wait(topic, f"{i}-{j}".encode())
        if i == 6:
            await first.send_offsets_to_transaction({place: 7}, group)
        if i % 4 == 3:
            await first.abort_transaction()
        else:
            await first.commit_transaction()
    await first.begin_transaction()
    await first.send_and_wait(topic, b"3-zombie")
    await second.start()
    try:
        await first.commit_transaction()
        return False
    except ProducerFenced:
        return True
    finally:
        await second.stop()


async def main():
    fenced = await write()
    consumer = AIOKafkaConsumer(
        bootstrap_servers=server,
        group_id=group,
        enable_auto_commit=False,
        isolation_level="read_committed",
    )
    await consumer.start()
    consumer.assign([place])
    committed = await consumer.committed(place)
    await consumer.seek_to_beginning(place)
    end = (await consumer.end_offsets([place]))[place]
    values = []
    while await consumer.position(place) < end:
        for messages in (await consumer.getmany(timeout_ms=100)).values():
            values += [message.value.decode() for message in messages]
    await consumer.stop()
    aborted = sum(int(value.split("-")[0]) % 4 == 3 for value in values)
    found = {"committed": committed, "fenced": fenced, "seen": len(values), "aborted": aborted}
    print(json.dumps(found), flush=True)


asyncio.run(main())
