package bench;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** Writes an invoice for each order, and collects the invoices for the tests. */
@SpringBootApplication
class Shop {
  private final BlockingQueue<String> invoices = new LinkedBlockingQueue<>();
  @Autowired private KafkaTemplate<String, String> template;

  @KafkaListener(topics = "orders", groupId = "billing")
  void bill(String order) {
    template.send("invoices", "invoice for " + order).join();
  }

  @KafkaListener(topics = "invoices", groupId = "mail")
  void mail(String invoice) {
    invoices.add(invoice);
  }

  String nextInvoice() throws InterruptedException {
    return invoices.poll(60, TimeUnit.SECONDS);
  }
}
