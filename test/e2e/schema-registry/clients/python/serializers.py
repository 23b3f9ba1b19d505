"""Confluent's serializers for Python. Reads a task as JSON and prints its result (serializers.ts)."""
import base64
import json
import sys

from confluent_kafka.schema_registry import Schema, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

task = json.load(sys.stdin)
client = SchemaRegistryClient({"url": task["url"]})
order = task["order"]

for file in descriptor_pb2.FileDescriptorSet.FromString(base64.b64decode(task["descriptors"])).file:
    descriptor_pool.Default().Add(file)
Order = message_factory.GetMessageClass(descriptor_pool.Default().FindMessageTypeByName("shop.Order"))

writers = {
    "avro": lambda: (AvroSerializer(client, task["avro"]), order),
    "json": lambda: (JSONSerializer(task["json"], client), order),
    "protobuf": lambda: (ProtobufSerializer(Order, client), json_format.ParseDict(order, Order())),
}
# Another client, which has cached nothing.
other = SchemaRegistryClient({"url": task["url"]})
readers = {
    "avro": AvroDeserializer(other),
    "json": JSONDeserializer(None, schema_registry_client=other),
    "protobuf": ProtobufDeserializer(Order, schema_registry_client=other),
}


def context(topic, headers=None):
    return SerializationContext(topic, MessageField.VALUE, headers)


written = []
for format, make in writers.items():
    serializer, value = make()
    topic = f"python-{format}"
    written.append({"format": format, "topic": topic, "hex": serializer(value, context(topic)).hex()})

read = []
for record in task["records"] + written:
    value = readers[record["format"]](bytes.fromhex(record["hex"]), context(record["topic"]))
    read.append(json_format.MessageToDict(value) if record["format"] == "protobuf" else value)

# The GUID in a header, in place of the id in the value.
headers = []
by_guid = AvroSerializer(client, task["avro"], conf={"schema.id.serializer": header_schema_id_serializer})
value = by_guid(order, context("python-guid", headers))
assert AvroDeserializer(other)(value, context("python-guid", headers)) == order

# Without registering: the schema is looked up, or the latest one is taken.
for conf in ({}, {"use.latest.version": True}):
    fresh = SchemaRegistryClient({"url": task["url"]})
    conf = {**conf, "auto.register.schemas": False}
    assert AvroSerializer(fresh, task["avro"], conf=conf)(order, context("python-avro")).hex() == written[0]["hex"]
    message = json_format.ParseDict(order, Order())
    assert ProtobufSerializer(Order, fresh, conf)(message, context("python-protobuf")).hex() == written[2]["hex"]

assert not client.test_compatibility("python-avro-value", Schema('"int"', "AVRO"))
try:
    AvroSerializer(client, '"int"')(1, context("python-avro"))
    raise AssertionError("an incompatible schema was registered")
except SchemaRegistryError as error:
    assert error.http_status_code == 409, error
client.set_compatibility("python-guid-value", "FULL")
assert client.get_compatibility("python-guid-value") == "FULL"
assert client.delete_subject("python-guid-value") != []

json.dump({"written": written, "read": read}, sys.stdout)
