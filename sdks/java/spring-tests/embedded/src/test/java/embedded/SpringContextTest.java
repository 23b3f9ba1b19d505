package embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.test.annotation.DirtiesContext;

@SpringBootTest
@DirtiesContext
@EmbeddedKafka(
    topics = {"${app.topic}", "invoices"},
    brokerProperties = {"message.max.bytes=${app.limit:50000}", "port=9092", "no.such.key=1"},
    brokerPropertiesLocation = "classpath:broker.properties")
class SpringContextTest {
  @Autowired private EmbeddedKafkaBroker broker;
  @Autowired private KafkaTemplate<String, String> template;
  @Value("${spring.embedded.kafka.brokers}") private String address;

  @RepeatedTest(2)
  void keepsTheRecordsOfEarlierTests(RepetitionInfo repetition) {
    int count = repetition.getCurrentRepetition();
    try (var consumer = Clients.consumer(broker)) {
      broker.consumeFromAnEmbeddedTopic(consumer, "invoices");
      template.send("orders", "tea");
      var invoices = new ArrayList<ConsumerRecord<Integer, String>>();
      for (int second = 0; second < 60 && invoices.size() < count; second++) {
        consumer.poll(Duration.ofSeconds(1)).forEach(invoices::add);
      }
      assertEquals(count, invoices.size());
      invoices.forEach(invoice -> assertEquals("invoice for tea", invoice.value()));
    }
  }

  @Test
  void appliesTheAttributesAndTheirDefaults() throws Exception {
    assertEquals(broker.getBrokersAsString(), address);
    assertEquals(2, Clients.partitions(address, "orders").size());
    Config config = Clients.config(address);
    assertEquals("2", config.get("num.partitions").value());
    assertEquals("50000", config.get("message.max.bytes").value());
    assertEquals("5", config.get("log.retention.hours").value());
  }
}
