package dev.samsa.kafka.embedded;

import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.util.ArrayList;
import java.util.List;

/** Defines the modified broker classes in the class loader of spring-kafka-test. */
final class Replacement {
  static final String SWITCH = "samsa.embedded-kafka";
  static final String HOW_TO_SWITCH =
      "To use Apache Kafka, set the system property " + SWITCH + "=false.";
  static final String SPRING_PACKAGE = "org.springframework.kafka.test.";

  /** A class up to spring-kafka 3.0, and an interface since 3.1. */
  private static final String BROKER = "EmbeddedKafkaBroker";
  private static final String KRAFT_BROKER = "EmbeddedKafkaKraftBroker";
  /** Exists in spring-kafka 3.1 to 3.3. */
  private static final String ZOOKEEPER_BROKER = "EmbeddedKafkaZKBroker";

  private static boolean isInstalled;

  private Replacement() {}

  /**
   * Does nothing after the first success, without spring-kafka-test, or if the system property
   * selects Apache Kafka. Throws IllegalStateException if the brokers cannot be replaced.
   */
  static synchronized void install() {
    if (!isInstalled && isEnabled(System.getProperty(SWITCH, "true"))) {
      replaceIn(Replacement.class.getClassLoader());
      isInstalled = true;
    }
  }

  static boolean isEnabled(String value) {
    if (!value.equalsIgnoreCase("true") && !value.equalsIgnoreCase("false")) {
      throw new IllegalStateException(
          "Invalid value '" + value + "' for the system property " + SWITCH + ": expected true "
              + "(Samsa) or false (Apache Kafka).");
    }
    return Boolean.parseBoolean(value);
  }

  static void replaceIn(ClassLoader loader) {
    if (!exists(loader, BROKER)) {
      return;
    }
    try {
      Class<?> annotation = loader.loadClass(SPRING_PACKAGE + "context.EmbeddedKafka");
      checkVersion(annotation.getPackage().getImplementationVersion());
      boolean hasInterface = exists(loader, KRAFT_BROKER);
      List<byte[]> classes = new ArrayList<>();
      for (String name : hasInterface ? List.of(KRAFT_BROKER, ZOOKEEPER_BROKER) : List.of(BROKER)) {
        if (exists(loader, name)) {
          classes.add(BrokerRewriter.rewrite(read(loader, name)));
        }
      }
      // Defining a class takes a loaded class of the same package.
      String neighbor = hasInterface ? BROKER : BROKER + "$EmbeddedZookeeper";
      define(loader.loadClass(SPRING_PACKAGE + neighbor), classes);
    } catch (IOException | ReflectiveOperationException | IllegalArgumentException error) {
      throw new IllegalStateException(
          "Samsa cannot replace the embedded broker of this spring-kafka-test release: "
              + error.getMessage() + ". Upgrade samsa-embedded-kafka. " + HOW_TO_SWITCH,
          error);
    }
  }

  /** A repackaged jar has no version. The structure of its classes is still checked. */
  private static void checkVersion(String version) {
    if (version != null && version.matches("(1|2\\.[0-5])\\..*")) {
      throw new IllegalStateException(
          "Samsa cannot replace the embedded broker of spring-kafka-test " + version + ": expected "
              + "2.6 to 4.x. Upgrade spring-kafka-test. " + HOW_TO_SWITCH);
    }
    if (version != null && !version.matches("[234]\\..*")) {
      throw new IllegalArgumentException("found version " + version + ", expected 2.6 to 4.x");
    }
  }

  private static void define(Class<?> neighbor, List<byte[]> classes)
      throws IllegalAccessException {
    MethodHandles.Lookup lookup = MethodHandles.privateLookupIn(neighbor, MethodHandles.lookup());
    try {
      for (byte[] bytes : classes) {
        lookup.defineClass(bytes);
      }
    } catch (LinkageError error) {
      throw new IllegalStateException(
          "Samsa cannot replace Spring's embedded broker, probably because the test runner has "
              + "already loaded its class. Run the tests on the JUnit Platform (JUnit 4 tests "
              + "need junit-vintage-engine). " + HOW_TO_SWITCH,
          error);
    }
  }

  private static boolean exists(ClassLoader loader, String name) {
    return loader.getResource(resourceOf(name)) != null;
  }

  private static byte[] read(ClassLoader loader, String name) throws IOException {
    try (InputStream in = loader.getResourceAsStream(resourceOf(name))) {
      return in.readAllBytes();
    }
  }

  private static String resourceOf(String name) {
    return (SPRING_PACKAGE + name).replace('.', '/') + ".class";
  }
}
