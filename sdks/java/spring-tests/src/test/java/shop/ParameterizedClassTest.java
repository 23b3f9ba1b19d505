package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import dev.samsa.kafka.SamsaKafka;
import dev.samsa.kafka.TestKafka;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Uses no Spring. It is here because @ParameterizedClass needs JUnit 5.13 or newer. */
@ParameterizedClass
@ValueSource(strings = {"a", "b"})
@SamsaKafka(topics = "orders")
class ParameterizedClassTest {
  private static TestKafka inStaticField;
  private static String startedWith;

  @Parameter private String value;

  @BeforeAll
  static void start(TestKafka kafka) {
    startedWith = kafka.bootstrapServers();
  }

  @AfterAll
  static void stop(TestKafka kafka) {
    assertSame(kafka, inStaticField);
  }

  @Test
  void allInvocationsUseTheBrokerOfTheClass(TestKafka kafka) {
    assertEquals(startedWith, kafka.bootstrapServers());
    assertEquals(List.of(), kafka.records("orders"));
    kafka.produce("orders", value);
  }
}
