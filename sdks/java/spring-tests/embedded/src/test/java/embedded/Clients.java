package embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.utils.KafkaTestUtils;

/** Kafka clients, with only the API that spring-kafka 2.6 to 4.x share. */
final class Clients {
  private Clients() {}

  static Consumer<Integer, String> consumer(EmbeddedKafkaBroker broker) {
    String group = UUID.randomUUID().toString();
    Map<String, Object> properties = KafkaTestUtils.consumerProps(group, "false", broker);
    properties.put("client.id", "test");
    return new KafkaConsumer<>(properties);
  }

  static List<PartitionInfo> partitions(String address, String topic) {
    try (var consumer = new KafkaConsumer<>(KafkaTestUtils.consumerProps(address, "g", "false"))) {
      return consumer.partitionsFor(topic);
    }
  }

  /** Also checks that the broker is Samsa, unless the system property selects Apache Kafka. */
  static Config config(String address) throws Exception {
    ConfigResource first = new ConfigResource(ConfigResource.Type.BROKER, "0");
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", address))) {
      Config config = admin.describeConfigs(List.of(first)).all().get().get(first);
      boolean isSamsa = config.entries().stream().anyMatch(one -> one.name().startsWith("samsa."));
      assertEquals(System.getProperty("samsa.embedded-kafka", "true"), String.valueOf(isSamsa));
      return config;
    }
  }
}
