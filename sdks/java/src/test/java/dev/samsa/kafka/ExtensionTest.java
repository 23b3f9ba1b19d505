package dev.samsa.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs the sample classes below through JUnit. Surefire does not run nested classes itself. */
class ExtensionTest {
  /** The fixtures that the tests of a sample class received. */
  private static final List<TestKafka> SEEN = new CopyOnWriteArrayList<>();

  private static TestExecutionSummary run(Map<String, String> settings, Class<?>... samples) {
    SEEN.clear();
    var listener = new SummaryGeneratingListener();
    var request = LauncherDiscoveryRequestBuilder.request().configurationParameters(settings);
    for (Class<?> sample : samples) {
      request.selectors(DiscoverySelectors.selectClass(sample));
    }
    LauncherFactory.create().execute(request.build(), listener);
    return listener.getSummary();
  }

  private static void assertPasses(int tests, TestExecutionSummary summary) {
    summary.getFailures().forEach(failure -> fail(failure.getException()));
    assertEquals(tests, summary.getTestsSucceededCount());
  }

  private static Throwable failureOf(Class<?> sample) {
    return run(Map.of(), sample).getFailures().get(0).getException();
  }

  private static void expectEmptyThenWrite(TestKafka kafka, String topic) {
    SEEN.add(kafka);
    assertEquals(List.of(), kafka.records(topic));
    kafka.produce(topic, "a");
    assertEquals(1, kafka.records(topic).size());
  }

  @Test
  void springIsNotOnTheClassPath() {
    assertThrows(
        ClassNotFoundException.class,
        () -> Class.forName("org.springframework.context.ApplicationContext"));
  }

  @Test
  void injectsResetsAndClosesTheFixture() {
    assertPasses(2, run(Map.of(), Injected.class));
    assertSame(SEEN.get(0), SEEN.get(1));
    assertTrue(SEEN.get(0).isClosed());
  }

  @Test
  void supportsInheritanceAndMetaAnnotations() {
    assertPasses(3, run(Map.of(), FirstChild.class, SecondChild.class, Composed.class));
    assertEquals(3, Set.copyOf(SEEN).size());
  }

  @Test
  void aNestedClassSharesTheFixtureUnlessItHasItsOwnAnnotation() {
    assertPasses(3, run(Map.of(), Outer.class));
    assertEquals(2, Set.copyOf(SEEN).size());
  }

  @Test
  void parallelTestsDoNotResetEachOther() {
    Map<String, String> parallel = Map.of(
        "junit.jupiter.execution.parallel.enabled", "true",
        "junit.jupiter.execution.parallel.mode.default", "concurrent",
        "junit.jupiter.execution.parallel.config.strategy", "fixed",
        "junit.jupiter.execution.parallel.config.fixed.parallelism", "4");
    assertPasses(12, run(parallel, Repeated.class, Injected.class));
  }

  @Test
  void appliesTheOptionsAndCanSkipResets() {
    assertPasses(2, run(Map.of(), Configured.class));
  }

  @Test
  void aFailedTestShowsTheDiagnostics() {
    Throwable failure = failureOf(Failing.class);
    assertEquals("on purpose", failure.getMessage());
    assertEquals(1, failure.getSuppressed().length);
    Checks.assertContains("Produce", failure.getSuppressed()[0].getMessage());
  }

  @Test
  void aTestThatJUnitTimesOutShowsTheDiagnostics() {
    Throwable failure = failureOf(TimedOut.class);
    Checks.assertContains("timed out after", failure.getMessage());
    Throwable[] suppressed = failure.getSuppressed();
    Checks.assertContains("No client has sent", suppressed[suppressed.length - 1].getMessage());
  }

  @SamsaKafka
  static class TimedOut {
    @Test
    @Timeout(1)
    void waits(TestKafka kafka) {
      kafka.waitFor("invoices");
    }
  }

  @Test
  void aFailedTestNamesItsTrace() throws IOException {
    String line = failureOf(Traced.class).getSuppressed()[0].getMessage().strip();
    Path file = Path.of(line.replace("Samsa trace: ", ""));
    assertEquals(Path.of("target/traces").toAbsolutePath(), file.getParent());
    Checks.assertContains("the traced value", Files.readString(file));
    Checks.assertContains("\"code\":\"kafka.wait", Files.readString(file));
    Checks.assertContains("Traced > timesOut(TestKafka)", Files.readString(file));
    try (TestKafka next = TestKafka.builder().start()) {
      next.produce("orders", "a");
      assertFalse(next.diagnostics().contains("Recent records"));
      assertThrows(SamsaException.class, () -> next.saveTrace("off"));
    }
  }

  @SamsaKafka(trace = "target/traces")
  static class Traced {
    @Test
    void timesOut(TestKafka kafka) {
      kafka.produce("orders", "the traced value");
      kafka.waitForGroup("billing", Duration.ZERO);
    }
  }

  @Test
  void rejectsMalformedAttributes() {
    Checks.assertContains(
        "Invalid value 'orders:x' in @SamsaKafka(topics)", failureOf(BadTopic.class).getMessage());
    Checks.assertContains("listed in topics", failureOf(BadTopicConfig.class).getMessage());
    assertFalse(failureOf(BadUser.class).getMessage().contains("hunter2"));
  }

  @Test
  void explainsHowToListSeveralTopics() {
    Checks.assertContains(
        "topics = {\"orders:3\", \"invoices\"}", failureOf(JoinedTopics.class).getMessage());
  }

  @Test
  void explainsThatOnlySpringResolvesPlaceholders() {
    Checks.assertContains("placeholder", failureOf(Placeholder.class).getMessage());
  }

  @Test
  void canKeepTheRecordsFromBeforeTheFirstTest() {
    assertPasses(2, run(Map.of(), KeepsStartup.class));
    assertPasses(2, run(Map.of(), Injected.class));
  }

  @SamsaKafka(topics = "${app.topic:orders}")
  static class Placeholder extends Base {}

  @SamsaKafka(topics = "orders", keepStartupRecords = true)
  static class KeepsStartup {
    @BeforeAll
    static void start(TestKafka kafka) {
      kafka.produce("orders", "started");
    }

    @RepeatedTest(2)
    void test(TestKafka kafka) {
      assertEquals(List.of("started"), Checks.values(kafka.records("orders")));
      kafka.produce("orders", "later");
    }
  }

  @SamsaKafka(topics = "orders:3")
  static class Injected {
    private static TestKafka inStaticField;
    private final TestKafka inConstructor;
    private TestKafka inField;

    Injected(TestKafka kafka) {
      inConstructor = kafka;
    }

    @BeforeAll
    static void start(TestKafka kafka) {
      assertSame(kafka, inStaticField);
    }

    @AfterAll
    static void stop() {
      assertEquals(1, inStaticField.records("orders").size());
    }

    @RepeatedTest(2)
    void test(TestKafka kafka) {
      assertEquals(List.of(kafka, kafka), List.of(inConstructor, inField));
      expectEmptyThenWrite(kafka, "orders");
    }
  }

  @SamsaKafka(topics = "orders")
  abstract static class Base {
    private static TestKafka kafka;

    @Test
    void test() {
      expectEmptyThenWrite(kafka, "orders");
    }
  }

  static class FirstChild extends Base {}

  static class SecondChild extends Base {}

  @Retention(RetentionPolicy.RUNTIME)
  @SamsaKafka(topics = "composed")
  @interface ShopTest {}

  @ShopTest
  static class Composed {
    @Test
    void test(TestKafka kafka) {
      expectEmptyThenWrite(kafka, "composed");
    }
  }

  @SamsaKafka(topics = "outer")
  @TestInstance(TestInstance.Lifecycle.PER_CLASS)
  static class Outer {
    private TestKafka kafka;

    @Test
    void test() {
      expectEmptyThenWrite(kafka, "outer");
    }

    @AfterAll
    void stop() {
      assertEquals(1, kafka.records("outer").size());
    }

    @Nested
    class Sharing {
      @Test
      void test() {
        expectEmptyThenWrite(kafka, "outer");
      }
    }

    @Nested
    @SamsaKafka(topics = "inner")
    class Separate {
      @Test
      void test(TestKafka own) {
        assertSame(own, kafka);
        expectEmptyThenWrite(own, "inner");
      }
    }
  }

  @SamsaKafka(topics = "orders")
  static class Repeated {
    @RepeatedTest(10)
    void test(TestKafka kafka) {
      expectEmptyThenWrite(kafka, "orders");
    }
  }

  @SamsaKafka(
      topics = "small",
      topicConfig = "small:max.message.bytes=200",
      config = "auto.create.topics.enable=false",
      users = "alice:a:b",
      reset = false)
  static class Configured {
    @RepeatedTest(2)
    void test(TestKafka kafka) {
      assertEquals(SEEN.size(), kafka.records("small").size());
      SEEN.add(kafka);
      kafka.produce("small", "a");
      assertThrows(SamsaException.class, () -> kafka.produce("small", "a".repeat(500)));
      Checks.assertContains("\"a:b\"", (String) kafka.clientProperties().get("sasl.jaas.config"));
    }
  }

  @SamsaKafka(topics = "orders")
  static class Failing {
    @Test
    void test(TestKafka kafka) throws Exception {
      Checks.send(kafka.clientProperties(), "orders", "a");
      fail("on purpose");
    }
  }

  @SamsaKafka(topics = "orders:x")
  static class BadTopic extends Base {}

  @SamsaKafka(topics = "orders:3, invoices")
  static class JoinedTopics extends Base {}

  @SamsaKafka(topicConfig = "other:retention.ms=1")
  static class BadTopicConfig extends Base {}

  @SamsaKafka(users = "hunter2")
  static class BadUser extends Base {}
}
