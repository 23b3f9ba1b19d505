package dev.samsa.kafka;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/** Converts the attributes of {@link SamsaKafka} to the options of a builder. */
final class AnnotationOptions {
  private AnnotationOptions() {}

  /** Throws IllegalArgumentException if an attribute is malformed. */
  static TestKafka.Builder builderOf(SamsaKafka annotation) {
    TestKafka.Builder builder = TestKafka.builder()
        .brokers(annotation.brokers())
        .tls(annotation.tls())
        .schemaRegistry(annotation.schemaRegistry());
    addTopics(builder, annotation);
    for (String setting : annotation.config()) {
      String[] parts = setting.split("=", 2);
      if (parts.length < 2 || parts[0].isEmpty()) {
        throw invalid("config", setting, "KEY=VALUE");
      }
      builder.config(parts[0], parts[1]);
    }
    for (String user : annotation.users()) {
      String[] parts = user.split(":", 2);
      if (parts.length < 2) {
        // The message omits the value, because it may be a password.
        throw new IllegalArgumentException(
            "Invalid value in @SamsaKafka(users): expected NAME:PASSWORD, such as alice:secret.");
      }
      builder.user(parts[0], parts[1]);
    }
    if (!annotation.seed().isEmpty()) {
      builder.seed(Path.of(annotation.seed()));
    }
    return builder;
  }

  private static void addTopics(TestKafka.Builder builder, SamsaKafka annotation) {
    Map<String, Integer> partitions = new LinkedHashMap<>();
    Map<String, Map<String, String>> configs = new LinkedHashMap<>();
    for (String topic : annotation.topics()) {
      if (topic.contains(",")) {
        String list = String.join("\", \"", topic.strip().split("\\s*,\\s*"));
        throw invalid("topics", topic, "one topic per string, as in topics = {\"" + list + "\"}");
      }
      if (!topic.matches("[^:]+(:[1-9][0-9]{0,8})?")) {
        throw invalid("topics", topic, "NAME or NAME:PARTITIONS, such as orders:3");
      }
      String[] parts = topic.split(":");
      if (partitions.put(parts[0], parts.length == 1 ? 1 : Integer.parseInt(parts[1])) != null) {
        throw invalid("topics", topic, "each topic only once");
      }
      configs.put(parts[0], new LinkedHashMap<>());
    }
    for (String setting : annotation.topicConfig()) {
      if (!setting.matches("(?s)[^:=]+:[^:=]+=.*")) {
        throw invalid("topicConfig", setting, "TOPIC:KEY=VALUE");
      }
      String[] parts = setting.split("[:=]", 3);
      if (!configs.containsKey(parts[0])) {
        throw invalid("topicConfig", setting, "a topic that is also listed in topics");
      }
      configs.get(parts[0]).put(parts[1], parts[2]);
    }
    partitions.forEach((name, count) -> builder.topic(name, count, configs.get(name)));
  }

  private static IllegalArgumentException invalid(String attribute, String value, String expected) {
    return new IllegalArgumentException(
        "Invalid value '" + value + "' in @SamsaKafka(" + attribute + "): expected " + expected
            + ".");
  }
}
