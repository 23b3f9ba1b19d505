// Confluent's serializers for Go. Reads a task as JSON and prints its result (serializers.ts).
package main

import (
	"encoding/hex"
	"encoding/json"
	"os"

	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/avrov2"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/jsonschema"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/protobuf"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

type Money struct {
	Cents int32 `json:"cents" avro:"cents"`
}

type Order struct {
	Item  string `json:"item" avro:"item"`
	Price Money  `json:"price" avro:"price"`
}

type record struct {
	Format string `json:"format"`
	Topic  string `json:"topic"`
	Hex    string `json:"hex"`
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func main() {
	var task struct {
		URL         string
		Order       Order
		Descriptors []byte
		Records     []record
	}
	check(json.NewDecoder(os.Stdin).Decode(&task))
	client := func() schemaregistry.Client {
		return must(schemaregistry.NewClient(schemaregistry.NewConfig(task.URL)))
	}
	var set descriptorpb.FileDescriptorSet
	check(proto.Unmarshal(task.Descriptors, &set))
	kind := must(must(protodesc.NewFiles(&set)).FindDescriptorByName("shop.Order")).(protoreflect.MessageDescriptor)
	message := dynamicpb.NewMessage(kind)
	check(protojson.Unmarshal(must(json.Marshal(task.Order)), message))

	// The schemas of Avro and JSON are those that the serializers derive from the struct.
	var written []record
	write := func(format string, serializer serde.Serializer, value any) {
		topic := "go-" + format
		written = append(written, record{format, topic, hex.EncodeToString(must(serializer.Serialize(topic, value)))})
	}
	write("avro", must(avrov2.NewSerializer(client(), serde.ValueSerde, avrov2.NewSerializerConfig())), &task.Order)
	write("json", must(jsonschema.NewSerializer(client(), serde.ValueSerde, jsonschema.NewSerializerConfig())), &task.Order)
	write("protobuf", must(protobuf.NewSerializer(client(), serde.ValueSerde, protobuf.NewSerializerConfig())), message)

	readers := map[string]serde.Deserializer{
		"avro":     must(avrov2.NewDeserializer(client(), serde.ValueSerde, avrov2.NewDeserializerConfig())),
		"json":     must(jsonschema.NewDeserializer(client(), serde.ValueSerde, jsonschema.NewDeserializerConfig())),
		"protobuf": must(protobuf.NewDeserializer(client(), serde.ValueSerde, protobuf.NewDeserializerConfig())),
	}
	var read []Order
	for _, each := range append(task.Records, written...) {
		var order Order
		bytes := must(hex.DecodeString(each.Hex))
		if each.Format == "protobuf" {
			into := dynamicpb.NewMessage(kind)
			check(readers[each.Format].DeserializeInto(each.Topic, bytes, into))
			check(json.Unmarshal(must(protojson.Marshal(into)), &order))
		} else {
			check(readers[each.Format].DeserializeInto(each.Topic, bytes, &order))
		}
		read = append(read, order)
	}
	check(json.NewEncoder(os.Stdout).Encode(map[string]any{"written": written, "read": read}))
}
