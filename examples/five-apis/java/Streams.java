// The Streams API transforms input topics into output topics. This program counts the orders for each drink until
// Ctrl-C. The counts are backed by a changelog topic, so they survive a restart.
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
        // Use the drink as the key. A repartition topic sends all orders for a drink to the same partition.
        .groupBy((customer, drink) -> drink, Grouped.with(text, text))
        .count(Materialized.as(Stores.inMemoryKeyValueStore("counts")))
        .toStream()
        .mapValues((drink, count) -> drink + ": " + count + " sold")
        .peek((drink, line) -> System.out.println(line))
        .to("sold", Produced.with(text, text));

    var config = new Properties();
    config.put("application.id", "counter");
    config.put("bootstrap.servers", System.getenv().getOrDefault("KAFKA", "localhost:9092"));
    // Disable the cache to emit every new count immediately. The cache would emit only the latest count every 30
    // seconds.
    config.put("statestore.cache.max.bytes", 0);
    var streams = new KafkaStreams(builder.build(), config);
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }
}
