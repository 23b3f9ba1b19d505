// Runs transactions forever, each of which writes its number to every partition. A write times out
// after a few seconds. The transaction is then aborted, and the next one uses the next producer
// epoch.
//   java Impatient.java SERVERS TOPIC PARTITIONS TRANSACTIONAL_ID
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringSerializer;

public class Impatient {
  static int number = 0;

  public static void main(String[] args) throws Exception {
    var settings = Map.<String, Object>of("bootstrap.servers", args[0], "transactional.id", args[3],
        "linger.ms", "0", "request.timeout.ms", "3000", "delivery.timeout.ms", "4000", "max.block.ms", "10000");
    while (true) {
      var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
      try {
        producer.initTransactions();
        while (true) transact(producer, args[1], Integer.parseInt(args[2]));
      } catch (KafkaException | IllegalStateException fatal) {
        System.err.println(fatal);
        producer.close(Duration.ZERO);
      }
    }
  }

  static void transact(Producer<String, String> producer, String topic, int partitions) throws Exception {
    // Give the broker time to write the previous transaction's markers.
    Thread.sleep(300);
    producer.beginTransaction();
    String value = String.valueOf(number++);
    try {
      for (int i = 0; i < partitions; i++) producer.send(new ProducerRecord<>(topic, i, null, value));
      producer.commitTransaction();
      System.out.printf("{\"event\":\"committed\",\"number\":%s}%n", value);
    } catch (KafkaException failed) {
      System.err.println(failed);
      producer.abortTransaction();
      System.out.printf("{\"event\":\"aborted\",\"number\":%s}%n", value);
    }
  }
}
