// Authenticates with the Java client, creates a topic, produces a record and consumes it in a
// group. Prints one line, with the consumed value or the error.
// Usage: Login FILE
// FILE holds the client properties, plus the keys `topic` and `group`.
import java.io.FileReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Login {
    private static final long WAIT_MS = 20_000;

    public static void main(String[] words) throws Exception {
        Properties settings = new Properties();
        try (FileReader file = new FileReader(words[0])) {
            settings.load(file);
        }
        String said;
        try {
            said = "read " + play(settings);
        } catch (ExecutionException failure) {
            said = "error " + failure.getCause();
        } catch (Exception failure) {
            Throwable cause = failure;
            while (cause.getCause() != null) cause = cause.getCause();
            said = "error " + cause;
        }
        System.out.println(said.replace('\n', ' '));
        System.out.flush();
        Runtime.getRuntime().halt(0);
    }

    private static String play(Properties settings) throws Exception {
        String topic = settings.getProperty("topic");
        Admin admin = Admin.create(settings);
        admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
        StringSerializer text = new StringSerializer();
        KafkaProducer<String, String> producer = new KafkaProducer<>(settings, text, text);
        producer.send(new ProducerRecord<>(topic, "in")).get();
        settings.putAll(Map.of("group.id", settings.getProperty("group"), "auto.offset.reset", "earliest"));
        StringDeserializer read = new StringDeserializer();
        KafkaConsumer<String, String> consumer = new KafkaConsumer<>(settings, read, read);
        consumer.subscribe(List.of(topic));
        long until = System.currentTimeMillis() + WAIT_MS;
        while (System.currentTimeMillis() < until) {
            for (var record : consumer.poll(Duration.ofMillis(100))) {
                consumer.commitSync();
                return record.value();
            }
        }
        return "nothing";
    }
}
