package common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.testcontainers.containers.GenericContainer;

/** The checks that every kind of Kafka container must pass. */
public final class Checks {
  private Checks() {}

  /** Creates a topic with kafka-topics inside the container, and sends a record through it. */
  public static void useBroker(GenericContainer<?> kafka, String servers, int insidePort) throws Exception {
    String tool = "/opt/kafka/bin/kafka-topics.sh --bootstrap-server localhost:" + insidePort;
    var created = kafka.execInContainer("/bin/sh", "-c", tool + " --create --topic orders --partitions 3");
    assertEquals(0, created.getExitCode(), created.getStderr());
    assertEquals("Created topic orders.\n", created.getStdout());
    var text = new StringSerializer();
    try (var producer = new KafkaProducer<>(Map.of("bootstrap.servers", servers), text, text)) {
      assertEquals(3, producer.partitionsFor("orders").size());
      producer.send(new ProducerRecord<>("orders", "key", "hello")).get();
    }
    assertEquals("hello", firstValue(servers, "orders"));
  }

  public static String firstValue(String servers, String topic) {
    Map<String, Object> config =
        Map.of("bootstrap.servers", servers, "group.id", "reader", "auto.offset.reset", "earliest");
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      var records = consumer.poll(Duration.ofSeconds(60));
      assertEquals(1, records.count());
      return records.iterator().next().value();
    }
  }

  public static void assertCause(String text, Throwable error) {
    var messages = new StringBuilder();
    for (Throwable cause = error; cause != null; cause = cause.getCause()) messages.append(cause).append('\n');
    assertTrue(messages.toString().contains(text), messages.toString());
  }
}
