// The Java starter of the exercise exactly-once, solved: java ExactlyOnce.java EXERCISE VARIANT
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

public class ExactlyOnce {
  static final ObjectMapper JSON = new ObjectMapper();

  static Properties common() {
    var properties = new Properties();
    properties.put("bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"));
    return properties;
  }

  public static void main(String[] args) throws Exception {
    String variant = args[1];
    var producerConfig = common();
    producerConfig.put("transactional.id", "invoicing");
    var producer = new KafkaProducer<>(producerConfig, new StringSerializer(), new StringSerializer());
    var consumerConfig = common();
    consumerConfig.put("group.id", "invoicing");
    consumerConfig.put("auto.offset.reset", "earliest");
    consumerConfig.put("enable.auto.commit", "false");
    consumerConfig.put("isolation.level", "read_committed");
    var consumer = new KafkaConsumer<>(consumerConfig, new StringDeserializer(), new StringDeserializer());

    producer.initTransactions();
    consumer.subscribe(List.of("orders"));
    while (true) {
      var records = consumer.poll(Duration.ofMillis(200));
      if (records.isEmpty()) continue;
      producer.beginTransaction();
      try {
        for (var record : records) {
          JsonNode order = JSON.readTree(record.value());
          String id = order.get("id").asString();
          long total = order.get("quantity").asLong() * order.get("price").asLong();
          String invoice = JSON.writeValueAsString(Map.of("order", id, "total", total));
          producer.send(new ProducerRecord<>("invoices", id, invoice));
        }
        producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
        producer.commitTransaction();
      } catch (KafkaException error) {
        if (!List.of("rewinds", "no-rewind").contains(variant)) throw error;
        producer.abortTransaction();
        if (variant.equals("no-rewind")) continue;
        for (var partition : records.partitions()) {
          consumer.seek(partition, records.records(partition).get(0).offset());
        }
      }
    }
  }
}
