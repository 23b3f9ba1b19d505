package embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.kafka.test.utils.KafkaTestUtils;

/** Several brokers, without a Spring context. */
@EmbeddedKafka(count = 3, partitions = 4, topics = "orders", bootstrapServersProperty = "my.kafka")
class PlainClusterTest {
  @Test
  void replicatesTheTopics(EmbeddedKafkaBroker broker) throws Exception {
    String address = System.getProperty("my.kafka");
    assertEquals(broker.getBrokersAsString(), address);
    assertEquals(3, address.split(",").length);
    var partitions = Clients.partitions(address, "orders");
    assertEquals(4, partitions.size());
    partitions.forEach(partition -> assertEquals(3, partition.replicas().length));
    assertEquals("4", Clients.config(address).get("num.partitions").value());
  }

  @Test
  void commitsATransactionToAnAddedTopic(EmbeddedKafkaBroker broker) {
    broker.addTopics(new NewTopic("ledger", Map.of(0, List.of(0, 2))));
    assertTrue(broker.getTopics().contains("ledger"));
    Map<String, Object> properties = KafkaTestUtils.producerProps(broker);
    properties.putAll(Map.of("transactional.id", "ledger", "retries", 10));
    try (var producer = new KafkaProducer<Integer, String>(properties);
        var consumer = Clients.consumer(broker)) {
      broker.consumeFromEmbeddedTopics(consumer, "ledger");
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("ledger", 7, "paid"));
      producer.commitTransaction();
      assertEquals("paid", KafkaTestUtils.getSingleRecord(consumer, "ledger").value());
    }
  }
}
