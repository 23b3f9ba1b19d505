import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.flink.avro.shaded.org.apache.avro.Schema;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericData;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumReader;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumWriter;
import org.apache.flink.avro.shaded.org.apache.avro.io.DecoderFactory;
import org.apache.flink.avro.shaded.org.apache.avro.io.EncoderFactory;
import org.apache.flink.formats.avro.registry.confluent.ConfluentSchemaRegistryCoder;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * An application with Apache Kafka's client, and Confluent's registry client as Flink has shaded it.
 * See ../applications.ts for its arguments and events.
 */
public record Application(
    String servers, String topic, Schema schema, ConfluentSchemaRegistryCoder coder) {
  static final AtomicInteger COUNT = new AtomicInteger();

  public static void main(String[] args) {
    var registry = new CachedSchemaRegistryClient(args[1], 100);
    var coder = new ConfluentSchemaRegistryCoder(args[2] + "-value", registry);
    var application = new Application(args[0], args[2], new Schema.Parser().parse(args[3]), coder);
    for (String role : List.of(args).subList(4, args.length))
      Thread.ofPlatform().start(() -> application.supervise(role));
  }

  void supervise(String role) {
    while (true) {
      try {
        if (role.equals("classic") || role.equals("consumer")) consume(role);
        else produce(role);
      } catch (Exception error) {
        say("failed", role, "\"error\":\"" + error.toString().replaceAll("[^ -~]|[\"\\\\]", " ") + '"');
        java.util.concurrent.locks.LockSupport.parkNanos(500_000_000);
      }
    }
  }

  void produce(String role) throws Exception {
    boolean isTransactional = role.equals("transactional");
    var config = new HashMap<String, Object>(Map.of("bootstrap.servers", servers));
    if (isTransactional) config.put("transactional.id", "java");
    var producer = new KafkaProducer<>(config, new StringSerializer(), new ByteArraySerializer());
    try {
      if (isTransactional) producer.initTransactions();
      for (int sent = 0; sent < 5 || !role.equals("short-lived"); sent++) {
        String key = "java-" + COUNT.getAndIncrement();
        if (isTransactional) producer.beginTransaction();
        producer.send(new ProducerRecord<>(topic, key, encode(key))).get();
        if (isTransactional) producer.commitTransaction();
        say("acknowledged", role, "\"key\":\"" + key + '"');
        Thread.sleep(100);
      }
    } finally {
      producer.close(Duration.ZERO);
    }
  }

  void consume(String role) throws IOException {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers", servers,
            "group.id", "java-" + role,
            "group.protocol", role,
            "auto.offset.reset", "earliest");
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new ByteArrayDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (true) {
        for (var record : consumer.poll(Duration.ofSeconds(1)))
          say("read", role, "\"key\":\"" + record.key() + "\",\"value\":" + decode(record.value()));
      }
    }
  }

  byte[] encode(String key) throws IOException {
    var value = new GenericData.Record(schema);
    value.put("java", key);
    var output = new ByteArrayOutputStream();
    coder.writeSchema(schema, output);
    new GenericDatumWriter<>(schema).write(value, EncoderFactory.get().directBinaryEncoder(output, null));
    return output.toByteArray();
  }

  Object decode(byte[] bytes) throws IOException {
    var input = new ByteArrayInputStream(bytes);
    var reader = new GenericDatumReader<>(coder.readSchema(input));
    return reader.read(null, DecoderFactory.get().binaryDecoder(input, null));
  }

  static void say(String event, String role, String fields) {
    long at = System.currentTimeMillis();
    System.out.println("{\"event\":\"%s\",\"role\":\"%s\",\"at\":%d,%s}".formatted(event, role, at, fields));
  }
}
