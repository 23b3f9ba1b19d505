import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.samsa.kafka.SamsaKafka;
import dev.samsa.kafka.TestKafka;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Uses the fixture of an installed jar. */
@SamsaKafka(topics = "orders:3")
class OrdersTest {
  @Test
  void readsARecordBack(TestKafka kafka) {
    kafka.produce("orders", "7", Map.of("paid", true));
    assertEquals(Map.of("paid", true), kafka.waitFor("orders").json());
  }
}
