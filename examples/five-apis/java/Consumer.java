// The Consumer API reads topics, until Ctrl-C. The consumers of a group share the partitions, and the broker keeps the
// group's offsets: the next start goes on where this one has ended.
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

public class Consumer {
  static volatile boolean stopping = false;

  public static void main(String[] args) {
    Map<String, Object> config = Map.of(
        "bootstrap.servers", System.getenv().getOrDefault("KAFKA", "localhost:9092"),
        "group.id", "kitchen",
        // This applies only where the group has no offset yet.
        "auto.offset.reset", "earliest");
    // At Ctrl-C, Java waits for close(). Leaving the group hands the partitions to the other members at once.
    var closed = new CompletableFuture<Void>();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      stopping = true;
      closed.join();
    }));

    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("orders", "phone-orders"));
      while (!stopping) {
        // Offsets are committed by a later poll() and by close(), so a crash can repeat a record but not skip one.
        for (var record : consumer.poll(Duration.ofMillis(500))) {
          String customer = record.key() == null ? "a caller" : record.key();
          System.out.printf("%s/%d offset %d: %s for %s%n",
              record.topic(), record.partition(), record.offset(), record.value(), customer);
        }
      }
    } finally {
      closed.complete(null);
    }
  }
}
