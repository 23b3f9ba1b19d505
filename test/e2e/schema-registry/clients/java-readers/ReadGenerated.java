import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.TimestampProto;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.RestService;
import org.apache.flink.avro.shaded.org.apache.avro.Conversions;
import org.apache.flink.avro.shaded.org.apache.avro.Schema;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericData;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumReader;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericRecord;
import org.apache.flink.avro.shaded.org.apache.avro.io.DecoderFactory;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.everit.json.schema.loader.SchemaLoader;
import org.json.JSONObject;
import org.json.JSONTokener;

/** Prints the ID and city of generated orders (generated.ts). Arguments: SERVERS URL COUNT. */
public class ReadGenerated {
  interface Reader {
    String read(InputStream payload) throws Exception;
  }

  public static void main(String[] args) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", args[0], "auto.offset.reset", "earliest");
    try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      for (String topic : List.of("avsc", "json", "proto")) {
        consumer.assign(List.of(new TopicPartition(topic, 0)));
        Reader reader = null;
        for (int left = Integer.parseInt(args[2]); left > 0; ) {
          var records = consumer.poll(Duration.ofMinutes(2));
          require(!records.isEmpty(), "no records in " + topic);
          for (var record : records) {
            var input = new DataInputStream(new ByteArrayInputStream(record.value()));
            require(input.read() == 0, "wrong magic byte");
            int id = input.readInt();
            if (reader == null) reader = readerOf(args[1], id);
            System.out.println("order " + reader.read(input));
            require(input.available() == 0, "unread bytes");
            left--;
          }
        }
      }
    }
  }

  static Reader readerOf(String url, int id) throws Exception {
    var schema = new RestService(url).getId(id);
    return switch (schema.getSchemaType()) {
      case "AVRO" -> avro(schema.getSchemaString());
      case "JSON" -> json(schema.getSchemaString());
      default -> protobuf(url + "/schemas/ids/" + id + "?format=serialized");
    };
  }

  static Reader avro(String text) {
    var schema = new Schema.Parser().parse(text);
    var data = new GenericData();
    data.addLogicalTypeConversion(new Conversions.DecimalConversion());
    data.addLogicalTypeConversion(new Conversions.UUIDConversion());
    var reader = new GenericDatumReader<GenericRecord>(schema, schema, data);
    return payload -> {
      var order = reader.read(null, DecoderFactory.get().directBinaryDecoder(payload, null));
      return order.get("id") + " " + order.get("city");
    };
  }

  static Reader json(String text) {
    var schema = SchemaLoader.load(new JSONObject(text));
    return payload -> {
      var order = new JSONObject(new JSONTokener(payload));
      schema.validate(order);
      return order.get("id") + " " + order.get("city");
    };
  }

  static Reader protobuf(String url) throws Exception {
    var response = new JSONObject(new JSONTokener(URI.create(url).toURL().openStream()));
    var file = FileDescriptorProto.parseFrom(Base64.getDecoder().decode(response.getString("schema")));
    var imports = new FileDescriptor[] {TimestampProto.getDescriptor()};
    var type = FileDescriptor.buildFrom(file, imports).getMessageTypes().get(0);
    return payload -> {
      require(payload.read() == 0, "not the first message type");
      var order = DynamicMessage.parseFrom(type, payload);
      require(order.getUnknownFields().asMap().isEmpty(), "unknown fields");
      return order.getField(type.findFieldByName("id")) + " " + order.getField(type.findFieldByName("city"));
    };
  }

  static void require(boolean condition, String problem) {
    if (!condition) throw new IllegalStateException(problem);
  }
}
