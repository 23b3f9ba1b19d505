package dev.samsa.kafka;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.management.MBeanServerFactory;
import javax.management.ObjectName;

/** The Kafka clients of this JVM that were open before a fixture started, according to JMX. */
final class EarlierClients {
  private final Set<String> ids = openIds();

  /** Returns a line for a failure report if these clients have sent requests, or else "". */
  String advice(TestKafka kafka) {
    List<String> active = kafka.requests().stream()
        .map(SeenRequest::clientId).filter(ids::contains).distinct().toList();
    return active.isEmpty() ? "" : "\nThis broker is reused, and an earlier test class has left "
        + "these clients open: " + String.join(", ", active) + ". Close them in its @AfterAll.";
  }

  /** Returns a line for a failure report if these clients may still use an old address, or "". */
  String addressAdvice(TestKafka kafka) {
    Set<String> silent = new TreeSet<>(openIds());
    silent.retainAll(ids);
    kafka.requests().stream().map(SeenRequest::clientId).filter(id -> id != null)
        .forEach(silent::remove);
    return silent.isEmpty() ? "" : "\nAfter @DirtiesContext, each new broker has another port. "
        + "These clients are older than this broker and have not contacted it: "
        + String.join(", ", silent) + ". If the test uses one, create it in @BeforeEach.";
  }

  static boolean isAnyProducerOpen() {
    return openClients().anyMatch(name -> name.getDomain().equals("kafka.producer"));
  }

  private static Stream<ObjectName> openClients() {
    return MBeanServerFactory.findMBeanServer(null).stream()
        .flatMap(server -> server.queryNames(null, null).stream())
        .filter(name -> "app-info".equals(name.getKeyProperty("type")));
  }

  private static Set<String> openIds() {
    return openClients()
        .map(name -> name.getKeyProperty("id"))
        .filter(id -> id != null)
        .collect(Collectors.toSet());
  }
}
