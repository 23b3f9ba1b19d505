"""Prints the first COUNT changes of a topic of Debezium as JSON: changes.py SERVERS URL TOPIC COUNT"""
import json
import sys

from confluent_kafka import Consumer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer
from confluent_kafka.serialization import MessageField, SerializationContext

servers, url, topic, count = sys.argv[1:]
decode = AvroDeserializer(SchemaRegistryClient({"url": url}))
consumer = Consumer({"bootstrap.servers": servers, "group.id": "changes"})
consumer.assign([TopicPartition(topic, 0, 0)])
changes = []
for message in consumer.consume(int(count), 120):
    key = decode(message.key(), SerializationContext(topic, MessageField.KEY))
    value = decode(message.value(), SerializationContext(topic, MessageField.VALUE))
    changes.append([key, value and value["op"], value and value["after"]])
consumer.close()
json.dump(changes, sys.stdout)
