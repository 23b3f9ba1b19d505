// A share group member that accepts, releases or rejects each record at random, based on SEED. It
// prints the accepted records that the broker confirmed, and those for which it returned an error.
// Values that start with "bad" are never accepted.
//   java ShareMember.java HOST:PORT TOPIC GROUP SEED
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.StringDeserializer;

public class ShareMember {
  public static void main(String[] args) throws Exception {
    var settings = Map.<String, Object>of("bootstrap.servers", args[0], "group.id", args[2],
        "share.acknowledgement.mode", "explicit", "max.poll.records", "500");
    var random = new Random(Long.parseLong(args[3]));
    var text = new StringDeserializer();
    try (var consumer = new KafkaShareConsumer<>(settings, text, text)) {
      consumer.subscribe(List.of(args[1]));
      System.out.println("{\"event\":\"subscribed\"}");
      while (true) {
        var records = consumer.poll(Duration.ofMillis(500));
        if (records.isEmpty()) continue;
        long polled = System.currentTimeMillis();
        var taken = new StringJoiner(",");
        var accepted = new HashMap<Integer, StringJoiner>();
        for (var record : records) {
          int count = record.deliveryCount().orElse((short) 0);
          taken.add("[" + record.partition() + "," + record.offset() + "," + count + "]");
          var type = typeOf(record.value(), random);
          consumer.acknowledge(record, type);
          if (type != AcknowledgeType.ACCEPT) continue;
          accepted.computeIfAbsent(record.partition(), i -> new StringJoiner(","))
              .add("[" + record.partition() + "," + record.offset() + "]");
        }
        System.out.printf("{\"event\":\"taken\",\"at\":%d,\"records\":[%s]}%n", polled, taken);
        var confirmed = new StringJoiner(",");
        for (var result : consumer.commitSync().entrySet()) {
          var error = result.getValue();
          var places = accepted.get(result.getKey().partition());
          if (error.isPresent()) System.err.println(result.getKey() + ": " + error.get());
          if (places == null) continue;
          if (error.isEmpty()) confirmed.add(places.toString());
          else System.out.printf("{\"event\":\"refused\",\"error\":\"%s\",\"records\":[%s]}%n",
              error.get().getClass().getSimpleName(), places);
        }
        System.out.printf("{\"event\":\"accepted\",\"at\":%d,\"records\":[%s]}%n",
            System.currentTimeMillis(), confirmed);
      }
    }
  }

  static AcknowledgeType typeOf(String value, Random random) {
    int drawn = random.nextInt(100);
    if (value.startsWith("bad")) return drawn < 50 ? AcknowledgeType.REJECT : AcknowledgeType.RELEASE;
    return drawn < 97 ? AcknowledgeType.ACCEPT : AcknowledgeType.RELEASE;
  }
}
