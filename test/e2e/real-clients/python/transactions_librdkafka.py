"""Runs transactions with confluent-kafka, and prints the results as one line of JSON.

transactions_librdkafka.py HOST:PORT TOPIC GROUP
"""
import json
import sys

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

server, topic, group = sys.argv[1:]
place = [TopicPartition(topic, 0)]


def producer():
    return Producer({"bootstrap.servers": server, "transactional.id": topic})


first = producer()
first.init_transactions(30)
consumer = Consumer({
    "bootstrap.servers": server,
    "group.id": group,
    "auto.offset.reset": "earliest",
    "enable.auto.commit": False,
    "isolation.level": "read_committed",
    "enable.partition.eof": True,
})
for i in range(12):
    first.begin_transaction()
    for j in range(3):
        first.produce(topic, f"{i}-{j}")
    if i == 6:
        offsets = [TopicPartition(topic, 0, 7)]
        first.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata(), 30)
    if i % 4 == 3:
        first.abort_transaction(30)
    else:
        first.commit_transaction(30)
first.begin_transaction()
first.produce(topic, "3-zombie")
first.flush(30)
second = producer()
second.init_transactions(30)
fenced = False
try:
    first.commit_transaction(30)
except KafkaException as error:
    fenced = error.args[0].name() == "_FENCED"

committed = consumer.committed(place, 30)[0].offset
consumer.assign([TopicPartition(topic, 0, 0)])
values = []
while True:
    message = consumer.poll(30)
    if message is None or message.error():
        break
    values.append(message.value().decode())
consumer.close()
aborted = sum(int(value.split("-")[0]) % 4 == 3 for value in values)
print(json.dumps({"committed": committed, "fenced": fenced, "seen": len(values), "aborted": aborted}))
