// A Java relay and its test. ../relays.ts describes them. Usage: java Relay VARIANT
import java.time.Duration;
import java.util.*;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

public class Relay {
  static final String SERVERS = System.getenv("KAFKA_BOOTSTRAP_SERVERS");
  static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  static String variant;
  static Consumer<String, String> app;
  static Producer<String, String> output;
  static int handled;

  public static void main(String[] args) throws Exception {
    variant = args[0];
    app = member("billing", "orders");
    output = producer(variant.startsWith("transactional"));
    var test = producer(false);
    for (int id = 1; id <= 2; id++) {
      send(test, "orders", "{\"id\":" + id + "}");
      while (!relay(next(app))) {}
    }
    app.close();
    output.flush();
    send(test, "invoices", "end");
    var checker = member("checker", "invoices");
    var seen = new ArrayList<String>();
    while (!seen.contains("end")) {
      seen.add(next(checker).value());
      checker.commitSync();
    }
    if (!seen.equals(List.of("invoice 1", "invoice 2", "end"))) throw new AssertionError(seen);
  }

  /** Returns whether the application is done with an order. */
  static boolean relay(ConsumerRecord<String, String> record) throws Exception {
    if (!record.value().endsWith("}")) {
      if (variant.equals("fragile")) throw new IllegalArgumentException(record.value());
      return false;
    }
    String id = record.value().replaceAll("\\D", "");
    String invoice = "invoice " + (variant.equals("counting") ? ++handled : id);
    if (variant.startsWith("transactional")) return inTransaction(record.offset(), invoice);
    if (variant.equals("unawaited")) {
      output.send(new ProducerRecord<>("invoices", invoice));
    } else if (!send(output, "invoices", invoice) && !variant.equals("swallowing")) {
      send(output, variant.equals("dead-letter") ? "orders.dlq" : "invoices", invoice);
    }
    try {
      app.commitSync();
      return true;
    } catch (CommitFailedException removed) {
      return false;
    }
  }

  static boolean inTransaction(long offset, String invoice) throws Exception {
    output.beginTransaction();
    try {
      send(output, "invoices", invoice);
      var offsets = Map.of(ORDERS, new OffsetAndMetadata(offset + 1));
      output.sendOffsetsToTransaction(offsets, app.groupMetadata());
      output.commitTransaction();
      return true;
    } catch (KafkaException failed) {
      output.abortTransaction();
      if (!variant.equals("transactional")) return true;
      app.seek(ORDERS, offset);
      return false;
    }
  }

  static boolean send(Producer<String, String> from, String topic, String value) throws Exception {
    try {
      from.send(new ProducerRecord<>(topic, value)).get();
      return true;
    } catch (ExecutionException rejected) {
      return false;
    }
  }

  static ConsumerRecord<String, String> next(Consumer<String, String> consumer) {
    for (int tries = 0; tries < 300; tries++) {
      for (var record : consumer.poll(Duration.ofMillis(100))) return record;
    }
    throw new AssertionError("Timed out");
  }

  static Producer<String, String> producer(boolean isTransactional) {
    var config = new HashMap<String, Object>(Map.of("bootstrap.servers", SERVERS));
    if (isTransactional) config.put("transactional.id", "billing");
    var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    if (isTransactional) producer.initTransactions();
    return producer;
  }

  static Consumer<String, String> member(String group, String topic) {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers", SERVERS,
            "group.id", group,
            "auto.offset.reset", "earliest",
            "isolation.level", "read_committed",
            "enable.auto.commit", false,
            "heartbeat.interval.ms", 500,
            "max.poll.records", 1);
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    return consumer;
  }
}
