import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.flink.avro.shaded.org.apache.avro.Schema;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumReader;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumWriter;
import org.apache.flink.avro.shaded.org.apache.avro.io.DecoderFactory;
import org.apache.flink.avro.shaded.org.apache.avro.io.EncoderFactory;
import org.apache.flink.formats.avro.registry.confluent.ConfluentSchemaRegistryCoder;

/**
 * Takes a registry's URL and an Avro record in hex. Prints the record as JSON, and then in hex after
 * serializing it again. It uses Confluent's registry client with Flink's wire format code, because
 * Confluent's serializers are not on Maven Central.
 */
public class AvroRecords {
  public static void main(String[] args) throws Exception {
    var client = new CachedSchemaRegistryClient(args[0], 10);
    var coder = new ConfluentSchemaRegistryCoder("java-avro-value", client);
    var input = new ByteArrayInputStream(HexFormat.of().parseHex(args[1]));
    Schema schema = coder.readSchema(input);
    Object value =
        new GenericDatumReader<>(schema).read(null, DecoderFactory.get().binaryDecoder(input, null));
    var output = new ByteArrayOutputStream();
    coder.writeSchema(schema, output);
    new GenericDatumWriter<>(schema).write(value, EncoderFactory.get().directBinaryEncoder(output, null));
    String lines = value + "\n" + HexFormat.of().formatHex(output.toByteArray());
    System.out.write(lines.getBytes(StandardCharsets.UTF_8));
    System.out.flush();
  }
}
