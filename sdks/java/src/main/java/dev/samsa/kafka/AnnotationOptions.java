package dev.samsa.kafka;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Converts the attributes of {@link SamsaKafka} to the options of a builder. */
final class AnnotationOptions {
  private AnnotationOptions() {}

  /**
   * The function resolves the placeholders in an attribute. Throws IllegalArgumentException if an
   * attribute is malformed.
   */
  static TestKafka.Builder builderOf(SamsaKafka annotation, UnaryOperator<String> resolve) {
    TestKafka.Builder builder = TestKafka.builder()
        .brokers(annotation.brokers())
        .port(annotation.port())
        .schemaRegistryPort(annotation.schemaRegistryPort())
        .mqtt(annotation.mqtt())
        .mqttRoutes(all(annotation.mqttRoutes(), resolve).toArray(String[]::new))
        .mqttPort(annotation.mqttPort())
        .tls(annotation.tls())
        .schemaRegistry(annotation.schemaRegistry())
        .project(annotation.project());
    if (annotation.noSchemaRegistry()) {
      if (annotation.schemaRegistry()) {
        throw invalid("noSchemaRegistry", "true", "false with schemaRegistry = true");
      }
      builder.noSchemaRegistry();
    }
    if (!annotation.projectFolder().isEmpty()) {
      if (!annotation.project()) {
        throw invalid("projectFolder", annotation.projectFolder(), "none with project = false");
      }
      builder.project(Path.of(resolve.apply(annotation.projectFolder())));
    }
    addTopics(builder, all(annotation.topics(), resolve), all(annotation.topicConfig(), resolve));
    for (String setting : all(annotation.config(), resolve)) {
      String[] parts = setting.split("=", 2);
      if (parts.length < 2 || parts[0].isEmpty()) {
        throw invalid("config", setting, "KEY=VALUE");
      }
      builder.config(parts[0], parts[1]);
    }
    for (String user : all(annotation.users(), resolve)) {
      String[] parts = user.split(":", 2);
      if (parts.length < 2) {
        // The message omits the value, because it may be a password.
        throw new IllegalArgumentException(
            "Invalid value in @SamsaKafka(users): expected NAME:PASSWORD, such as alice:secret.");
      }
      builder.user(parts[0], parts[1]);
    }
    if (!annotation.seed().isEmpty()) {
      builder.seed(Path.of(resolve.apply(annotation.seed())));
    }
    if (!annotation.trace().isEmpty()) {
      builder.trace(Path.of(annotation.trace()));
    }
    return builder;
  }

  private static List<String> all(String[] values, UnaryOperator<String> resolve) {
    return Arrays.stream(values).map(resolve).toList();
  }

  private static void addTopics(
      TestKafka.Builder builder, List<String> topics, List<String> topicConfig) {
    Map<String, Integer> partitions = new LinkedHashMap<>();
    Map<String, Map<String, String>> configs = new LinkedHashMap<>();
    for (String topic : topics) {
      if (topic.contains("${")) {
        throw invalid("topics", topic, "a name, or in a Spring test a placeholder that resolves");
      }
      if (topic.contains(",")) {
        String list = String.join("\", \"", topic.strip().split("\\s*,\\s*"));
        throw invalid("topics", topic, "one topic per string, as in topics = {\"" + list + "\"}");
      }
      if (!topic.matches("[^:]+(:[1-9][0-9]{0,8})?")) {
        throw invalid("topics", topic, "NAME or NAME:PARTITIONS, such as orders:3");
      }
      String[] parts = topic.split(":");
      if (configs.put(parts[0], new LinkedHashMap<>()) != null) {
        throw invalid("topics", topic, "each topic only once");
      }
      if (parts.length > 1) {
        partitions.put(parts[0], Integer.parseInt(parts[1]));
      }
    }
    for (String setting : topicConfig) {
      if (!setting.matches("(?s)[^:=]+:[^:=]+=.*")) {
        throw invalid("topicConfig", setting, "TOPIC:KEY=VALUE");
      }
      String[] parts = setting.split("[:=]", 3);
      if (!configs.containsKey(parts[0])) {
        throw invalid("topicConfig", setting, "a topic that is also listed in topics");
      }
      configs.get(parts[0]).put(parts[1], parts[2]);
    }
    configs.forEach((name, config) -> builder.declare(name, partitions.get(name), config));
  }

  private static IllegalArgumentException invalid(String attribute, String value, String expected) {
    return new IllegalArgumentException(
        "Invalid value '" + value + "' in @SamsaKafka(" + attribute + "): expected " + expected
            + ".");
  }
}
