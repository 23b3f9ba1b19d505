package dev.samsa.kafka;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Gives each open fixture a cluster of its own. All clusters run in one process: that of
 * `samsa run` if SAMSA_CONTROL_URL is set, and otherwise a child that starts on first use.
 */
final class FixtureSource {
  private static final FixtureSource SHARED = new FixtureSource(System.getenv());

  private final Map<String, String> environment;
  /** Also keeps the child's standard input from being closed by the garbage collector. */
  private BrokerProcess process;
  private Host host;
  private volatile boolean isFirstRetired;

  /** A process's control port, and whether a fixture is using that process's first cluster. */
  private record Host(ControlPort control, AtomicBoolean isFirstTaken) {}

  FixtureSource(Map<String, String> environment) {
    this.environment = environment;
  }

  static FixtureSource shared() {
    return SHARED;
  }

  /**
   * Opens a fixture. The options are fields of POST /clusters. With {@code startsSetUp}, what
   * follows is the set-up of the fixture's scope.
   */
  TestKafka open(Map<String, Object> topics, Map<String, Object> given, boolean startsSetUp) {
    Host current = host(!given.containsKey("project"));
    Map<String, Object> options = withProject(current.control(), given);
    // Several JVMs may share the control port.
    String name = "java-" + ProcessHandle.current().pid() + "-"
        + Long.toHexString(ThreadLocalRandom.current().nextLong());
    Map<String, Object> step = startsSetUp
        ? Map.of("runner", ManagedFixture.RUNNER, "scopes", List.of(name), "setUp", name)
        : Map.of("scopes", List.of(name));
    if (options.isEmpty() && !isFirstRetired && current.isFirstTaken().compareAndSet(false, true)) {
      return onFirstCluster(current, name, topics, step);
    }
    Map<String, Object> all = new LinkedHashMap<>(options);
    if (isExternal() && !current.isFirstTaken().get()) {
      // The application may have the first cluster's address from the environment.
      all.put("replacesFirst", true);
    }
    TestKafka kafka = onNewCluster(current.control(), name, topics, all);
    if (startsSetUp) {
      kafka.control().post("/scopes", step);
    }
    return kafka;
  }

  /** Names the project of the working directory, unless the clusters have it by default. */
  private Map<String, Object> withProject(ControlPort control, Map<String, Object> options) {
    Map<String, Object> all = new LinkedHashMap<>(options);
    if (options.containsKey("project")) {
      // The broker of `samsa run --no-project` suits a test without a project.
      if (isExternal() && "false".equals(environment.get("SAMSA_RUN_PROJECT"))) {
        all.remove("project", false);
      }
      return all;
    }
    String folder = ControlPort.encode(Path.of("").toAbsolutePath().toString());
    all.putAll(control.get("/project?folder=" + folder).asMap());
    return all;
  }

  private synchronized boolean isExternal() {
    return process == null;
  }

  /**
   * Keeps later fixtures off this fixture's cluster. The first cluster of `samsa run` stays in use,
   * because the application may have its address from the environment.
   */
  synchronized void retire(TestKafka kafka) {
    isFirstRetired |= process != null && isFirst(kafka);
  }

  boolean isFirstRetired() {
    return isFirstRetired;
  }

  synchronized boolean isFirst(TestKafka kafka) {
    return kafka.controlUrl().equals(host.control().url());
  }

  private TestKafka onFirstCluster(
      Host host, String name, Map<String, Object> topics, Map<String, Object> step) {
    ControlPort control = host.control();
    try {
      if (isExternal()) {
        control.post("/attach", null);
      }
      control.post("/declared-topics", Map.of("topics", topics));
      control.post("/reset", step);
      return new TestKafka(control.below(""), name, () -> {
        control.endTest();
        control.leave(name);
        host.isFirstTaken().set(false);
      });
    } catch (RuntimeException error) {
      host.isFirstTaken().set(false);
      throw error;
    }
  }

  private static TestKafka onNewCluster(
      ControlPort control, String name, Map<String, Object> topics, Map<String, Object> options) {
    Map<String, Object> body = new LinkedHashMap<>(options);
    body.put("name", name);
    body.put("topics", topics);
    List<String> ignored =
        JsonObject.parse(control.post("/clusters", body)).strings("ignoredConfig");
    if (!ignored.isEmpty()) {
      System.err.println(
          "[samsa] Ignoring unknown or obsolete broker properties: " + String.join(", ", ignored));
    }
    String path = "/clusters/" + name;
    return new TestKafka(control.below(path), name, () -> control.delete(path));
  }

  private synchronized Host host(boolean readsProject) {
    if (host == null || process != null && !process.isAlive()) {
      host = new Host(connect(readsProject), new AtomicBoolean());
    }
    return host;
  }

  private ControlPort connect(boolean readsProject) {
    String url = environment.getOrDefault("SAMSA_CONTROL_URL", "");
    if (url.isEmpty()) {
      process = BrokerProcess.start(environment, readsProject);
      return new ControlPort(process.controlUrl(), null, process::describeFailure);
    }
    if (!url.matches("https?://\\S+")) {
      throw new SamsaException(
          "Invalid value '" + url + "' for SAMSA_CONTROL_URL: expected a URL such as "
              + "http://127.0.0.1:9094.");
    }
    String hint =
        "Check that SAMSA_CONTROL_URL is the control port of a running Samsa, or unset the "
            + "variable to let the tests start their own broker.";
    return new ControlPort(url, environment.get("SAMSA_TOKEN"), () -> hint);
  }
}
