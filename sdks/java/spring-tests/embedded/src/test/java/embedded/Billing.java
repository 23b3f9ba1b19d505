package embedded;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** Writes an invoice for each order, and a second one if the order is redelivered. */
@SpringBootApplication
class Billing {
  @Autowired private KafkaTemplate<String, String> template;

  @KafkaListener(id = "billing", topics = "${app.topic}")
  void bill(String order) throws Exception {
    template.send("invoices", "invoice for " + order).get();
  }
}
