// A consumer group member that uses the Java client. README.md describes its output.
//   GroupMember BROKERS GROUP TOPIC consumer|classic
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

public final class GroupMember implements ConsumerRebalanceListener {
    private static volatile boolean isRunning = true;

    public static void main(String[] args) {
        Thread main = Thread.currentThread();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            isRunning = false;
            try {
                main.join(20_000);
            } catch (InterruptedException error) {
                Thread.currentThread().interrupt();
            }
        }));
        Properties properties = new Properties();
        properties.put("bootstrap.servers", args[0]);
        properties.put("key.deserializer", "org.apache.kafka.common.serialization.StringDeserializer");
        properties.put("value.deserializer", "org.apache.kafka.common.serialization.StringDeserializer");
        properties.put("group.id", args[1]);
        properties.put("group.protocol", args[3]);
        properties.put("auto.offset.reset", "earliest");
        properties.put("enable.auto.commit", "false");
        properties.put("reconnect.backoff.ms", "20");
        properties.put("reconnect.backoff.max.ms", "200");
        if (args[3].equals("classic")) {
            properties.put("session.timeout.ms", "10000");
            properties.put("heartbeat.interval.ms", "500");
            properties.put(
                    "partition.assignment.strategy",
                    "org.apache.kafka.clients.consumer.CooperativeStickyAssignor");
        }
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(properties)) {
            consumer.subscribe(Collections.singleton(args[2]), new GroupMember());
            while (isRunning) read(consumer);
        } catch (KafkaException error) {
            // Java's source-file launcher mishandles exceptions thrown from main, so exit here.
            error.printStackTrace();
            System.exit(1);
        }
        say("left", "");
    }

    private static void read(KafkaConsumer<String, String> consumer) {
        ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(100));
        if (records.isEmpty()) return;
        List<String> rows = new ArrayList<>();
        Map<TopicPartition, OffsetAndMetadata> ends = new HashMap<>();
        for (ConsumerRecord<String, String> one : records) {
            rows.add("[" + one.value() + "," + one.partition() + "," + one.offset() + "]");
            ends.put(new TopicPartition(one.topic(), one.partition()), new OffsetAndMetadata(one.offset() + 1));
        }
        say("records", ",\"records\":[" + String.join(",", rows) + "]");
        try {
            consumer.commitSync(ends);
        } catch (KafkaException error) {
            say("refused", ",\"text\":\"" + error.getClass().getSimpleName() + "\"");
            return;
        }
        List<String> offsets = new ArrayList<>();
        ends.forEach((at, end) -> offsets.add("[" + at.partition() + "," + end.offset() + "]"));
        say("committed", ",\"offsets\":[" + String.join(",", offsets) + "]");
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        tell("assigned", partitions);
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        tell("revoked", partitions);
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        tell("lost", partitions);
    }

    private static void tell(String event, Collection<TopicPartition> partitions) {
        List<String> numbers = new ArrayList<>();
        for (TopicPartition one : partitions) numbers.add(Integer.toString(one.partition()));
        say(event, ",\"partitions\":[" + String.join(",", numbers) + "]");
    }

    private static synchronized void say(String event, String members) {
        long at = System.currentTimeMillis();
        System.out.println("{\"event\":\"" + event + "\",\"at\":" + at + members + "}");
    }
}
