package embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.kafka.test.utils.KafkaTestUtils;

/** Passes, except under `samsa run --chaos`. Surefire runs it only if it is selected by name. */
@SpringBootTest
@EmbeddedKafka(topics = {"orders", "invoices"}, partitions = 1)
class ChaosSample {
  @Autowired private EmbeddedKafkaBroker broker;
  @Autowired private KafkaTemplate<String, String> template;

  @Test
  void billsOnce() throws Exception {
    template.send("orders", "tea").get();
    long end = System.nanoTime() + Duration.ofSeconds(60).toNanos();
    String address = broker.getBrokersAsString();
    while (KafkaTestUtils.getCurrentOffset(address, "billing", "orders", 0) == null) {
      assertTrue(System.nanoTime() < end, "The order was not committed.");
      Thread.sleep(100);
    }
    try (var consumer = Clients.consumer(broker)) {
      broker.consumeFromAnEmbeddedTopic(consumer, "invoices");
      assertEquals("invoice for tea", KafkaTestUtils.getSingleRecord(consumer, "invoices").value());
    }
  }
}
