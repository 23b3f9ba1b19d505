// Runs transactions with the Java client, and prints the results as one line of JSON.
//   java Transactions.java HOST:PORT TOPIC GROUP
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.serialization.*;

public class Transactions {
  public static void main(String[] args) throws Exception {
    String topic = args[1], group = args[2];
    TopicPartition place = new TopicPartition(topic, 0);
    boolean fenced = false;
    try (var producer = producer(args[0], topic); var second = producer(args[0], topic)) {
      producer.initTransactions();
      for (int i = 0; i < 12; i++) {
        producer.beginTransaction();
        for (int j = 0; j < 3; j++) producer.send(new ProducerRecord<>(topic, i + "-" + j)).get();
        if (i == 6) {
          var offsets = Map.of(place, new OffsetAndMetadata(7));
          producer.sendOffsetsToTransaction(offsets, new ConsumerGroupMetadata(group));
        }
        if (i % 4 == 3) producer.abortTransaction();
        else producer.commitTransaction();
      }
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic, "3-zombie")).get();
      second.initTransactions();
      try {
        producer.commitTransaction();
      } catch (ProducerFencedException expected) {
        fenced = true;
      }
    }
    var settings = Map.<String, Object>of("bootstrap.servers", args[0], "group.id", group,
        "isolation.level", "read_committed", "enable.auto.commit", "false");
    var text = new StringDeserializer();
    try (var consumer = new KafkaConsumer<>(settings, text, text)) {
      long committed = consumer.committed(Set.of(place)).get(place).offset();
      consumer.assign(List.of(place));
      consumer.seekToBeginning(List.of(place));
      long end = consumer.endOffsets(List.of(place)).get(place);
      int seen = 0, aborted = 0;
      while (consumer.position(place) < end) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          seen++;
          if (Integer.parseInt(record.value().split("-")[0]) % 4 == 3) aborted++;
        }
      }
      System.out.printf("{\"committed\":%d,\"fenced\":%b,\"seen\":%d,\"aborted\":%d}%n",
          committed, fenced, seen, aborted);
    }
  }

  static KafkaProducer<String, String> producer(String server, String topic) {
    var settings = Map.<String, Object>of("bootstrap.servers", server, "transactional.id", topic);
    return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
  }
}
