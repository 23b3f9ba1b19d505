// This program writes invoices, but it neither shares its work nor stops cleanly. See TASK.md.
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

public class Main {
  static final ObjectMapper JSON = new ObjectMapper();

  static Properties common() {
    var properties = new Properties();
    properties.put("bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"));
    properties.put("client.id", "invoicing-" + ProcessHandle.current().pid());
    return properties;
  }

  void main() throws Exception {
    System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "warn");
    var producerConfig = common();
    var producer = new KafkaProducer<>(producerConfig, new StringSerializer(), new StringSerializer());
    var consumerConfig = common();
    consumerConfig.put("group.id", "invoicing-" + ProcessHandle.current().pid());
    consumerConfig.put("auto.offset.reset", "earliest");
    consumerConfig.put("enable.auto.commit", "false");
    var consumer = new KafkaConsumer<>(consumerConfig, new StringDeserializer(), new StringDeserializer());

    var endOfInput = new FutureTask<>(System.in::readAllBytes);
    var watcher = new Thread(endOfInput);
    watcher.setDaemon(true);
    watcher.start();

    consumer.subscribe(List.of("orders"));
    while (!endOfInput.isDone()) {
      var records = consumer.poll(Duration.ofMillis(200));
      if (records.isEmpty()) continue;
      for (var record : records) {
        JsonNode order = JSON.readTree(record.value());
        String id = order.get("id").asString();
        System.out.println("invoicing " + id);
        long total = order.get("quantity").asLong() * order.get("price").asLong();
        String invoice = JSON.writeValueAsString(Map.of("order", id, "total", total));
        producer.send(new ProducerRecord<>("invoices", id, invoice)).get();
      }
      consumer.commitSync();
    }
  }
}
