import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.kafka.test.utils.KafkaTestUtils;

/** Checks that the installed jar replaces Spring's embedded broker. */
@EmbeddedKafka(topics = "orders")
class EmbeddedTest {
  @Test
  void writesARecordToSamsa(EmbeddedKafkaBroker broker) throws Exception {
    // Only Apache Kafka has a cluster inside the JVM.
    assertThrows(
        UnsupportedOperationException.class, ((EmbeddedKafkaKraftBroker) broker)::getCluster);
    try (var producer = new KafkaProducer<Integer, String>(KafkaTestUtils.producerProps(broker))) {
      assertEquals(0, producer.send(new ProducerRecord<>("orders", 7, "paid")).get().offset());
    }
  }
}
