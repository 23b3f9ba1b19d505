package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.samsa.kafka.FaultRule;
import dev.samsa.kafka.SamsaKafka;
import dev.samsa.kafka.TestKafka;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

@SamsaKafka(topics = {"orders", "invoices"})
class BillingTest {
  private static TestKafka kafka;
  private static Billing billing;
  private static Thread thread;

  @BeforeAll
  static void start() {
    billing = new Billing(kafka.bootstrapServers());
    thread = new Thread(billing);
    thread.start();
  }

  @AfterAll
  static void stop() throws InterruptedException {
    billing.stop();
    thread.join();
  }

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
