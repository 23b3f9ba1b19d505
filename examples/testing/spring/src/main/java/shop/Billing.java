package shop;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.stereotype.Component;
import tools.jackson.databind.json.JsonMapper;

/** Writes an invoice for each paid order. */
@Component
class Billing {
  record Order(int id, int total, boolean paid) {}

  record Invoice(int order, int total) {}

  private final KafkaTemplate<String, String> template;
  private final JsonMapper json;
  /** Kafka can deliver an order twice. A real service would keep these IDs in its database. */
  private final Set<Integer> billed = ConcurrentHashMap.newKeySet();

  Billing(KafkaTemplate<String, String> template, JsonMapper json) {
    this.template = template;
    this.json = json;
  }

  @KafkaListener(topics = "orders", groupId = "billing")
  void bill(String value) {
    Order order = json.readValue(value, Order.class);
    if (!order.paid() || billed.contains(order.id())) return;
    String invoice = json.writeValueAsString(new Invoice(order.id(), order.total()));
    // Wait for the acknowledgement, because Spring commits the order after this method returns.
    template.send("invoices", String.valueOf(order.id()), invoice).join();
    billed.add(order.id());
  }
}
