// The Consumer API reads records from topics. The consumers in a group share the partitions. The broker stores the
// group's committed offsets, so a restarted consumer resumes where it stopped. This program runs until Ctrl-C.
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
        // This setting applies only to partitions for which the group has no committed offset.
        "auto.offset.reset", "earliest");
    // On Ctrl-C, wait for close(). It leaves the group, so the partitions are reassigned to other members immediately.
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
