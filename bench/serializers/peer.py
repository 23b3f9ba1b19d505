"""Does the job of `samsa produce` or `samsa consume` with confluent-kafka-python (see main.ts).

It imports only the job's format, and validates JSON only when it produces, as Samsa does.
"""
import json
import sys

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.serialization import MessageField, SerializationContext

BATCH_BYTES = 512 * 1024
LATEST = {"auto.register.schemas": False, "use.latest.version": True}

job = json.loads(sys.argv[1])
topic = job["topic"]
registry = SchemaRegistryClient({"url": job["url"]})
context = SerializationContext(topic, MessageField.VALUE)


def message_class():
    from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

    with open(job["descriptor"], "rb") as file:
        descriptor = descriptor_pb2.FileDescriptorProto.FromString(file.read())
    descriptor.name = "root.proto"
    added = descriptor_pool.Default().AddSerializedFile(descriptor.SerializeToString())
    return message_factory.GetMessageClass(added.message_types_by_name["Root"])


def serializer():
    if job["format"] == "AVRO":
        from confluent_kafka.schema_registry.avro import AvroSerializer

        return AvroSerializer(registry, conf=LATEST)
    if job["format"] == "JSON":
        from confluent_kafka.schema_registry.json_schema import JSONSerializer

        return JSONSerializer(None, registry, conf=LATEST)
    from confluent_kafka.schema_registry.protobuf import ProtobufSerializer

    root = message_class()
    serialize = ProtobufSerializer(root, registry, LATEST)
    # The constructor is several times faster than json_format.
    return lambda value, context: serialize(root(**value), context)


def deserializer():
    if job["format"] == "AVRO":
        from confluent_kafka.schema_registry.avro import AvroDeserializer

        return AvroDeserializer(registry)
    if job["format"] == "JSON":
        from confluent_kafka.schema_registry.json_schema import JSONDeserializer

        return JSONDeserializer(None, schema_registry_client=registry, conf={"validate": False})
    from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer
    from google.protobuf.json_format import MessageToDict

    deserialize = ProtobufDeserializer(message_class())
    return lambda value, context: MessageToDict(deserialize(value, context))


def produce():
    serialize = serializer()
    producer = Producer({
        "bootstrap.servers": job["servers"],
        "acks": "all",
        "enable.idempotence": True,
        "batch.size": BATCH_BYTES,
        "linger.ms": 100,
        "queue.buffering.max.messages": 0,
    })
    for line in sys.stdin.buffer:
        producer.produce(topic, serialize(json.loads(line), context))
    producer.flush()


def consume():
    deserialize = deserializer()
    encode = json.JSONEncoder(ensure_ascii=False, separators=(",", ":")).encode
    consumer = Consumer({"bootstrap.servers": job["servers"], "group.id": topic, "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, 0, 0)])
    left = job["count"]
    while left > 0:
        messages = consumer.consume(min(left, 1000), 30)
        assert messages, "No record arrived in 30 seconds."
        lines = "".join(encode(deserialize(each.value(), context)) + "\n" for each in messages)
        sys.stdout.buffer.write(lines.encode())
        left -= len(messages)
    consumer.close()


produce() if job["action"] == "produce" else consume()
