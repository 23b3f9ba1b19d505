package dev.samsa.kafka;

import static dev.samsa.kafka.Checks.assertFails;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

@SamsaKafka
class CloseTest {
  @Test
  void closingAnInjectedFixtureNamesTheMethodForAnOutage(TestKafka kafka) {
    assertFails(SamsaException.class, "stopBroker", kafka::close);
    kafka.produce("orders", "still usable");
    assertEquals(1, kafka.records("orders").size());
  }
}
