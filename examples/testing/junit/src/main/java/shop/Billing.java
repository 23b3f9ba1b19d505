package shop;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import tools.jackson.databind.ObjectMapper;

/** Writes an invoice for each paid order. */
public class Billing implements Runnable {
  private final String servers;
  /** Kafka can deliver an order twice. A real service would keep these IDs in its database. */
  private final Set<String> billed = new HashSet<>();
  private volatile boolean running = true;

  public Billing(String servers) {
    this.servers = servers;
  }

  @Override
  public void run() {
    Map<String, Object> consumerConfig = Map.of(
        "bootstrap.servers", servers,
        "group.id", "billing",
        "auto.offset.reset", "earliest",
        "enable.auto.commit", false);
    // The producer is idempotent by default, so its retries do not duplicate an invoice.
    Map<String, Object> producerConfig = Map.of("bootstrap.servers", servers);
    var json = new ObjectMapper();
    try (var consumer = new KafkaConsumer<>(consumerConfig, new StringDeserializer(), new StringDeserializer());
        var producer = new KafkaProducer<>(producerConfig, new StringSerializer(), new StringSerializer())) {
      consumer.subscribe(List.of("orders"));
      while (running) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          var order = json.readTree(record.value());
          var id = order.get("id").asString();
          if (!order.get("paid").asBoolean() || billed.contains(id)) continue;
          var invoice = json.createObjectNode();
          invoice.set("order", order.get("id"));
          invoice.set("total", order.get("total"));
          producer.send(new ProducerRecord<>("invoices", id, invoice.toString())).get();
          billed.add(id);
        }
        try {
          consumer.commitSync();
        } catch (CommitFailedException | RebalanceInProgressException rebalanced) {
          // The next poll rejoins the group, which then reads the uncommitted orders again.
        }
      }
    } catch (ExecutionException | InterruptedException error) {
      throw new IllegalStateException(error);
    }
  }

  public void stop() {
    running = false;
  }
}
