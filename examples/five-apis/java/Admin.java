// The Admin API manages and inspects a cluster. This program creates any missing topics and describes each topic.
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

public class Admin {
  // The replication factor is left empty, so the broker's default applies.
  static final List<NewTopic> TOPICS = List.of(
      new NewTopic("orders", Optional.of(3), Optional.empty()),
      new NewTopic("phone-orders", Optional.of(1), Optional.empty()),
      // A compacted topic retains the latest record for each key. Here, that is the latest count for each drink.
      new NewTopic("sold", Optional.of(1), Optional.empty()).configs(Map.of("cleanup.policy", "compact")));

  public static void main(String[] args) throws Exception {
    String brokers = System.getenv().getOrDefault("KAFKA", "localhost:9092");
    try (var admin = AdminClient.create(Map.of("bootstrap.servers", brokers))) {
      var existing = admin.listTopics().names().get();
      for (var topic : TOPICS) {
        if (existing.contains(topic.name())) continue;
        admin.createTopics(List.of(topic)).all().get();
        System.out.println("created " + topic.name());
      }
      for (var topic : TOPICS) describe(admin, topic.name());
    }
  }

  static void describe(AdminClient admin, String topic) throws Exception {
    var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    String policy = admin.describeConfigs(List.of(resource)).all().get().get(resource).get("cleanup.policy").value();
    var latest = new HashMap<TopicPartition, OffsetSpec>();
    for (var each : admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions()) {
      latest.put(new TopicPartition(topic, each.partition()), OffsetSpec.latest());
    }
    // Here, a partition's end offset is the number of records written, and the committed offset is the number read.
    var ends = admin.listOffsets(latest).all().get();
    var committed = admin.listConsumerGroupOffsets("kitchen").partitionsToOffsetAndMetadata().get();
    long written = 0;
    long read = 0;
    for (var partition : ends.keySet()) {
      written += ends.get(partition).offset();
      if (committed.get(partition) != null) read += committed.get(partition).offset();
    }
    System.out.printf("%s: partitions %d, policy %s, written %d, read by kitchen %d%n",
        topic, ends.size(), policy, written, read);
  }
}
