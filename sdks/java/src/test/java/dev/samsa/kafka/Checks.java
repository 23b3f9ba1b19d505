package dev.samsa.kafka;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.function.Executable;

/** Assertions and real Kafka clients that several test classes use. */
final class Checks {
  /** A timeout that only a hanging test reaches, even on a busy machine. */
  static final Duration PATIENCE = Duration.ofSeconds(90);

  private Checks() {}

  static void assertContains(String part, String text) {
    assertTrue(text.contains(part), () -> "Expected \"" + part + "\" in: " + text);
  }

  static <T extends Throwable> T assertFails(Class<T> type, String part, Executable action) {
    T error = assertThrows(type, action);
    assertContains(part, error.getMessage());
    return error;
  }

  static List<String> values(List<KafkaRecord> records) {
    return records.stream().map(KafkaRecord::value).toList();
  }

  /** Sends a record with Apache Kafka's producer, and waits for the acknowledgement. */
  static void send(Map<String, Object> properties, String topic, String value) throws Exception {
    var serializer = new StringSerializer();
    try (var producer = new KafkaProducer<>(properties, serializer, serializer)) {
      producer.send(new ProducerRecord<>(topic, value)).get();
    }
  }

  /** Returns this process's variables, without those that select a broker. */
  static Map<String, String> environment() {
    Map<String, String> variables = new HashMap<>(System.getenv());
    variables.remove("SAMSA_CONTROL_URL");
    return variables;
  }
}
