package dev.samsa.kafka;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MapPropertySource;

/**
 * The properties that connect a Spring Boot application to a fixture.
 *
 * <p>With TLS, they remove the trust store and SSL bundle from spring.kafka.*. The trust store of
 * the application's own schema registry stays, unless the fixture has a registry too.
 */
final class SpringKafkaProperties {
  /** A client's own properties override the common ones, and could point to a real cluster. */
  private static final List<String> PREFIXES = List.of(
      "spring.kafka.",
      "spring.kafka.consumer.",
      "spring.kafka.producer.",
      "spring.kafka.streams.",
      "spring.kafka.admin.");
  /** The binders of Spring Cloud Stream have their own address and client properties. */
  private static final List<String> BINDER_PREFIXES =
      List.of("spring.cloud.stream.kafka.binder.", "spring.cloud.stream.kafka.streams.binder.");
  /** The address in the environment of a named binder. */
  private static final Pattern NAMED_BINDER_ADDRESS = Pattern.compile(
      "spring\\.cloud\\.stream\\.binders\\..+\\.kafka\\."
          + "(.*binder\\.brokers|bootstrap-?[sS]ervers)(\\[\\d+])?");

  private SpringKafkaProperties() {}

  static void apply(ConfigurableApplicationContext context, TestKafka kafka) {
    ConfigurableEnvironment environment = context.getEnvironment();
    SpringRunVariables.redirect(environment, kafka.bootstrapServers());
    Map<String, Object> overrides = overrides(kafka);
    environment.getPropertySources().stream()
        .filter(EnumerablePropertySource.class::isInstance)
        .flatMap(source -> Arrays.stream(((EnumerablePropertySource<?>) source).getPropertyNames()))
        .filter(NAMED_BINDER_ADDRESS.asMatchPredicate())
        .forEach(name -> overrides.put(name, kafka.bootstrapServers()));
    environment.getPropertySources().addFirst(new MapPropertySource("samsa", overrides));
    // A post-processor runs after the files of @PropertySource have been added.
    context.addBeanFactoryPostProcessor(beans -> defaultToEarliest(environment));
    if (overrides.containsKey("spring.kafka.properties.ssl.truststore.certificates")) {
      context.getBeanFactory()
          .addBeanPostProcessor(new TrustStoreRemover(kafka.hasSchemaRegistry()));
    }
  }

  /** Kafka rejects a trust store in addition to certificates, and no property can unset one. */
  private record TrustStoreRemover(boolean hasRegistry) implements BeanPostProcessor {
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      String type = bean.getClass().getName();
      if (type.matches("org\\.springframework\\.boot\\..*\\.KafkaProperties")) {
        BeanWrapperImpl properties = new BeanWrapperImpl(bean);
        for (String prefix : PREFIXES) {
          String client = prefix.replace("spring.kafka.", "");
          for (String key : List.of("trustStoreLocation", "trustStorePassword", "bundle")) {
            if (properties.isWritableProperty(client + "ssl." + key)) {
              properties.setPropertyValue(client + "ssl." + key, null);
            }
          }
          ((Map<?, ?>) properties.getPropertyValue(client + "properties")).keySet()
              .removeIf(key -> isReplaced(key.toString()));
        }
      }
      return bean;
    }

    /** The application's own registry still needs its trust store. */
    private boolean isReplaced(String key) {
      return key.matches(".*ssl\\.truststore\\.(location|password)")
          && (!key.contains("registry.") || hasRegistry && key.contains("schema.registry."));
    }
  }

  private static Map<String, Object> overrides(TestKafka kafka) {
    JsonObject settings = kafka.clientSettings("");
    Map<String, Object> client = new LinkedHashMap<>(settings.object("java").asMap());
    client.putIfAbsent("security.protocol", "PLAINTEXT");
    if (kafka.hasSchemaRegistry()) {
      client.putAll(registryProperties(kafka.schemaRegistryUrl(), settings));
    }
    Map<String, Object> properties = new LinkedHashMap<>();
    for (String prefix : PREFIXES) {
      properties.put(prefix + "bootstrap-servers", kafka.bootstrapServers());
      properties.put(prefix + "security.protocol", client.get("security.protocol"));
      client.forEach((key, value) -> properties.put(prefix + "properties." + key, value));
    }
    for (String prefix : BINDER_PREFIXES) {
      properties.put(prefix + "brokers", kafka.bootstrapServers());
      client.forEach((key, value) -> properties.put(prefix + "configuration." + key, value));
    }
    if (kafka.hasMqtt()) {
      properties.put("samsa.mqtt.url", kafka.mqttUrl());
    }
    properties.put("spring.embedded.kafka.brokers", kafka.bootstrapServers());
    return properties;
  }

  /** Returns the properties for Confluent's serializers. */
  private static Map<String, Object> registryProperties(String url, JsonObject settings) {
    Map<String, Object> properties = new LinkedHashMap<>();
    properties.put("schema.registry.url", url);
    settings.object("java").asMap().forEach((key, value) -> {
      if (key.startsWith("ssl.")) {
        properties.put("schema.registry." + key, value);
      }
    });
    JsonObject login = settings.object("librdkafka");
    if (login.string("sasl.username") != null) {
      properties.put("basic.auth.credentials.source", "USER_INFO");
      properties.put(
          "basic.auth.user.info",
          login.string("sasl.username") + ":" + login.string("sasl.password"));
    }
    return properties;
  }

  /**
   * Makes consumers start at the first record, unless the application chooses otherwise. A reset
   * deletes the committed offsets, so with Kafka's default a consumer would skip the records that
   * arrive while it joins or rebalances.
   */
  private static void defaultToEarliest(ConfigurableEnvironment environment) {
    if (environment.containsProperty("spring.kafka.properties.auto.offset.reset")
        || environment.containsProperty("spring.kafka.properties[auto.offset.reset]")) {
      return;
    }
    Map<String, Object> defaults = Map.of("spring.kafka.consumer.auto-offset-reset", "earliest");
    environment.getPropertySources().addLast(new MapPropertySource("samsaDefaults", defaults));
  }
}
