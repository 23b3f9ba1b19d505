package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BillingTest {
  private static final Billing billing = new Billing(Samsa.BOOTSTRAP_SERVERS);
  private static final Thread thread = new Thread(billing);

  @BeforeAll
  static void start() {
    thread.start();
  }

  @AfterAll
  static void stop() throws InterruptedException {
    billing.stop();
    thread.join();
  }

  @BeforeEach
  void reset() {
    Samsa.reset();
  }

  @Test
  void aPaidOrderGetsAnInvoice() throws Exception {
    Samsa.produce("orders", Map.of("id", 7, "total", 30, "paid", true));
    var invoice = Samsa.waitFor("invoices", Map.of("key", "7", "timeoutMs", 20_000));
    var value = new ObjectMapper().readValue(invoice.get("value").asText(), Map.class);
    assertEquals(Map.of("order", 7, "total", 30), value);
  }

  @Test
  void anUnpaidOrderGetsNoInvoice() {
    Samsa.produce("orders", Map.of("id", 8, "total", 30, "paid", false));
    Samsa.waitForNoLag("billing");
    assertEquals(List.of(), Samsa.records("invoices"));
  }

  @Test
  void aLostResponseDoesNotDuplicateTheInvoice() {
    Samsa.fail(Map.of("api", "Produce", "topic", "invoices", "times", 1, "then", "dropReply"));
    Samsa.produce("orders", Map.of("id", 9, "total", 30, "paid", true));
    Samsa.waitForNoLag("billing");
    assertEquals(1, Samsa.records("invoices").size());
    assertEquals(2, Samsa.requests("Produce").size());
  }
}
