package dev.samsa.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Each test starts from what the @BeforeAll methods of its classes have left. */
class SetUpTest {
  private static final Map<String, String> PARALLEL = Map.of(
      "junit.jupiter.execution.parallel.enabled", "true",
      "junit.jupiter.execution.parallel.mode.default", "concurrent",
      "junit.jupiter.execution.parallel.config.strategy", "fixed",
      "junit.jupiter.execution.parallel.config.fixed.parallelism", "4");

  private static void run(Class<?> sample, int passed, Map<String, String> parameters) {
    var listener = new SummaryGeneratingListener();
    var request = LauncherDiscoveryRequestBuilder.request()
        .configurationParameters(parameters)
        .selectors(DiscoverySelectors.selectClass(sample));
    LauncherFactory.create().execute(request.build(), listener);
    listener.getSummary().getFailures().forEach(failure -> fail(failure.getException()));
    assertEquals(passed, listener.getSummary().getTestsSucceededCount());
  }

  /** Expects these records, and then adds one that no other test may see. */
  private static void expect(TestKafka kafka, String... values) {
    assertEquals(List.of(values), Checks.values(kafka.records("prices")));
    kafka.produce("prices", "of a test");
  }

  @Test
  void nestedSetUpsAddUpAndEnd() {
    run(Prices.class, 8, Map.of());
    run(Prices.class, 8, Map.of());
  }

  @Test
  void parallelClassesEachHaveTheirSetUp() {
    run(Prices.class, 8, PARALLEL);
  }

  @SamsaKafka
  static class Prices {
    @BeforeAll
    static void start(TestKafka kafka) {
      kafka.createTopic("prices", 1, Map.of("retention.ms", "-1"));
      kafka.produce("prices", "water");
    }

    @AfterAll
    static void stop(TestKafka kafka) {
      kafka.reset();
      expect(kafka, "water");
    }

    @RepeatedTest(2)
    void test(TestKafka kafka) {
      expect(kafka, "water");
    }

    @Nested
    class Tea {
      @BeforeAll
      static void start(TestKafka kafka) {
        kafka.produce("prices", "warm-up");
        kafka.reset();
        kafka.produce("prices", "tea");
      }

      @RepeatedTest(2)
      void test(TestKafka kafka) {
        expect(kafka, "water", "tea");
      }
    }

    @Nested
    class Coffee {
      @BeforeAll
      static void start(TestKafka kafka) {
        kafka.produce("prices", "coffee");
        kafka.saveState();
      }

      @RepeatedTest(2)
      void test(TestKafka kafka) {
        expect(kafka, "water", "coffee");
      }
    }

    @Nested
    class WithoutSetUp {
      @RepeatedTest(2)
      void test(TestKafka kafka) {
        expect(kafka, "water");
      }
    }
  }

  @Test
  void offsetsTransactionsFaultsAndOutagesReturn() {
    run(Disturbed.class, 8, Map.of());
  }

  @SamsaKafka(topics = "prices")
  static class Disturbed {
    private static final TopicPartition PRICES = new TopicPartition("prices", 0);

    @BeforeAll
    static void start(TestKafka kafka) throws Exception {
      Map<String, Object> config = kafka.clientProperties();
      try (Admin admin = Admin.create(config)) {
        admin.alterConsumerGroupOffsets("g", Map.of(PRICES, new OffsetAndMetadata(2, "v7")))
            .all().get();
      }
      config.put("transactional.id", "tx");
      var serializer = new StringSerializer();
      try (var producer = new KafkaProducer<>(config, serializer, serializer)) {
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("prices", "aborted")).get();
        producer.abortTransaction();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("prices", "committed"));
        producer.commitTransaction();
      }
    }

    @RepeatedTest(2)
    void test(TestKafka kafka) throws Exception {
      assertEquals(2, kafka.records("prices").get(0).offset());
      expect(kafka, "committed");
      try (Admin admin = Admin.create(kafka.clientProperties())) {
        var offsets = admin.listConsumerGroupOffsets("g").partitionsToOffsetAndMetadata().get();
        assertEquals("v7", offsets.get(PRICES).metadata());
        admin.deleteConsumerGroups(List.of("g")).all().get();
      }
    }

    @Nested
    class Rejecting {
      private static Fault fault;

      @BeforeAll
      static void start(TestKafka kafka) {
        fault = kafka.faults().add(FaultRule.on("Produce").times(1).error("INVALID_RECORD"));
      }

      @RepeatedTest(2)
      void test(TestKafka kafka) {
        assertEquals(0, fault.fired());
        assertThrows(
            ExecutionException.class, () -> Checks.send(kafka.clientProperties(), "prices", "a"));
        assertEquals(1, fault.fired());
      }
    }

    @Nested
    class Down {
      @BeforeAll
      static void start(TestKafka kafka) {
        kafka.stopBroker(1);
      }

      @RepeatedTest(2)
      void test(TestKafka kafka) {
        Checks.assertFails(SamsaException.class, "is stopped", () -> kafka.records("prices"));
      }
    }

    @Nested
    class Healthy {
      @RepeatedTest(2)
      void test(TestKafka kafka) throws Exception {
        Checks.send(kafka.clientProperties(), "prices", "sent");
        expect(kafka, "committed", "sent");
      }
    }
  }
}
