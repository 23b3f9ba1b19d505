// The Producer API writes records to a topic. The key determines the partition, so each customer's orders stay in
// order.
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

public class Producer {
  static final String[][] ORDERS = {
    {"anna", "espresso"},
    {"ben", "tea"},
    {"chen", "espresso"},
    {"anna", "cocoa"},
    {"eva", "espresso"},
    {"ben", "tea"},
  };

  public static void main(String[] args) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", System.getenv().getOrDefault("KAFKA", "localhost:9092"));
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      for (String[] order : ORDERS) {
        String customer = order[0];
        String drink = order[1];
        // get() returns when all in-sync replicas have the record. For higher throughput, do not wait for each record.
        var stored = producer.send(new ProducerRecord<>("orders", customer, drink)).get();
        System.out.printf("orders/%d offset %d: %s for %s%n", stored.partition(), stored.offset(), drink, customer);
      }
    }
  }
}
