// This program adds up payments, but it trusts every record, and its own memory. See TASK.md.
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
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
    properties.put("client.id", "accounting-" + ProcessHandle.current().pid());
    return properties;
  }

  void main() throws Exception {
    System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "warn");
    var producerConfig = common();
    var producer = new KafkaProducer<>(producerConfig, new StringSerializer(), new StringSerializer());
    var consumerConfig = common();
    consumerConfig.put("group.id", "accounting");
    consumerConfig.put("auto.offset.reset", "earliest");
    consumerConfig.put("enable.auto.commit", "false");
    var consumer = new KafkaConsumer<>(consumerConfig, new StringDeserializer(), new StringDeserializer());

    var balances = new HashMap<String, Long>();

    consumer.subscribe(List.of("payments"));
    while (true) {
      var records = consumer.poll(Duration.ofMillis(200));
      if (records.isEmpty()) continue;
      for (var record : records) {
        JsonNode payment = JSON.readTree(record.value());
        System.out.println("booking " + payment.get("id").asString());
        String account = payment.get("account").asString();
        long balance = balances.merge(account, payment.get("amount").asLong(), Long::sum);
        String value = JSON.writeValueAsString(Map.of("account", account, "balance", balance));
        producer.send(new ProducerRecord<>("balances", account, value)).get();
      }
      consumer.commitSync();
    }
  }
}
