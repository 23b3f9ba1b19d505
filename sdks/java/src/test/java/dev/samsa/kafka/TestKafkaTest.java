package dev.samsa.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.zip.CRC32;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the fixture as under `samsa run`, through SAMSA_CONTROL_URL. Together, these tests must
 * call every operation in the control port's OpenAPI document.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TestKafkaTest {
  private static final byte[] BINARY = {(byte) 0xff, 0, (byte) 0x80};
  private static final Duration BRIEFLY = Duration.ofMillis(30);

  private static BrokerProcess broker;
  private static RecordingProxy proxy;
  private static FixtureSource source;
  private TestKafka kafka;

  @BeforeAll
  static void startBroker() throws IOException {
    broker = BrokerProcess.start(Checks.environment(), true);
    proxy = new RecordingProxy(broker.controlUrl());
    source = new FixtureSource(
        Map.of("SAMSA_CONTROL_URL", proxy.url(), "SAMSA_TOKEN", RecordingProxy.TOKEN));
  }

  @AfterAll
  static void stopBroker() {
    proxy.close();
    broker.handle().destroyForcibly();
  }

  @BeforeEach
  void open() {
    kafka = builder().topic("orders", 3).topic("invoices").start();
  }

  @AfterEach
  void close() {
    kafka.close();
  }

  private static TestKafka.Builder builder() {
    return new TestKafka.Builder(source);
  }

  private KafkaConsumer<String, String> consumer(String group, String topic) {
    Map<String, Object> properties = kafka.clientProperties();
    properties.putAll(
        Map.of("group.id", group, "auto.offset.reset", "earliest", "enable.auto.commit", false));
    var consumer =
        new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    return consumer;
  }

  @Test
  void producesAndReadsTextWithAllFields() {
    Instant time = kafka.clock().now().minusSeconds(5);
    String value = "ü \"😀\"\n\u2028";
    kafka.produce("orders", NewRecord.of("7", value).header("a", "b").partition(2).timestamp(time));

    KafkaRecord record = kafka.waitFor("orders");
    assertEquals(
        List.of("orders", 2, 0L, time, "7", value, Map.of("a", "b")),
        List.of(record.topic(), record.partition(), record.offset(), record.timestamp(),
            record.key(), record.value(), record.headers()));
    assertArrayEquals(value.getBytes(UTF_8), record.valueBytes());
    assertEquals(List.of(record), kafka.records("orders"));
    Checks.assertFails(SamsaException.class, "orders-2 at offset 0 is not valid", record::json);
  }

  @Test
  void keepsBytesTombstonesAndLargeIntegers() {
    kafka.produce(
        "invoices",
        NewRecord.of(BINARY, BINARY).header("h", "replaced").header("h", BINARY),
        NewRecord.of("gone", null),
        NewRecord.of(Map.of("id", Long.MAX_VALUE)));

    List<KafkaRecord> records = kafka.records("invoices");
    assertArrayEquals(BINARY, records.get(0).keyBytes());
    assertArrayEquals(BINARY, records.get(0).valueBytes());
    assertArrayEquals(BINARY, records.get(0).headerBytes("h"));
    assertNull(records.get(0).headerBytes("missing"));
    assertNull(records.get(1).valueBytes());
    assertNull(records.get(2).key());
    assertEquals(Map.of("id", Long.MAX_VALUE), records.get(2).json());
  }

  @Test
  void waitsForARecordThatIsWrittenAfterAMismatch() {
    kafka.produce("invoices", "first");
    KafkaRecord found = kafka.waitFor("invoices", record -> {
      if (kafka.records("invoices").size() == 1) {
        kafka.produce("invoices", "second");
      }
      return record.value().equals("second");
    });
    assertEquals(1, found.offset());
    assertEquals(List.of("first", "second"), Checks.values(kafka.waitForRecords("invoices", 2)));
  }

  @Test
  void aSavedStateLastsUntilItsFixtureIsClosed() {
    kafka.produce("invoices", "saved");
    kafka.saveState();
    kafka.produce("invoices", "later");
    kafka.reset();
    assertEquals(List.of("saved"), Checks.values(kafka.records("invoices")));

    kafka.close();
    ControlPort otherSuite = new ControlPort(broker.controlUrl(), null, () -> "");
    otherSuite.post("/reset", null);
    assertEquals(List.of(), otherSuite.getLines("/topics/invoices/records"));
  }

  @Test
  void waitsForAllGroups() {
    kafka.produce("invoices", "7");
    try (var consumer = consumer("mailer", "invoices")) {
      assertEquals(1, consumer.poll(Duration.ofMinutes(2)).count());
      Checks.assertFails(WaitTimeoutException.class, "mailer", () -> kafka.waitForNoLag(BRIEFLY));
      consumer.commitSync();
      kafka.waitForNoLag();
    }
  }

  @Test
  void aTimeoutShowsTheRecordsThatExist() {
    kafka.produce("invoices", "7", "unpaid");
    WaitTimeoutException timeout = Checks.assertFails(
        WaitTimeoutException.class,
        "No record in topic invoices matched within 30 ms.",
        () -> kafka.waitFor("invoices", record -> false, BRIEFLY));
    Checks.assertContains("unpaid", timeout.getMessage());
    Checks.assertFails(
        WaitTimeoutException.class,
        "did not have 2 records",
        () -> kafka.waitForRecords("missing", 2, BRIEFLY));
    assertThrows(WaitTimeoutException.class, () -> kafka.waitFor("orders", BRIEFLY));
    assertThrows(WaitTimeoutException.class, () -> kafka.lag("nobody", BRIEFLY));
  }

  @Test
  void aWaitWithoutAPredicateSkipsWhatTheFixtureWroteBeforeTheTest() {
    kafka.produce("invoices", "earlier");
    kafka.control().startTest("junit");
    Checks.assertFails(
        WaitTimeoutException.class, "No new record", () -> kafka.waitFor("invoices", BRIEFLY));
    kafka.produce("invoices", "own");
    assertEquals("own", kafka.waitFor("invoices").value());
    kafka.control().leaveTest();
  }

  @Test
  void aWaitWithoutAPredicateReturnsTheNextRecord() {
    List.of("a", "b").forEach(value -> kafka.produce("invoices", value));
    kafka.waitFor("invoices", record -> "b".equals(record.value()));
    assertEquals("a", kafka.waitFor("invoices").value());
    List.of("c", "d").forEach(value -> kafka.produce("invoices", value));
    assertEquals(4, kafka.waitForRecords("invoices", 3).size());
    Checks.assertFails(
        WaitTimeoutException.class,
        "Earlier waits have returned every record",
        () -> kafka.waitFor("invoices", BRIEFLY));
    kafka.produce("invoices", "e");
    assertEquals("e", kafka.waitFor("invoices").value());
  }

  @Test
  void followsAGroupWhoseNameNeedsEncoding() {
    String group = "bill ing/+ü?%";
    kafka.produce("invoices", "a");
    try (var consumer = consumer(group, "invoices")) {
      assertEquals(1, consumer.poll(Checks.PATIENCE).count());
      kafka.waitForGroup(group);
      kafka.waitForGroup(group, 1);
      Checks.assertFails(
          WaitTimeoutException.class,
          "has 1 member instead of 2",
          () -> kafka.waitForGroup(group, 2, BRIEFLY));
      assertEquals(1, kafka.lag(group));
      Checks.assertFails(
          WaitTimeoutException.class, "still has lag", () -> kafka.waitForNoLag(group, BRIEFLY));
      consumer.commitSync();
      kafka.waitForNoLag(group);
    }
  }

  @Test
  void aResetKeepsOnlyDeclaredTopics() {
    kafka.createTopic("kept", 2);
    kafka.declareCurrentTopics();
    kafka.createTopic("dropped", 1);
    kafka.produce("kept", "a");
    kafka.reset();

    assertEquals(List.of(), kafka.records("kept"));
    kafka.produce("kept", NewRecord.of("b").partition(1));
    Checks.assertFails(SamsaException.class, "dropped", () -> kafka.records("dropped"));
  }

  @Test
  void theNextFixtureInheritsNothing() {
    kafka.produce("orders", "a");
    kafka.faults().add(FaultRule.on("Fetch").hang());
    kafka.stopBroker(1);
    kafka.close();
    assertThrows(IllegalStateException.class, kafka::reset);

    try (TestKafka next = builder().topic("orders", 5).start()) {
      assertEquals(kafka.bootstrapServers(), next.bootstrapServers());
      assertEquals(List.of(), next.records("orders"));
      assertEquals(List.of(), next.faults().list());
      assertThrows(SamsaException.class, () -> next.records("invoices"));
      next.produce("orders", NewRecord.of("b").partition(4));
    }
  }

  @Test
  void aSecondOpenFixtureHasItsOwnClusterUntilItIsClosed() {
    try (TestKafka second = builder().topic("orders").start()) {
      second.produce("orders", "a");
      assertEquals(List.of(), kafka.records("orders"));
      assertEquals(
          List.of(second.bootstrapServers()), List.copyOf(kafka.additionalClusters().values()));
    }
    assertEquals(Map.of(), kafka.additionalClusters());
  }

  @Test
  void advancingTheClockAppliesRetention() {
    try (TestKafka own = builder().topic("short", 1, Map.of("retention.ms", "60000")).start()) {
      Instant start = own.clock().now();
      own.produce("short", "old");
      own.clock().advance(Duration.ofHours(1));
      assertEquals(List.of(), own.records("short"));
      own.clock().advanceAndExpireSessions(Duration.ofHours(1));
      assertFalse(own.clock().now().isBefore(start.plus(Duration.ofHours(2))));
    }
  }

  @Test
  void aFaultFailsARequestAndCountsIt() throws Exception {
    Fault fault = kafka.faults().add(
        FaultRule.on("Produce").topic("invoices").times(1).error("NOT_ENOUGH_REPLICAS"));
    Checks.send(kafka.clientProperties(), "invoices", "a");

    List<SeenRequest> requests = kafka.requests("Produce");
    assertEquals(
        Arrays.asList("NOT_ENOUGH_REPLICAS", null),
        requests.stream().map(SeenRequest::error).toList());
    assertEquals(-1, requests.get(0).body().get("acks"));
    assertEquals(List.of("invoices"), requests.get(0).topics());
    assertEquals(1, requests.get(0).batches().get(0).records());
    assertEquals("ApiVersions", kafka.requests().get(0).api());
    Checks.assertContains("NOT_ENOUGH_REPLICAS", kafka.diagnostics());
    fault.remove();
    fault.remove();
    assertEquals(1, fault.fired());
    assertEquals(List.of(), kafka.faults().list());
  }

  @Test
  void theBrokerAcceptsEveryFilterAndEffect() {
    FaultRule.Builder fetch = FaultRule.on("Fetch").topic("a").partition(0).clientId("c").nth(2);
    List<FaultRule> rules = List.of(
        fetch.delay(BRIEFLY), fetch.throttle(BRIEFLY), fetch.dropReply(), fetch.disconnect(),
        FaultRule.on("JoinGroup").group("g").hang());
    rules.forEach(kafka.faults()::add);
    assertEquals(
        rules.toString(), kafka.faults().list().stream().map(Fault::rule).toList().toString());
    kafka.faults().clear();
    assertEquals(List.of(), kafka.faults().list());
  }

  @Test
  void aHazardReportsWhatHappenedToARecord() throws Exception {
    Hazard hazard = kafka.hazards().add(HazardRule.lostAck().topic("invoices").spare("*.test"));
    Instant start = Instant.now().minusSeconds(1);
    assertNotNull(hazard.notTried());
    Checks.send(kafka.clientProperties(), "invoices", "a");

    Hazard.Event event = hazard.events().get(0);
    assertEquals(
        List.of("invoices", 0, 0L, "deduplicated"),
        List.of(event.topic(), event.partition(), event.offset(), event.outcome()));
    assertTrue(event.time().isAfter(start));
    hazard.remove();
    hazard.remove();
    assertEquals(1, hazard.fired());
    assertEquals(List.of(), kafka.hazards().list());
  }

  @Test
  void aRecordCanChooseThePartitionerOfAnotherClient() {
    kafka.createTopic("keyed", 5);
    CRC32 crc = new CRC32();
    crc.update('k');
    kafka.produce("keyed", NewRecord.of("k", "a").partitioner("crc32"), NewRecord.of("k", "b"));
    List<KafkaRecord> records = kafka.records("keyed");
    assertEquals(2, records.stream().map(KafkaRecord::partition).distinct().count());
    assertEquals(
        crc.getValue() % 5, kafka.waitFor("keyed", one -> one.value().equals("a")).partition());
  }

  @Test
  void theBrokerAcceptsEveryHazard() {
    List.of(
            HazardRule.redeliver().group("g"), HazardRule.skew().hide("odd").spareTopics("a*"),
            HazardRule.gaps().clientId("c"), HazardRule.tombstones("a"), HazardRule.duplicates("b"))
        .forEach(kafka.hazards()::add);
    assertEquals(
        List.of("redeliver", "skew", "gaps", "tombstones", "duplicates"),
        kafka.hazards().list().stream().map(Hazard::kind).toList());
    kafka.hazards().clear();
    assertEquals(List.of(), kafka.hazards().list());
  }

  @Test
  void reportsAFinding() {
    kafka.produce("invoices", "a");
    try (var consumer = consumer("billing", "invoices")) {
      var partition = consumer.poll(Checks.PATIENCE).partitions().iterator().next();
      assertEquals(List.of(), kafka.findings());
      kafka.produce("invoices", NewRecord.of("b"), NewRecord.of("c"));
      consumer.commitSync(Map.of(partition, new OffsetAndMetadata(100)));
    }
    Finding finding = kafka.findings().get(0);
    assertEquals(
        List.of("commit-beyond-fetched", "billing", "invoices", 0),
        List.of(finding.kind(), finding.group(), finding.topic(), finding.partition()));
  }

  @Test
  void aClusterSurvivesTheLossOfALeader() {
    try (TestKafka cluster = builder().brokers(3).topic("orders").start()) {
      assertEquals(3, cluster.bootstrapServers().split(",").length);
      cluster.produce("orders", "a");
      cluster.moveLeader("orders", 0, 2);
      cluster.stopBroker(2);
      cluster.produce("orders", "b");
      cluster.restartBroker(2);
      assertEquals(List.of("a", "b"), Checks.values(cluster.waitForRecords("orders", 2)));
    }
  }

  @Test
  void clientsAuthenticateOverTls() throws Exception {
    try (TestKafka secure = builder().tls(true).user("alice", "a\"b").user("bob", "c").start()) {
      Checks.send(secure.clientProperties(), "t", "a");
      Checks.send(secure.clientProperties("bob", "SCRAM-SHA-256"), "t", "b");
      assertEquals(List.of("a", "b"), Checks.values(secure.records("t")));
      assertEquals("SASL_SSL", secure.clientProperties().get("security.protocol"));
      Checks.assertFails(SamsaException.class, "alice, bob", () -> secure.clientProperties("eve"));
    }
  }

  @Test
  void aResetRestoresTheSeed(@TempDir Path seed) throws IOException {
    Files.writeString(seed.resolve("seed.yaml"), "topics: {prices: {records: prices.jsonl}}\n");
    Files.writeString(seed.resolve("prices.jsonl"), "{\"value\":\"seeded\"}\n");
    try (TestKafka seeded = builder().seed(seed).start()) {
      seeded.produce("prices", "added");
      seeded.reset();
      assertEquals(List.of("seeded"), Checks.values(seeded.records("prices")));
    }
  }

  @Test
  void startsASchemaRegistry() {
    Checks.assertFails(SamsaException.class, "schemaRegistry = true", kafka::schemaRegistryUrl);
    try (TestKafka own = builder().schemaRegistry(true).start()) {
      ControlPort registry = new ControlPort(own.schemaRegistryUrl(), null, () -> "");
      assertEquals(List.of(), registry.getArray("/subjects"));
    }
  }

  @Test
  void aFailedStartShowsTheBrokersError() {
    Checks.assertFails(
        SamsaException.class, "num.partitions", builder().config("num.partitions", "x")::start);
    kafka.close();
    Checks.assertFails(SamsaException.class, "no spaces", builder().topic("no spaces")::start);
    try (TestKafka next = builder().start()) {
      assertEquals(kafka.bootstrapServers(), next.bootstrapServers());
    }
  }

  @Test
  void rejectsInvalidArguments() {
    Class<IllegalArgumentException> invalid = IllegalArgumentException.class;
    Checks.assertFails(invalid, "topic name \"\"", () -> kafka.records(""));
    Checks.assertFails(invalid, "count 0", () -> kafka.waitForRecords("orders", 0));
    Checks.assertFails(invalid, "timeout", () -> kafka.waitFor("orders", Duration.ofSeconds(-1)));
  }

  @Test
  void explainsAMissingTokenAndAnInvalidUrl() {
    for (var wrong : Map.of(proxy.url(), "SAMSA_TOKEN", "9094", "SAMSA_CONTROL_URL").entrySet()) {
      FixtureSource other = new FixtureSource(Map.of("SAMSA_CONTROL_URL", wrong.getKey()));
      Checks.assertFails(
          SamsaException.class, wrong.getValue(), new TestKafka.Builder(other)::start);
    }
  }

  @Test
  void reportsTheRecordsOfEarlierTestsIfNoResetRuns() {
    kafka.control().startTest("junit");
    kafka.produce("orders", "earlier");
    kafka.control().startTeardown();
    kafka.control().leaveTest();
    kafka.control().post("/scopes", Map.of("runner", "junit", "scopes", List.of()));
    kafka.control().startTest("junit");
    assertEquals(1, kafka.records("orders").size());
    Checks.assertContains("1 record in orders from earlier tests", kafka.diagnostics());
  }

  @Test
  void savesATraceOnlyIfTracingIsOn(@TempDir Path folder) throws IOException {
    assertThrows(SamsaException.class, () -> kafka.saveTrace("off"));
    try (TestKafka traced = builder().topic("orders").trace(folder).start()) {
      traced.produce("orders", "traced-value");
      Path file = traced.saveTrace("a test");
      assertEquals(folder, file.getParent());
      assertTrue(Files.readString(file).contains("a test"));
    }
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void theOtherTestsHaveCalledEveryOperationOfTheControlPort() {
    JsonObject paths =
        new ControlPort(broker.controlUrl(), null, () -> "").get("/openapi.json").object("paths");
    List<String> missing = new ArrayList<>();
    for (String path : paths.asMap().keySet()) {
      for (String method : paths.object(path).asMap().keySet()) {
        if (!proxy.hasSeen(method.toUpperCase(Locale.ROOT), path)) {
          missing.add(method + " " + path);
        }
      }
    }
    assertTrue(paths.has("/reset"));
    // The package discards a saved state by ending its scope.
    missing.remove("delete /saved-state");
    assertEquals(List.of(), missing, "Add these operations to the package, and test them here");
  }
}
