// The applications with the Java clients. The arguments are the kind of consumer, and a directory
// for the state of Kafka Streams.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;

public class Applications {
  static final Duration POLL = Duration.ofSeconds(1);
  static final StringDeserializer TEXT = new StringDeserializer();

  public static void main(String[] args) throws Exception {
    System.out.println("ready");
    new BufferedReader(new InputStreamReader(System.in)).lines()
        .forEach(line -> new Thread(() -> run(args[0], args[1], line.split(" "))).start());
    System.exit(0);
  }

  static void run(String kind, String directory, String[] words) {
    Consumer<String> report = event -> System.out.println(words[0] + " " + event);
    var topic = words[3];
    var config = new Properties();
    config.put("bootstrap.servers", words[2]);
    try {
      if (words[1].equals("send")) send(config, topic, report);
      else if (kind.equals("share")) share(config, topic, report);
      else if (kind.startsWith("streams")) {
        config.put("state.dir", directory + "/" + words[0]);
        config.put("group.protocol", kind.equals("streams") ? "streams" : "classic");
        stream(config, topic, report);
      } else {
        config.put("group.protocol", kind);
        consume(config, topic, report);
      }
    } catch (Exception error) {
      report.accept("crashed " + error);
    }
  }

  static void send(Properties config, String topic, Consumer<String> report) throws Exception {
    var text = new StringSerializer();
    try (var producer = new KafkaProducer<>(config, text, text)) {
      producer.send(new ProducerRecord<>(topic, "sent")).get();
    }
    report.accept("done");
  }

  static void consume(Properties config, String topic, Consumer<String> report) {
    config.put("group.id", topic);
    var consumer = new KafkaConsumer<>(config, TEXT, TEXT);
    consumer.subscribe(List.of(topic));
    while (true) consumer.poll(POLL).forEach(record -> report.accept("record " + record.value()));
  }

  static void share(Properties config, String topic, Consumer<String> report) {
    config.put("group.id", topic);
    var consumer = new KafkaShareConsumer<>(config, TEXT, TEXT);
    consumer.subscribe(List.of(topic));
    while (true) consumer.poll(POLL).forEach(record -> report.accept("record " + record.value()));
  }

  static void stream(Properties config, String topic, Consumer<String> report) {
    config.put("application.id", topic);
    var builder = new StreamsBuilder();
    builder.stream(topic, Consumed.with(Serdes.String(), Serdes.String()))
        .foreach((key, value) -> report.accept("record " + value));
    var streams = new KafkaStreams(builder.build(), config);
    streams.setUncaughtExceptionHandler(error -> {
      report.accept("crashed " + error);
      return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
    });
    streams.start();
  }
}
