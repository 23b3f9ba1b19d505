package lifecycle;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.samsa.kafka.KafkaRecord;
import dev.samsa.kafka.SamsaKafka;
import dev.samsa.kafka.TestKafka;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringExtension;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** The life cycle of tests that share or replace a Spring context. */
class SpringLifeCycleTest {
  @Configuration
  static class Empty {}

  @EnableAutoConfiguration
  static class App {}

  private static void run(Class<?>... samples) {
    for (Class<?> sample : samples) {
      TestExecutionSummary summary = execute(sample);
      summary.getFailures().forEach(failure -> fail(failure.getException()));
      assertTrue(summary.getTestsSucceededCount() > 0);
    }
  }

  private static TestExecutionSummary execute(Class<?> sample) {
    var listener = new SummaryGeneratingListener();
    var request = LauncherDiscoveryRequestBuilder.request();
    request.selectors(DiscoverySelectors.selectClass(sample));
    LauncherFactory.create().execute(request.build(), listener);
    return listener.getSummary();
  }

  private static void assertAdvice(Class<?> sample, String advice) {
    Throwable failure = execute(sample).getFailures().get(0).getException();
    String report = List.of(failure.getSuppressed()).toString();
    assertTrue(report.contains(advice), report);
  }

  /** Runs before a cached context can take the cluster that fixtures reuse. */
  @BeforeAll
  static void aNewContextGetsANewBroker() {
    run(Dirties.class);
    assertAdvice(KeepsProducer.class, "have not contacted it: kept.");
  }

  @SpringJUnitConfig(Empty.class)
  @SamsaKafka(topics = "orders")
  @DirtiesContext(classMode = DirtiesContext.ClassMode.AFTER_EACH_TEST_METHOD)
  static class KeepsProducer {
    private static KafkaProducer<String, String> producer;
    private static String address;

    @BeforeAll
    static void start(TestKafka kafka) {
      address = kafka.controlUrl();
      var properties = new HashMap<>(kafka.clientProperties());
      properties.put("client.id", "kept");
      producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
    }

    @AfterAll
    static void stop() {
      producer.close(Duration.ZERO);
    }

    @RepeatedTest(2)
    void test(TestKafka kafka) {
      assertEquals(address, kafka.controlUrl());
    }
  }

  @SpringJUnitConfig(Empty.class)
  @SamsaKafka
  @DirtiesContext(classMode = DirtiesContext.ClassMode.AFTER_EACH_TEST_METHOD)
  static class Dirties {
    private static final Set<String> SEEN = new HashSet<>();

    @RepeatedTest(3)
    void test(TestKafka kafka) {
      assertTrue(SEEN.add(kafka.controlUrl()));
    }
  }

  @Test
  void eachClassAddsItsOwnRecordsToThoseOfTheContext() {
    run(Tea.class, Coffee.class, Prices.class, Tea.class);
  }

  @SpringJUnitConfig(Empty.class)
  @SamsaKafka(keepStartupRecords = true)
  static class Prices {
    @BeforeAll
    static void inherited(TestKafka kafka) {
      kafka.produce("prices", "always");
    }

    @RepeatedTest(2)
    void test(TestKafka kafka) {
      List<String> all = List.of("always", getClass().getSimpleName());
      assertEquals(
          getClass() == Prices.class ? all.subList(0, 1) : all,
          kafka.records("prices").stream().map(KafkaRecord::value).toList());
      kafka.produce("prices", "of a test");
    }
  }

  static class Tea extends Prices {
    @BeforeAll
    static void start(TestKafka kafka) {
      kafka.produce("prices", "Tea");
    }
  }

  static class Coffee extends Prices {
    @BeforeAll
    static void start(TestKafka kafka) {
      kafka.produce("prices", "Coffee");
    }
  }

  @Test
  void aLaterClassKeepsItsTopicButNotThatOfAnEarlierTest() {
    run(CreatesInTest.class, CreatesInSetUp.class, CreatesInSetUp.class);
  }

  @Test
  void beforeAllCanSaveTheRecordsOfAnExtension() {
    run(LeavesRecord.class, SavesRecord.class, FindsSavedRecord.class);
  }

  @SpringJUnitConfig(Empty.class)
  @SamsaKafka(topics = "rates")
  static class LeavesRecord {
    @Test
    void test(TestKafka kafka) {
      kafka.produce("rates", "of a test");
    }
  }

  @SpringJUnitConfig(Empty.class)
  @SamsaKafka(topics = "rates")
  static class FindsSavedRecord {
    @Test
    void test(TestKafka kafka) {
      assertEquals(1, kafka.records("rates").size());
    }
  }

  @SpringJUnitConfig(Empty.class)
  @SamsaKafka(topics = "rates")
  static class SavesRecord {
    @RegisterExtension
    static final BeforeAllCallback LOADER = context -> SpringExtension
        .getApplicationContext(context).getBean(TestKafka.class).produce("rates", "loaded");

    @BeforeAll
    static void start(TestKafka kafka) {
      kafka.saveState();
    }

    @Test
    void test(TestKafka kafka) {
      assertEquals(
          List.of("loaded"), kafka.records("rates").stream().map(KafkaRecord::value).toList());
    }
  }

  @SpringJUnitConfig(Empty.class)
  @SamsaKafka
  static class CreatesInTest {
    @Test
    void test(TestKafka kafka) {
      kafka.createTopic("of-test", 1);
    }
  }

  static class CreatesInSetUp extends CreatesInTest {
    @BeforeAll
    static void start(TestKafka kafka) {
      kafka.createTopic("of-class", 1);
    }

    @Test
    void finds(TestKafka kafka) {
      assertEquals(List.of(), kafka.records("of-class"));
    }
  }

  @Test
  void beforeAllCanPrepareTheEnvironmentOfTheContext() {
    run(SetsProperty.class);
  }

  @SpringJUnitConfig(Empty.class)
  @SamsaKafka(topics = "${late.topic}")
  static class SetsProperty {
    @BeforeAll
    static void start() {
      System.setProperty("late.topic", "late");
    }

    @Test
    void test(TestKafka kafka) {
      assertEquals(List.of(), kafka.records("late"));
    }
  }

  @Test
  void anEnclosingConstructorGetsTheFixtureOfItsOtherBeans() {
    run(Outer.class, OuterWithoutSpring.class);
  }

  @SpringJUnitConfig(Empty.class)
  @SamsaKafka
  static class Outer {
    Outer(TestKafka kafka, @Autowired Environment environment) {
      assertEquals(
          environment.getProperty("spring.kafka.bootstrap-servers"), kafka.bootstrapServers());
    }

    @Nested
    @TestPropertySource(properties = "discount=true")
    class Inner {
      @Test
      void test(TestKafka kafka, @Autowired TestKafka bean) {
        assertSame(bean, kafka);
      }
    }
  }

  @SamsaKafka
  static class OuterWithoutSpring {
    private final TestKafka outer;

    OuterWithoutSpring(TestKafka kafka) {
      outer = kafka;
    }

    @Nested
    @SamsaKafka
    class Inner {
      @Test
      void test(TestKafka kafka) {
        assertNotSame(outer, kafka);
      }
    }
  }

  @Test
  void tlsReplacesTheTrustStoreOfTheApplication() {
    run(OwnTrustStore.class);
  }

  @SpringBootTest(classes = App.class, properties = {
    "spring.kafka.ssl.trust-store-location=classpath:missing.jks",
    "spring.kafka.producer.ssl.trust-store-password=example",
    "spring.kafka.properties.ssl.truststore.location=missing.jks",
    "spring.kafka.properties.consumer.ssl.truststore.location=missing.jks",
    "spring.kafka.properties.schema.registry.ssl.truststore.location=registry.jks"
  })
  @SamsaKafka(topics = "orders", tls = true)
  static class OwnTrustStore {
    @Test
    void test(TestKafka kafka, @Autowired KafkaTemplate<String, String> template) {
      template.send("orders", "tea").join();
      assertEquals(1, kafka.records("orders").size());
      var properties = template.getProducerFactory().getConfigurationProperties();
      assertEquals("registry.jks", properties.get("schema.registry.ssl.truststore.location"));
      assertNull(properties.get("consumer.ssl.truststore.location"));
    }
  }
}
