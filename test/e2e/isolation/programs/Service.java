// The service with Apache Kafka's Java clients, or with Kafka Streams.
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

public record Service(String brokers, String mode, String group, String input, String output) {
  private static final Duration POLL = Duration.ofSeconds(1);

  public static void main(String[] args) {
    var service = new Service(args[0], args[1], args[2], args[3], args[4]);
    try {
      switch (service.mode) {
        case "streams" -> service.stream();
        case "share" -> service.share();
        default -> service.consume();
      }
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  private void consume() throws InterruptedException {
    var settings = settings();
    if (!mode.equals("manual")) settings.put("group.id", group);
    if (mode.equals("consumer")) settings.put("group.protocol", "consumer");
    boolean isTransactional = mode.equals("transactional");
    if (isTransactional) {
      settings.put("enable.auto.commit", "false");
      settings.put("isolation.level", "read_committed");
    }
    var producer = producer();
    if (isTransactional) producer.initTransactions();
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    if (mode.equals("manual")) consumer.assign(List.of(new TopicPartition(input, 0), new TopicPartition(input, 1)));
    else consumer.subscribe(List.of(input));
    while (true) {
      var records = consumer.poll(POLL);
      for (var partition : records.partitions()) {
        for (var record : records.records(partition)) {
          if (!isTransactional) forward(producer, record.value());
          else if (!forwardInTransaction(producer, record, consumer.groupMetadata())) {
            consumer.seek(partition, record.offset());
            break;
          }
        }
      }
    }
  }

  private void share() throws InterruptedException {
    var settings = settings();
    settings.put("group.id", group);
    var producer = producer();
    var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(input));
    while (true) {
      for (var record : consumer.poll(POLL)) forward(producer, record.value());
    }
  }

  private void stream() {
    var settings = settings();
    settings.put("application.id", group);
    settings.put("group.protocol", "streams");
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    var builder = new StreamsBuilder();
    var values = builder.<String, String>stream(input);
    for (int step : List.of(1, 2)) values.mapValues(value -> work(step, value)).to(output);
    var streams = new KafkaStreams(builder.build(), settings);
    streams.setStateListener((state, previous) -> {
      if (state == KafkaStreams.State.ERROR) Runtime.getRuntime().halt(1);
    });
    streams.start();
  }

  /** Returns whether the transaction was committed. Throws after a fatal error. */
  private boolean forwardInTransaction(
      Producer<String, String> producer, ConsumerRecord<String, String> record, ConsumerGroupMetadata member)
      throws InterruptedException {
    producer.beginTransaction();
    try {
      forward(producer, record.value());
      var next = new OffsetAndMetadata(record.offset() + 1, record.leaderEpoch(), "");
      producer.sendOffsetsToTransaction(Map.of(new TopicPartition(input, record.partition()), next), member);
      producer.commitTransaction();
      return true;
    } catch (KafkaException error) {
      System.out.println(error);
      producer.abortTransaction();
      return false;
    }
  }

  private void forward(Producer<String, String> producer, String value) throws InterruptedException {
    try {
      for (int step : List.of(1, 2)) producer.send(new ProducerRecord<>(output, work(step, value))).get();
    } catch (ExecutionException error) {
      System.out.println(error);
    }
  }

  private static String work(int step, String value) {
    if (step == 1) System.out.println("received " + value);
    try {
      Thread.sleep(Long.parseLong(value.split(":")[step]));
    } catch (InterruptedException error) {
      throw new IllegalStateException(error);
    }
    return step + "/" + value;
  }

  private Producer<String, String> producer() {
    var settings = settings();
    if (mode.equals("transactional")) settings.put("transactional.id", group);
    return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
  }

  private Properties settings() {
    var settings = new Properties();
    settings.put("bootstrap.servers", brokers);
    return settings;
  }
}
