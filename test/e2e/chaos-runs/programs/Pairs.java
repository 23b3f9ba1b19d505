// Pairs of a wrong and a right Java application, each with a test that both pass on a calm broker.
// ../cases.ts describes the cases. Usage: java Pairs CASE wrong|right classic|consumer
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public record Pairs(boolean isRight, String protocol) {
  private static final String TOPIC = "orders";
  private static final Duration TIMEOUT = Duration.ofSeconds(15);
  /** Each payment is ID:AMOUNT. The digits of a total show how often each payment was counted. */
  private static final List<String> PAYMENTS = List.of("1:1", "2:10", "3:100", "4:1000", "5:10000");
  private static final int TOTAL = 11_111;

  public static void main(String[] args) throws Exception {
    var pairs = new Pairs(args[1].equals("right"), args[2]);
    switch (args[0]) {
      case "double-booking" -> pairs.doubleBooking();
      case "duplicate-write" -> pairs.duplicateWrite();
      case "consecutive-offsets" -> pairs.consecutiveOffsets();
      case "end-offset" -> pairs.endOffset();
      case "stale-buffer" -> pairs.staleBuffer();
      case "partition-order" -> pairs.partitionOrder();
      default -> throw new IllegalArgumentException("Unknown case " + args[0]);
    }
  }

  private void doubleBooking() throws Exception {
    seed(PAYMENTS, 0);
    var seen = new HashSet<Integer>();
    var total = new AtomicInteger();
    try (var consumer = consumerOf("shop.app", true, () -> {})) {
      pollUntil(consumer, () -> seen.contains(5), record -> {
        boolean isNew = seen.add(idOf(record));
        if (isNew || !isRight) total.addAndGet(amountOf(record));
      });
    }
    assertEquals(TOTAL, total.get());
  }

  private void duplicateWrite() throws Exception {
    send("shop.app", isRight, PAYMENTS, 0);
    var values = new ArrayList<String>();
    try (var consumer = consumerOf("shop.test", true, () -> {})) {
      pollUntil(consumer, () -> values.size() >= PAYMENTS.size(), record -> values.add(record.value()));
    }
    assertEquals(PAYMENTS, values);
  }

  private void consecutiveOffsets() throws Exception {
    seed(PAYMENTS, 0);
    var seen = new HashSet<Integer>();
    var last = new AtomicLong(-1);
    try (var consumer = consumerOf("shop.app", true, () -> {})) {
      pollUntil(consumer, () -> seen.contains(5), record -> {
        long previous = last.getAndSet(record.offset());
        if (!isRight && previous >= 0 && record.offset() > previous + 1) {
          throw new IllegalStateException("records were lost");
        }
        seen.add(idOf(record));
      });
    }
    assertEquals(PAYMENTS.size(), seen.size());
  }

  private void endOffset() throws Exception {
    seed(PAYMENTS, 0);
    var partition = new TopicPartition(TOPIC, 0);
    var seen = new HashSet<Integer>();
    var last = new AtomicLong(-1);
    try (var consumer = consumerOf("shop.app", true, () -> {})) {
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      BooleanSupplier isLoaded = isRight
          ? () -> consumer.assignment().contains(partition) && consumer.position(partition) >= end
          : () -> last.get() >= end - 1;
      pollUntil(consumer, isLoaded, record -> {
        seen.add(idOf(record));
        last.set(record.offset());
      });
    }
    assertEquals(PAYMENTS.size(), seen.size());
  }

  private void staleBuffer() throws Exception {
    seed(PAYMENTS, 0);
    var buffered = new AtomicInteger();
    var written = new ArrayList<Integer>();
    Runnable onRevoked = isRight ? () -> buffered.set(0) : () -> {};
    try (var consumer = consumerOf("shop.app", false, onRevoked)) {
      pollUntil(consumer, () -> !written.isEmpty(), record -> {
        buffered.addAndGet(amountOf(record));
        if (idOf(record) != 5) return;
        written.add(buffered.get());
        consumer.commitSync();
      });
    }
    assertEquals(List.of(TOTAL), written);
  }

  private void partitionOrder() throws Exception {
    seed(List.of("first"), 0);
    seed(List.of("second"), 1);
    var seen = new HashSet<String>();
    var both = Set.of("created", "paid");
    var isShipped = new AtomicBoolean();
    try (var consumer = consumerOf("shop.app", true, () -> {})) {
      pollUntil(consumer, () -> seen.size() == 2, record -> seen.add(record.value()));
      seed(List.of("created"), 0);
      // Without skew, this pause lets the first record reach the consumer before the second.
      Thread.sleep(100);
      seed(List.of("paid"), 1);
      pollUntil(consumer, () -> seen.containsAll(both), record -> {
        seen.add(record.value());
        if (seen.containsAll(both) && (isRight || record.value().equals("paid"))) isShipped.set(true);
      });
    }
    assertEquals(true, isShipped.get());
  }

  private static int idOf(ConsumerRecord<String, String> record) {
    return Integer.parseInt(record.value().split(":")[0]);
  }

  private static int amountOf(ConsumerRecord<String, String> record) {
    return Integer.parseInt(record.value().split(":")[1]);
  }

  private static Map<String, Object> settings(String clientId) {
    String servers = System.getenv("KAFKA_BOOTSTRAP_SERVERS");
    // Without metric reporters, a client starts faster.
    return new HashMap<>(Map.of("bootstrap.servers", servers, "client.id", clientId, "metric.reporters", ""));
  }

  private KafkaConsumer<String, String> consumerOf(String name, boolean autoCommit, Runnable onRevoked) {
    var settings = settings(name);
    settings.put("group.id", name);
    settings.put("group.protocol", protocol);
    settings.put("auto.offset.reset", "earliest");
    settings.put("enable.auto.commit", autoCommit);
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(TOPIC), new ConsumerRebalanceListener() {
      @Override
      public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        onRevoked.run();
      }

      @Override
      public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
    });
    return consumer;
  }

  /** Writes each value in its own batch. */
  private static void send(String clientId, boolean isIdempotent, List<String> values, int partition) throws Exception {
    var settings = settings(clientId);
    settings.put("enable.idempotence", isIdempotent);
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (var value : values) producer.send(new ProducerRecord<>(TOPIC, partition, null, value)).get();
    }
  }

  private static void seed(List<String> values, int partition) throws Exception {
    send("shop.test", false, values, partition);
  }

  private static void pollUntil(
      KafkaConsumer<String, String> consumer, BooleanSupplier isDone, Consumer<ConsumerRecord<String, String>> handle) {
    var end = Instant.now().plus(TIMEOUT);
    while (!isDone.getAsBoolean()) {
      if (Instant.now().isAfter(end)) throw new IllegalStateException("timed out");
      consumer.poll(Duration.ofMillis(100)).forEach(handle);
    }
  }

  private static void assertEquals(Object expected, Object actual) {
    if (!expected.equals(actual)) throw new AssertionError("expected " + expected + ", got " + actual);
  }
}
