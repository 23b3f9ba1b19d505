package dev.samsa.kafka.embedded;

import dev.samsa.kafka.SamsaException;
import dev.samsa.kafka.TestKafka;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/** The Samsa cluster behind a running Spring broker. It is never reset. */
final class EmbeddedCluster {
  private static final AtomicBoolean HAS_ANNOUNCED = new AtomicBoolean();

  private final SpringBroker spring;
  private final TestKafka kafka;
  private final int firstBrokerId;
  private final Set<Integer> stopped = new HashSet<>();

  private EmbeddedCluster(SpringBroker spring, TestKafka kafka, int firstBrokerId) {
    this.spring = spring;
    this.kafka = kafka;
    this.firstBrokerId = firstBrokerId;
  }

  /** Starts a cluster with the settings of Spring's broker, and attaches it to that broker. */
  static void start(SpringBroker spring) {
    if (HAS_ANNOUNCED.compareAndSet(false, true)) {
      log("@EmbeddedKafka runs on Samsa. " + Replacement.HOW_TO_SWITCH);
    }
    int[] ports = spring.ports();
    ClusterSettings settings = new ClusterSettings(spring.brokerProperties(), ports);
    settings.warnings().forEach(EmbeddedCluster::log);
    EmbeddedCluster cluster =
        new EmbeddedCluster(spring, open(spring, settings), settings.firstBrokerId());
    String[] addresses = cluster.kafka.bootstrapServers().split(",");
    for (int i = 0; i < ports.length; i++) {
      ports[i] = Integer.parseInt(addresses[i].substring(addresses[i].lastIndexOf(':') + 1));
    }
    spring.setCluster(cluster);
    try {
      if (ports.length > 1 && !spring.topics().isEmpty()) {
        spring.addTopics(spring.topics());
      }
    } catch (RuntimeException error) {
      spring.setCluster(null);
      cluster.kafka.close();
      throw error;
    }
    AddressProperties.set(spring.brokerListProperty(), cluster.bootstrapServers());
  }

  /** Names the host as Spring does, which differs between its KRaft and ZooKeeper brokers. */
  String bootstrapServers() {
    return spring.isKraft()
        ? kafka.bootstrapServers().replace("127.0.0.1:", "localhost:")
        : kafka.bootstrapServers().replace("localhost:", "127.0.0.1:");
  }

  int port(int index) {
    return spring.ports()[index];
  }

  synchronized void stopBrokerAt(int port) {
    for (int index = 0; index < spring.ports().length; index++) {
      if (port(index) == port) {
        kafka.stopBroker(firstBrokerId + index);
        stopped.add(port);
      }
    }
  }

  synchronized void restartBroker(int index) {
    if (stopped.contains(port(index))) {
      kafka.restartBroker(firstBrokerId + index);
      stopped.remove(port(index));
    }
  }

  void stop() {
    spring.setCluster(null);
    // Spring's KRaft broker leaves the properties set.
    if (!spring.isKraft()) {
      AddressProperties.clear(spring.brokerListProperty());
    }
    kafka.close();
  }

  /**
   * Spring's KRaft broker ignores fixed ports, so a suite that passes on Apache Kafka may ask for
   * the same port in several cached contexts. Such a suite must not fail on Samsa.
   */
  private static TestKafka open(SpringBroker spring, ClusterSettings settings) {
    try {
      return builderOf(spring, settings).start();
    } catch (SamsaException failure) {
      if (!spring.isKraft() || !settings.hasFixedPort()) {
        throw failure;
      }
      TestKafka kafka = builderOf(spring, settings.withFreePorts()).start();
      log("Using a free port, as Spring's KRaft broker always does. " + failure.getMessage());
      return kafka;
    }
  }

  private static TestKafka.Builder builderOf(SpringBroker spring, ClusterSettings settings) {
    int count = spring.ports().length;
    TestKafka.Builder builder = TestKafka.builder()
        .project(false)
        .clusterOption("ports", settings.ports())
        .clusterOption("firstBrokerId", settings.firstBrokerId())
        .clusterOption("ignoreUnknownConfig", true)
        .config("num.partitions", String.valueOf(spring.partitionsPerTopic()))
        .config("default.replication.factor", String.valueOf(spring.isKraft() ? 1 : count));
    settings.config().forEach(builder::config);
    if (count == 1) {
      // This is faster than starting an admin client, but cannot set the replication factor.
      spring.topics().forEach(topic -> builder.topic(topic, spring.partitionsPerTopic()));
    }
    return builder;
  }

  /** Bypasses the logging framework, because tests often turn off the messages of Kafka. */
  private static void log(String message) {
    System.err.println("[samsa] " + message);
  }
}
