package dev.samsa.kafka;

import static dev.samsa.kafka.Checks.assertFails;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

@SamsaKafka(seed = "../../test/testing/records/schemas")
class SchemaTest {
  record Order(long id, byte[] code) {}

  record Payment(OffsetDateTime at, BigDecimal sum, double rate) {}

  @Test
  void keepsLongIntegersAndBytes(TestKafka kafka) {
    Map<String, Object> expected = Map.of("id", Long.MAX_VALUE, "code", "/wA=");
    for (String name : List.of("avro", "protobuf", "json")) {
      SchemaValue order = SchemaValue.of(name, new Order(Long.MAX_VALUE, new byte[] {-1, 0}));
      kafka.produce(name, NewRecord.of(order, order));
      assertEquals(expected, kafka.waitFor(name).decoded());
      assertEquals(expected, kafka.records(name).get(0).decodedKey());
      kafka.waitFor(name, record -> expected.equals(record.decoded()));
      assertFails(WaitTimeoutException.class, "value={\"id\":" + Long.MAX_VALUE,
          () -> kafka.waitFor(name, record -> false, Duration.ZERO));
    }
  }

  @Test
  void rejectsBytesForAStringField(TestKafka kafka) {
    SchemaValue refund =
        SchemaValue.of("protobuf", Map.of("reason", new byte[] {1})).message("Refund");
    assertFails(SamsaException.class, "but is bytes", () -> kafka.produce("t", "7", refund));
  }

  @Test
  void supportsTombstonesMessagesAndLogicalTypes(TestKafka kafka) {
    String sum = "1.00000000000000000001";
    OffsetDateTime at = OffsetDateTime.parse("2030-01-31T01:00+01:00");
    Payment payment = new Payment(at, new BigDecimal(sum), Double.NaN);
    Map<String, String> refund = Map.of("reason", "late");
    kafka.produce("t", "7", SchemaValue.of("avro", null));
    kafka.produce("t", "7", SchemaValue.of("protobuf", refund).version(1).message("Refund"));
    kafka.produce("t", "7", SchemaValue.of("payment", payment));
    Map<String, String> paid = Map.of("at", "2030-01-31T00:00:00.000Z", "sum", sum, "rate", "NaN");
    assertEquals(
        Arrays.asList(null, refund, paid),
        kafka.records("t").stream().map(KafkaRecord::decoded).toList());
  }

  @Test
  void usesTheSubjectOfTheTopicExceptForText(TestKafka kafka) {
    new ControlPort(kafka.schemaRegistryUrl(), null, () -> "")
        .post("/subjects/counts-value/versions", Map.of("schema", "\"long\""));
    kafka.produce("counts", NewRecord.of(Long.MAX_VALUE), NewRecord.of("poison"));
    assertEquals(Long.MAX_VALUE, kafka.records("counts").get(0).decoded());
    assertEquals("poison", kafka.records("counts").get(1).value());
  }

  @Test
  void explainsWhatItCannotConvert(TestKafka kafka) {
    SchemaValue incomplete = SchemaValue.of("avro", Map.of("id", 1));
    assertFails(SamsaException.class, "subject avro", () -> kafka.produce("t", "7", incomplete));
    kafka.produce("t", "7", new byte[] {0, 0, 0, 0, 99});
    KafkaRecord record = kafka.waitFor("t");
    assertFails(SamsaException.class, "schema 99, which is not", record::decoded);
    assertFails(SamsaException.class, "Use decoded()", record::json);
    assertFails(SamsaException.class, "no schema ID", record::decodedKey);
  }
}
