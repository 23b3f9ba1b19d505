// An idempotent Java producer that retries forever, and a group member that reads the same topic:
//   Ledger BROKERS TOPIC PARTITIONS PERSECOND GROUP
// Sends 0, 1, 2 ... until SIGTERM, number N to partition N mod PARTITIONS, and prints every
// acknowledgement, as ledger.py does.
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

public final class Ledger {
    private static volatile boolean isRunning = true;
    private static final List<String> ACKNOWLEDGED = new ArrayList<>();
    private static final AtomicLong READ = new AtomicLong();

    public static void main(String[] args) throws Exception {
        String topic = args[1];
        int partitions = Integer.parseInt(args[2]);
        int perSecond = Integer.parseInt(args[3]);
        Thread main = Thread.currentThread();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            isRunning = false;
            try {
                main.join(30_000);
            } catch (InterruptedException error) {
                Thread.currentThread().interrupt();
            }
        }));
        Thread member = new Thread(() -> read(args[0], topic, args[4]));
        member.start();
        Properties properties = common(args[0]);
        properties.put("key.serializer", "org.apache.kafka.common.serialization.StringSerializer");
        properties.put("value.serializer", "org.apache.kafka.common.serialization.StringSerializer");
        properties.put("acks", "all");
        properties.put("enable.idempotence", "true");
        properties.put("delivery.timeout.ms", "2147483647");
        properties.put("max.block.ms", "2147483647");
        properties.put("retry.backoff.ms", "20");
        properties.put("linger.ms", "2");
        long sent = 0;
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(properties)) {
            long begun = System.nanoTime();
            while (isRunning) {
                long due = (System.nanoTime() - begun) * perSecond / 1_000_000_000L;
                for (; sent < due; sent++) send(producer, topic, (int) (sent % partitions), sent);
                report();
                Thread.sleep(2);
            }
            producer.flush();
        }
        member.join();
        report();
        say("{\"event\":\"done\",\"sent\":" + sent + ",\"read\":" + READ.get() + "}");
    }

    private static void send(KafkaProducer<String, String> producer, String topic, int partition, long id) {
        String value = Long.toString(id);
        producer.send(new ProducerRecord<>(topic, partition, "key-" + partition, value), (at, error) -> {
            if (error != null) {
                say("{\"event\":\"failed\",\"id\":" + id + ",\"text\":\"" + error.getClass() + "\"}");
                return;
            }
            synchronized (ACKNOWLEDGED) {
                ACKNOWLEDGED.add("[" + id + "," + at.partition() + "," + at.offset() + "]");
            }
        });
    }

    private static void read(String brokers, String topic, String group) {
        Properties properties = common(brokers);
        properties.put("key.deserializer", "org.apache.kafka.common.serialization.StringDeserializer");
        properties.put("value.deserializer", "org.apache.kafka.common.serialization.StringDeserializer");
        properties.put("group.id", group);
        properties.put("auto.offset.reset", "earliest");
        properties.put("enable.auto.commit", "false");
        properties.put("session.timeout.ms", "6000");
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(properties)) {
            consumer.subscribe(Collections.singleton(topic));
            while (isRunning) {
                ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(200));
                READ.addAndGet(records.count());
                if (!records.isEmpty()) consumer.commitAsync();
            }
        }
    }

    private static Properties common(String brokers) {
        Properties properties = new Properties();
        String login = System.getenv("KAFKA_CLIENT_PROPERTIES");
        if (login != null) {
            try (java.io.FileReader file = new java.io.FileReader(login)) {
                properties.load(file);
            } catch (java.io.IOException error) {
                throw new java.io.UncheckedIOException(error);
            }
        }
        properties.put("bootstrap.servers", brokers);
        properties.put("reconnect.backoff.ms", "20");
        properties.put("reconnect.backoff.max.ms", "100");
        return properties;
    }

    private static void report() {
        synchronized (ACKNOWLEDGED) {
            if (ACKNOWLEDGED.isEmpty()) return;
            say("{\"event\":\"acknowledged\",\"records\":[" + String.join(",", ACKNOWLEDGED) + "]}");
            ACKNOWLEDGED.clear();
        }
    }

    private static synchronized void say(String line) {
        System.out.println(line);
    }
}
