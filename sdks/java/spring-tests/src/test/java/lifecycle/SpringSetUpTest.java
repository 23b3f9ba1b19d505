package lifecycle;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import dev.samsa.kafka.Fault;
import dev.samsa.kafka.FaultRule;
import dev.samsa.kafka.KafkaRecord;
import dev.samsa.kafka.SamsaKafka;
import dev.samsa.kafka.TestKafka;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** Each test starts from the startup of its context and the @BeforeAll methods of its classes. */
class SpringSetUpTest {
  private static final List<String> HANDLED = new CopyOnWriteArrayList<>();

  @EnableAutoConfiguration
  static class Billing {
    @Autowired private KafkaTemplate<String, String> template;

    @Bean
    static NewTopic invoices() {
      return new NewTopic("invoices", 1, (short) 1);
    }

    /** Does not wait for the acknowledgement. */
    @Bean
    ApplicationRunner firstOrder() {
      return arguments -> template.send("orders", "startup");
    }

    @KafkaListener(topics = "orders")
    void bill(String order) {
      HANDLED.add(order);
      template.send("invoices", order).join();
    }
  }

  @Retention(RetentionPolicy.RUNTIME)
  @SpringBootTest(
      classes = Billing.class, properties = "spring.kafka.producer.properties.linger.ms=50")
  @SamsaKafka(topics = "orders")
  @interface BillingTest {}

  private static void run(Map<String, String> parameters, int passed, Class<?>... samples) {
    var listener = new SummaryGeneratingListener();
    var request = LauncherDiscoveryRequestBuilder.request()
        .configurationParameters(parameters)
        .selectors(Arrays.stream(samples).map(DiscoverySelectors::selectClass).toList());
    LauncherFactory.create().execute(request.build(), listener);
    listener.getSummary().getFailures().forEach(failure -> fail(failure.getException()));
    assertEquals(passed, listener.getSummary().getTestsSucceededCount());
  }

  /** Places an order, and expects its invoice after these. */
  private static void expect(TestKafka kafka, String... invoices) {
    kafka.produce("orders", "test");
    kafka.waitForNoLag("shop");
    List<String> found = kafka.records("invoices").stream().map(KafkaRecord::value).toList();
    assertEquals(String.join(" ", invoices) + " test", String.join(" ", found));
  }

  @Test
  void aListenerHandlesEachRecordOfASetUpOnce() {
    run(Map.of(), 10, Tea.class, Plain.class, WarmsUp.class);
    assertEquals(
        List.of("startup", "tea", "milk", "warm-up"),
        HANDLED.stream().filter(order -> !order.equals("test")).toList());
    run(Map.of(
        "junit.jupiter.execution.parallel.enabled", "true",
        "junit.jupiter.execution.parallel.mode.classes.default", "concurrent"),
        10, WarmsUp.class, Plain.class, Tea.class);
  }

  @BillingTest
  static class Tea {
    @BeforeAll
    static void start(TestKafka kafka, @Autowired KafkaTemplate<String, String> template) {
      kafka.createTopic("of-class", 3);
      template.send("orders", "tea");
    }

    @RepeatedTest(2)
    void test(TestKafka kafka) {
      kafka.createTopic("of-test", 1);
      assertEquals(List.of(), kafka.records("of-class"));
      expect(kafka, "startup", "tea");
    }

    @Nested
    class WithMilk {
      @BeforeAll
      static void start(TestKafka kafka) {
        kafka.produce("orders", "milk");
      }

      @RepeatedTest(2)
      void test(TestKafka kafka) {
        expect(kafka, "startup", "tea", "milk");
      }
    }

    @Nested
    class Rejected {
      private static Fault fault;

      @BeforeAll
      static void start(TestKafka kafka) {
        fault = kafka.faults()
            .add(FaultRule.on("Produce").topic("of-class").error("INVALID_RECORD"));
      }

      @RepeatedTest(2)
      void test(@Autowired KafkaTemplate<String, String> template) {
        assertEquals(0, fault.fired());
        assertThrows(RuntimeException.class, () -> template.send("of-class", "a").join());
      }
    }
  }

  @BillingTest
  static class Plain {
    @RepeatedTest(2)
    void test(TestKafka kafka) {
      kafka.createTopic("of-class", 1);
      expect(kafka, "startup");
    }
  }

  @BillingTest
  static class WarmsUp {
    @BeforeAll
    static void start(TestKafka kafka) {
      kafka.produce("orders", "warm-up");
      kafka.waitForNoLag("shop");
      kafka.reset();
    }

    @RepeatedTest(2)
    void test(TestKafka kafka) {
      expect(kafka, "startup");
    }
  }
}
