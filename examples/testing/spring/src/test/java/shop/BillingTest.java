package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.samsa.kafka.FaultRule;
import dev.samsa.kafka.SamsaKafka;
import dev.samsa.kafka.TestKafka;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

@SpringBootTest
@SamsaKafka(topics = "orders")
class BillingTest {
  @Autowired private TestKafka kafka;

  @Test
  void aPaidOrderGetsOneInvoice() {
    kafka.produce("orders", "7", Map.of("id", 7, "total", 30, "paid", true));
    var invoice = kafka.waitFor("invoices", record -> record.key().equals("7"));
    assertEquals(Map.of("order", 7, "total", 30), invoice.json());
    kafka.waitForNoLag("billing");
    assertEquals(1, kafka.records("invoices").size());
  }

  @Test
  void anUnpaidOrderGetsNoInvoice() {
    kafka.produce("orders", "8", Map.of("id", 8, "total", 30, "paid", false));
    kafka.waitForNoLag("billing");
    assertEquals(List.of(), kafka.records("invoices"));
  }

  @Test
  void aLostResponseDoesNotDuplicateTheInvoice() {
    var fault = kafka.faults().add(FaultRule.on("Produce").topic("invoices").times(1).dropReply());
    kafka.produce("orders", "9", Map.of("id", 9, "total", 30, "paid", true));
    kafka.waitForNoLag("billing");
    assertEquals(1, fault.fired());
    assertEquals(1, kafka.records("invoices").size());
  }
}
