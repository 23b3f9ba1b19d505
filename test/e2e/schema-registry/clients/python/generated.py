"""Prints the ID and city of generated orders (generated.ts): generated.py SERVERS URL COUNT"""
import base64
import sys

from confluent_kafka import Consumer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pool, json_format, message_factory, timestamp_pb2

servers, url, count = sys.argv[1:]
client = SchemaRegistryClient({"url": url})
pool = descriptor_pool.DescriptorPool()
pool.AddSerializedFile(timestamp_pb2.DESCRIPTOR.serialized_pb)
pool.AddSerializedFile(base64.b64decode(client.get_latest_version("proto-value", "serialized").schema.schema_str))
Order = message_factory.GetMessageClass(pool.FindMessageTypeByName("Order"))
readers = {
    "avsc": AvroDeserializer(client),
    "json": JSONDeserializer(None, schema_registry_client=client),
    "proto": ProtobufDeserializer(Order, schema_registry_client=client),
}
consumer = Consumer({"bootstrap.servers": servers, "group.id": "generated", "enable.auto.commit": False})
for topic, read in readers.items():
    consumer.assign([TopicPartition(topic, 0, 0)])
    for message in consumer.consume(int(count), 120):
        order = read(message.value(), SerializationContext(topic, MessageField.VALUE))
        if topic == "proto":
            order = json_format.MessageToDict(order)
        print("order", order["id"], order["city"])
consumer.close()
