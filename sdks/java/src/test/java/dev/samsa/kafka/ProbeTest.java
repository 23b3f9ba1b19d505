package dev.samsa.kafka;

import static dev.samsa.kafka.Checks.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProbeTest {
  private static final String SAMPLE = ProbeSample.class.getName();
  private static final String CLASS_PATH = System.getProperty("java.class.path");

  @TempDir private Path logs;
  @TempDir private Path work;

  private List<JsonObject> events() throws IOException {
    try (Stream<Path> files = Files.list(logs)) {
      List<Path> all = files.toList();
      assertEquals(1, all.size());
      return Files.readAllLines(all.get(0)).stream().map(JsonObject::parse).toList();
    }
  }

  /** Returns the last event of each test or container, by its name after the class's. */
  private Map<String, JsonObject> results() throws IOException {
    Map<String, String> names = new HashMap<>();
    Map<String, JsonObject> results = new TreeMap<>();
    for (JsonObject event : events()) {
      if (event.has("name")) {
        names.put(event.string("id"), event.string("name").replace(SAMPLE, ""));
      }
      if (event.has("time")) {
        results.put(names.get(event.string("id")), event);
      }
    }
    return results;
  }

  @Test
  void logsEachResultWhenLoadedAsAnAgent() throws Exception {
    Path jar = work.resolve("probe.jar");
    ProbeJar.write(jar);
    Path classes = Path.of(Main.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    String withoutSamsa = Arrays.stream(CLASS_PATH.split(File.pathSeparator))
        .filter(entry -> !Path.of(entry).equals(classes))
        .collect(Collectors.joining(File.pathSeparator));
    Jvm.run(
        Map.of("SAMSA_TEST_LOG", logs.toString()),
        "-javaagent:" + jar, "-cp", withoutSamsa, SAMPLE);

    Map<String, JsonObject> results = results();
    Map<String, String> outcomes = new TreeMap<>();
    results.forEach(
        (name, end) -> outcomes.put(name, end.string(end.has("kind") ? "kind" : "status")));
    assertEquals(
        Map.of(
            "$Setup", "timeout",
            ".aborts", "skipped",
            ".asserts", "assertion",
            ".generates[1]", "passed",
            ".launches", "passed",
            ".pollsAnAssertion", "assertion",
            ".repeats[1]", "passed",
            ".repeats[2]", "passed",
            ".throwsWhileInterrupted", "exception",
            ".timesOut", "timeout"),
        outcomes);
    assertEquals(
        "AssertionFailedError: expected: <\"é\"> but was: <\n😀>",
        results.get(".asserts").string("message"));
    assertEquals(2000, results.get(".throwsWhileInterrupted").string("message").length());
    assertEquals("error", results.get("$Setup").string("event"));
    List<JsonObject> events = events();
    assertEquals(Map.of("event", "begin", "runner", "junit"), events.get(0).asMap());
    assertEquals(Map.of("event", "done"), events.get(events.size() - 1).asMap());
  }

  @Test
  void runsOnlyTheListedMethodsAndClasses() throws Exception {
    List<String> names = List.of(SAMPLE + ".repeats[2]", SAMPLE + ".launches", SAMPLE + "$Setup");
    Path only = Files.write(work.resolve("only"), names);
    Jvm.run(
        Map.of("SAMSA_TEST_LOG", logs.toString(), "SAMSA_TEST_ONLY", only.toString()),
        "-cp", CLASS_PATH, SAMPLE);
    assertEquals(
        List.of("$Setup", ".launches", ".repeats[1]", ".repeats[2]"),
        List.copyOf(results().keySet()));
    assertEquals("passed", results().get(".launches").string("status"));
  }

  @Test
  void runsAllTestsIfItsFilesAreMissing() throws Exception {
    String missing = work.resolve("missing").toString();
    Jvm.Result result = Jvm.run(
        Map.of("SAMSA_TEST_LOG", missing, "SAMSA_TEST_ONLY", missing), "-cp", CLASS_PATH, SAMPLE);
    assertContains("9 tests started", result.output());
    assertEquals(1, result.output().lines().filter(line -> line.contains("Cannot report")).count());
  }

  @Test
  void theProbeLoadsOnJava17() throws IOException {
    Path file = work.resolve("probe.jar");
    ProbeJar.write(file);
    try (var jar = FileSystems.newFileSystem(file);
        var classes = Files.newDirectoryStream(jar.getPath("dev/samsa/kafka/probe"))) {
      for (Path one : classes) {
        assertEquals(ClassFile.JAVA_17_VERSION, ClassFile.of().parse(one).majorVersion(), "" + one);
      }
    }
  }

  @Test
  void theJarRunsTheCommandAndOffersItTheProbe() throws Exception {
    String script = "const { SAMSA_JUNIT_PROBE: jar, KAFKA_BOOTSTRAP_SERVERS: address } = "
        + "process.env; console.log(process.env.SAMSA_PROGRAM_NAME); "
        + "console.log(jar, fs.statSync(jar).size > 0, address); process.exit(7)";
    Jvm.Result result = Jvm.run(
        Map.of(),
        "-Djava.io.tmpdir=" + work, "-cp", "relative.jar" + File.pathSeparator + CLASS_PATH,
        Main.class.getName(), "run", "--", "node", "-e", script);
    assertEquals(7, result.exitCode(), result.output());
    assertTrue(result.output().matches("(?s).*probe-\\d+\\.jar true \\S+:\\d+.*"), result.output());
    assertContains("java -jar ", result.output());
    assertContains(new File("relative.jar").getAbsolutePath(), result.output());
    assertEquals(List.of(), List.of(work.toFile().list()));
  }
}
