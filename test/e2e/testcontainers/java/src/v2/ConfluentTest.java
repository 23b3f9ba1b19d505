package v2;

import common.Checks;
import org.junit.jupiter.api.Test;
import org.testcontainers.kafka.ConfluentKafkaContainer;

class ConfluentTest {
  @Test
  void servesTheConfluentClass() throws Exception {
    try (var kafka = new ConfluentKafkaContainer("confluentinc/cp-kafka:8.0.0").withListener("kafka:19092")) {
      kafka.start();
      Checks.useBroker(kafka, kafka.getBootstrapServers(), 19092);
    }
  }
}
