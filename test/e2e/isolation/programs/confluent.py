"""The service with confluent-kafka."""
import sys
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

brokers, mode, group, source, output = sys.argv[1:]
common = {"bootstrap.servers": brokers}
settings = {"consumer": {"group.protocol": "consumer"}, "transactional": {"enable.auto.commit": False}}
consumer = Consumer({**common, "group.id": group, **settings.get(mode, {})})
producer = Producer({**common, "transactional.id": group} if mode == "transactional" else common)


def forward(message):
    value = message.value().decode()
    print("received", value)
    for step in (1, 2):
        time.sleep(int(value.split(":")[step]) / 1000)
        producer.produce(output, f"{step}/{value}", on_delivery=lambda error, _: error and print(error))
        producer.flush()


def forward_in_transaction(message):
    producer.begin_transaction()
    try:
        forward(message)
        offsets = [TopicPartition(source, message.partition(), message.offset() + 1)]
        producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata())
        producer.commit_transaction()
    except KafkaException as error:
        print(error)
        # This call raises an exception after a fatal error.
        producer.abort_transaction()
        try:
            consumer.seek(TopicPartition(source, message.partition(), message.offset()))
        except KafkaException as revoked:
            print(revoked)


if mode == "transactional":
    producer.init_transactions()
if mode == "manual":
    consumer.assign([TopicPartition(source, 0), TopicPartition(source, 1)])
else:
    consumer.subscribe([source])
while True:
    message = consumer.poll(1)
    if message is None:
        continue
    if message.error():
        print(message.error())
        if message.error().fatal():
            sys.exit(1)
    elif mode == "transactional":
        forward_in_transaction(message)
    else:
        forward(message)
