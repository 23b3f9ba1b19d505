package shop;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes an invoice for each paid order. */
public class Billing implements Runnable {
  private final String servers;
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
    Map<String, Object> producerConfig = Map.of("bootstrap.servers", servers);
    var json = new ObjectMapper();
    try (var consumer = new KafkaConsumer<>(consumerConfig, new StringDeserializer(), new StringDeserializer());
        var producer = new KafkaProducer<>(producerConfig, new StringSerializer(), new StringSerializer())) {
      consumer.subscribe(List.of("orders"));
      while (running) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          var order = json.readTree(record.value());
          if (!order.get("paid").asBoolean()) continue;
          var invoice = json.createObjectNode();
          invoice.set("order", order.get("id"));
          invoice.set("total", order.get("total"));
          producer.send(new ProducerRecord<>("invoices", order.get("id").asText(), invoice.toString()));
        }
        producer.flush();
        consumer.commitSync();
      }
    } catch (java.io.IOException error) {
      throw new IllegalStateException(error);
    }
  }

  public void stop() {
    running = false;
  }
}
