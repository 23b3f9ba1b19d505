// The Streams API turns topics into other topics, until Ctrl-C. This counts the orders of each drink. The counts are
// kept in a topic as well, so they survive a restart.
import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.state.Stores;

public class Streams {
  public static void main(String[] args) {
    var text = Serdes.String();
    var builder = new StreamsBuilder();
    builder
        .stream(List.of("orders", "phone-orders"), Consumed.with(text, text))
        // The drink becomes the key. Records go through a topic here, which brings equal drinks together.
        .groupBy((customer, drink) -> drink, Grouped.with(text, text))
        .count(Materialized.as(Stores.inMemoryKeyValueStore("counts")))
        .toStream()
        .mapValues((drink, count) -> drink + ": " + count + " sold")
        .peek((drink, line) -> System.out.println(line))
        .to("sold", Produced.with(text, text));

    var config = new Properties();
    config.put("application.id", "counter");
    config.put("bootstrap.servers", System.getenv().getOrDefault("KAFKA", "localhost:9092"));
    // Passes on each new count at once. With the cache, only the last one of each 30 seconds would come.
    config.put("statestore.cache.max.bytes", 0);
    var streams = new KafkaStreams(builder.build(), config);
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }
}
