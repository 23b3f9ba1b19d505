package dev.samsa.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class BrokerProcessTest {
  private static final BundledRuntime RUNTIME = BundledRuntime.of(System.getenv());

  /** The main class of a JVM that starts a broker and then waits for the end of its input. */
  static final class Child {
    private Child() {}

    public static void main(String[] arguments) throws IOException {
      TestKafka kafka = TestKafka.builder().topic("orders").start();
      Runtime.getRuntime().addShutdownHook(new Thread(() -> {
        kafka.produce("orders", "from the shutdown hook");
        System.out.println(kafka.waitFor("orders").value());
      }));
      System.out.println("ready");
      System.in.readAllBytes();
    }
  }

  /** Starts a JVM that has neither JUnit nor a Kafka client on its class path. */
  private static Process startChild() throws Exception {
    List<String> classPath = new ArrayList<>();
    for (Class<?> type : List.of(TestKafka.class, Child.class)) {
      URL location = type.getProtectionDomain().getCodeSource().getLocation();
      classPath.add(Path.of(location.toURI()).toString());
    }
    ProcessBuilder builder = new ProcessBuilder(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-XX:TieredStopAtLevel=1",
        "-cp",
        String.join(File.pathSeparator, classPath),
        Child.class.getName());
    builder.environment().remove("SAMSA_CONTROL_URL");
    Process child = builder.start();
    assertEquals("ready", child.inputReader().readLine());
    return child;
  }

  /** Waits for a broker whose parent is gone. If nothing reaps it, it remains as a zombie. */
  private static void awaitExit(ProcessHandle broker) throws InterruptedException {
    while (broker.isAlive() && broker.info().command().isPresent()) {
      Thread.sleep(10);
    }
  }

  private static void start(Duration timeout, String... arguments) {
    List<String> command = new ArrayList<>(List.of(RUNTIME.node()));
    command.addAll(List.of(arguments));
    BrokerProcess.start(command, Map.of(), timeout);
  }

  @Test
  void noBrokerIsLeftAfterTheJvmIsKilled() throws Exception {
    Process child = startChild();
    ProcessHandle broker = child.children().findFirst().orElseThrow();
    assertTrue(broker.info().command().isPresent());
    child.toHandle().destroyForcibly();
    awaitExit(broker);
  }

  @Test
  void theBrokerOutlivesShutdownHooksAndThenExits() throws Exception {
    Process child = startChild();
    ProcessHandle broker = child.children().findFirst().orElseThrow();
    child.getOutputStream().close();
    assertEquals("from the shutdown hook", child.inputReader().readLine());
    assertEquals(0, child.waitFor());
    awaitExit(broker);
  }

  @Test
  void aFailedStartShowsTheBrokersError() {
    String script = RUNTIME.script().toString();
    SamsaException error = Checks.assertFails(
        SamsaException.class,
        "num.partitions",
        () -> start(Checks.PATIENCE, script, "embed", "--set", "num.partitions=x"));
    Checks.assertContains("exited with code", error.getMessage());
  }

  @Test
  void aProcessThatStaysSilentTimesOut() {
    Checks.assertFails(
        SamsaException.class,
        "not ready within 50 ms",
        () -> start(Duration.ofMillis(50), "-e", "process.stdin.resume()"));
  }

  @Test
  void explainsAWrongSamsaNode(@TempDir Path directory) {
    Map<String, String> environment = Checks.environment();
    environment.put("SAMSA_NODE", directory.resolve("missing").toString());
    Checks.assertFails(
        SamsaException.class, "Set SAMSA_NODE", () -> BrokerProcess.start(environment, true));
  }

  @Test
  void explainsThatTheBrokerDiedAndStartsAnother() {
    Set<ProcessHandle> before = ProcessHandle.current().children().collect(Collectors.toSet());
    TestKafka.Builder builder = new TestKafka.Builder(new FixtureSource(Checks.environment()));
    Runnable killBroker = () -> ProcessHandle.current().children()
        .filter(child -> !before.contains(child))
        .forEach(child -> {
          child.destroyForcibly();
          child.onExit().join();
        });
    try (TestKafka kafka = builder.start()) {
      killBroker.run();
      Checks.assertFails(SamsaException.class, "exited with code", kafka::reset);
    }
    try (TestKafka kafka = builder.start()) {
      kafka.reset();
    } finally {
      killBroker.run();
    }
  }
}
