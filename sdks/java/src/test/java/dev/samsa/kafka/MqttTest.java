package dev.samsa.kafka;

import static dev.samsa.kafka.Checks.assertFails;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.junit.jupiter.api.Test;

@SamsaKafka(mqttRoutes = "meters/+ => readings key={1}")
class MqttTest {
  @Test
  void routesMessagesAcrossAReset(TestKafka kafka) throws Exception {
    try (MqttClient client = new MqttClient(kafka.mqttUrl(), "meter", new MemoryPersistence())) {
      client.connect();
      client.publish("meters/m1", new byte[] {1}, 1, false);
      kafka.reset();
      client.publish("meters/m2", new byte[] {2}, 1, false);
      client.disconnect();
    }
    assertEquals(List.of("m2"), kafka.records("readings").stream().map(KafkaRecord::key).toList());
  }

  @Test
  void explainsHowToOpenThePort() {
    try (TestKafka plain = TestKafka.builder().start()) {
      assertFails(SamsaException.class, "mqtt = true", plain::mqttUrl);
    }
  }
}
