package dev.samsa.kafka;

import static dev.samsa.kafka.Checks.assertFails;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** Tests the settings, topics and schemas that the fixture takes from samsa.yaml. */
@SamsaKafka(projectFolder = ProjectTest.EXAMPLES + "shop", topics = "orders")
class ProjectTest {
  static final String EXAMPLES = "../../test/project/examples/";

  @Test
  void followsTheRule() throws IOException {
    JsonObject expected = JsonObject.parse(Files.readString(Path.of(EXAMPLES, "fixtures.json")));
    for (String name : expected.asMap().keySet()) {
      try (TestKafka kafka = TestKafka.builder().project(Path.of(EXAMPLES, name)).start()) {
        assertEquals(expected.object(name).asMap(), observe(kafka), name);
      }
    }
  }

  @Test
  void keepsTheLayoutOfATopicThatItOnlyNames(TestKafka kafka) {
    kafka.createTopic("orders", 3);
    assertFails(SamsaException.class, "compacted", () -> kafka.produce("orders", "no key"));
    assertFails(SamsaException.class, "auto.create", () -> kafka.produce("order", "7", "a"));
    Checks.assertContains("samsa.yaml", kafka.diagnostics());
  }

  @Test
  void sharesTheBrokerOfARunWithoutAProject() {
    BrokerProcess broker = BrokerProcess.start(Checks.environment(), false);
    FixtureSource source = new FixtureSource(
        Map.of("SAMSA_CONTROL_URL", broker.controlUrl(), "SAMSA_RUN_PROJECT", "false"));
    try (TestKafka kafka = new TestKafka.Builder(source).project(false).start()) {
      assertEquals(broker.controlUrl(), kafka.controlUrl());
    } finally {
      broker.handle().destroyForcibly();
    }
  }

  @Nested
  @SamsaKafka(projectFolder = EXAMPLES + "shop", noSchemaRegistry = true)
  class WithoutRegistry {
    @Test
    void leavesOutTheSchemas(TestKafka kafka) {
      assertFalse(kafka.hasSchemaRegistry());
      assertEquals(List.of(), kafka.records("orders"));
    }
  }

  private static Map<String, Object> observe(TestKafka kafka) {
    String current = kafka.control().post("/declared-topics/current", null);
    Map<String, Object> topics = JsonObject.parse(current).object("topics").asMap();
    topics.keySet().forEach(topic -> assertEquals(List.of(), kafka.records(topic)));
    Map<String, Object> found = new HashMap<>(Map.of("topics", topics));
    found.put("subjects", kafka.hasSchemaRegistry() ? subjectsOf(kafka) : null);
    found.put("newTopicPartitions", partitionsOfNewTopic(kafka));
    return found;
  }

  private static List<String> subjectsOf(TestKafka kafka) {
    ControlPort registry = new ControlPort(kafka.schemaRegistryUrl(), null, () -> "");
    return registry.getArray("/schemas").stream().map(one -> one.string("subject")).toList();
  }

  /** Returns null if the broker creates no topics. */
  private static Integer partitionsOfNewTopic(TestKafka kafka) {
    try {
      kafka.produce(
          "new", IntStream.range(0, 50).mapToObj(i -> NewRecord.of("" + i, "a")).toList());
    } catch (SamsaException error) {
      Checks.assertContains("auto.create", error.getMessage());
      return null;
    }
    return (int) kafka.records("new").stream().map(KafkaRecord::partition).distinct().count();
  }
}
