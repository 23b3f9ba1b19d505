// This program publishes events, but not yet in order, and it can lose some. See TASK.md.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Properties;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

public class Main {
  static final ObjectMapper JSON = new ObjectMapper();

  static Properties common() {
    var properties = new Properties();
    properties.put("bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"));
    properties.put("client.id", "shop-" + ProcessHandle.current().pid());
    return properties;
  }

  void main() throws Exception {
    System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "warn");
    var producerConfig = common();
    var producer = new KafkaProducer<>(producerConfig, new StringSerializer(), new StringSerializer());

    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line; (line = input.readLine()) != null; ) {
      JsonNode event = JSON.readTree(line);
      System.out.println("publishing " + event.get("id").asString());
      producer.send(new ProducerRecord<>("events", line));
    }
  }
}
