import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.avro.AvroSchema;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.flink.avro.shaded.org.apache.avro.JsonProperties;
import org.apache.flink.avro.shaded.org.apache.avro.Schema;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericData;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumWriter;
import org.apache.flink.avro.shaded.org.apache.avro.io.EncoderFactory;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.storage.Converter;

/** Writes a source connector's records as Avro, using Confluent's Java registry client. */
public class RegistryConverter implements Converter {
  private CachedSchemaRegistryClient client;
  private String suffix;

  @Override
  public void configure(Map<String, ?> config, boolean isKey) {
    client = new CachedSchemaRegistryClient((String) config.get("schema.registry.url"), 100);
    suffix = isKey ? "-key" : "-value";
  }

  @Override
  public byte[] fromConnectData(String topic, org.apache.kafka.connect.data.Schema from, Object value) {
    if (value == null) return null;
    try {
      var schema = new AvroSchema(required(from, new HashMap<>()));
      int id = client.register(topic + suffix, schema);
      // Make the other calls that serializers use. The registry must return what was registered.
      if (client.getId(topic + suffix, schema) != id) throw new DataException("another id");
      client.getVersion(topic + suffix, schema);
      var latest = client.getLatestSchemaMetadata(topic + suffix);
      if (!client.getSchemaById(latest.getId()).equals(schema)) throw new DataException("another schema");
      var bytes = new ByteArrayOutputStream();
      bytes.write(ByteBuffer.allocate(5).put((byte) 0).putInt(id).array());
      var encoder = EncoderFactory.get().directBinaryEncoder(bytes, null);
      new GenericDatumWriter<Object>(schema.rawSchema()).write(datum(schema.rawSchema(), value), encoder);
      return bytes.toByteArray();
    } catch (Exception error) {
      throw new DataException(error);
    }
  }

  @Override
  public SchemaAndValue toConnectData(String topic, byte[] value) {
    throw new DataException("this converter is for source connectors");
  }

  private static Schema required(org.apache.kafka.connect.data.Schema from, Map<String, Schema> named) {
    return switch (from.type()) {
      case BOOLEAN -> Schema.create(Schema.Type.BOOLEAN);
      case INT32 -> Schema.create(Schema.Type.INT);
      case INT64 -> Schema.create(Schema.Type.LONG);
      case STRING -> Schema.create(Schema.Type.STRING);
      case STRUCT -> record(from, named);
      default -> throw new DataException("no Avro for " + from.type());
    };
  }

  private static Schema record(org.apache.kafka.connect.data.Schema from, Map<String, Schema> named) {
    if (named.containsKey(from.name())) return named.get(from.name());
    List<Schema.Field> fields = new ArrayList<>();
    for (var field : from.fields()) {
      Schema type = required(field.schema(), named);
      fields.add(
          field.schema().isOptional()
              ? new Schema.Field(field.name(), Schema.createUnion(Schema.create(Schema.Type.NULL), type), null, JsonProperties.NULL_VALUE)
              : new Schema.Field(field.name(), type));
    }
    Schema record = Schema.createRecord(from.name(), null, null, false, fields);
    record.addProp("connect.name", from.name());
    named.put(from.name(), record);
    return record;
  }

  private static Object datum(Schema schema, Object value) {
    if (!(value instanceof Struct struct)) return value;
    Schema type = schema.isUnion() ? schema.getTypes().get(1) : schema;
    var record = new GenericData.Record(type);
    for (var field : type.getFields()) record.put(field.name(), datum(field.schema(), struct.get(field.name())));
    return record;
  }
}
