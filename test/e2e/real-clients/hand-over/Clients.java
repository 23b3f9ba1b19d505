// Runs all clients of a hand-over test in one JVM.
//   Clients BROKERS PARTITIONS PERSECOND KIND,...
// An idempotent producer writes 0, 1, 2 ... to each partition of "in". Each KIND reads that topic:
// a classic, consumer or share group, a transactional copier that writes to "out", or a Kafka
// Streams application that writes counts to "counts".
// On standard input, "mark" prints each client's longest pause since the last mark.
// "finish BROKERS" stops the producer, lets the other clients catch up, reads the three topics from
// BROKERS and prints any problems.
import java.io.*;
import java.nio.file.Files;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.Stores;

public final class Clients {
    static final Duration POLL = Duration.ofMillis(500);
    static final long CATCH_UP_MS = 240_000;
    static final Map<String, Progress> CLIENTS = new ConcurrentSkipListMap<>();
    static final Queue<String> WRONG = new ConcurrentLinkedQueue<>();
    static volatile boolean isWriting = true;
    static volatile String brokers;
    static int partitions;

    /** The records that a client has processed, and its longest pause between two records. */
    static final class Progress {
        final Set<String> records = new HashSet<>();
        long last = System.nanoTime(), longest, again;

        synchronized void add(String record) {
            if (!records.add(record)) again++;
            longest = Math.max(longest, System.nanoTime() - last);
            last = System.nanoTime();
        }

        synchronized int size() { return records.size(); }

        synchronized long mark() {
            long found = Math.max(longest, System.nanoTime() - last);
            longest = 0;
            return found / 1_000_000;
        }
    }

    public static void main(String[] args) throws Exception {
        brokers = args[0];
        partitions = Integer.parseInt(args[1]);
        Thread producer = start("producer", progress -> produce(progress, Integer.parseInt(args[2])));
        for (String kind : args[3].split(",")) {
            start(kind, progress -> {
                switch (kind) {
                    case "share" -> share(progress);
                    case "copier" -> copy(progress);
                    case "streams" -> count(progress, "streams");
                    case "streams-classic" -> count(progress, "classic");
                    default -> read(progress, kind);
                }
            });
        }
        while (CLIENTS.values().stream().anyMatch(progress -> progress.size() == 0)) Thread.sleep(200);
        CLIENTS.values().forEach(Progress::mark);
        System.out.println("{\"event\":\"working\"}");
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            if (line.equals("mark")) {
                System.out.println("{\"event\":\"pauses\",\"ms\":" + each(Progress::mark) + "}");
                continue;
            }
            isWriting = false;
            producer.join();
            finish(line.split(" ")[1]);
            break;
        }
        Runtime.getRuntime().halt(0);
    }

    interface Work { void run(Progress progress) throws Exception; }

    static Thread start(String name, Work work) {
        Progress progress = new Progress();
        CLIENTS.put(name, progress);
        Thread thread = new Thread(() -> {
            try {
                work.run(progress);
            } catch (Exception error) {
                error.printStackTrace();
                WRONG.add(name + " ended: " + error);
            }
        });
        thread.start();
        return thread;
    }

    static void produce(Progress progress, int perSecond) throws Exception {
        Properties settings = settings("acks", "all", "enable.idempotence", "true", "linger.ms", "20");
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            long begun = System.nanoTime();
            for (long sent = 0; isWriting; Thread.sleep(50)) {
                for (; sent < (System.nanoTime() - begun) * perSecond / 1_000_000_000L; sent++) {
                    int partition = (int) (sent % partitions);
                    String number = Long.toString(sent / partitions);
                    long at = System.nanoTime();
                    producer.send(new ProducerRecord<>("in", partition, "" + partition, number), (place, error) -> {
                        if (error != null) WRONG.add("the producer was told " + error);
                        else progress.add(partition + ":" + number);
                        // Count send latency too, since one partition can stall while others
                        // continue.
                        synchronized (progress) { progress.longest = Math.max(progress.longest, System.nanoTime() - at); }
                    });
                }
            }
        }
    }

    static KafkaConsumer<String, String> consumer(String... more) throws IOException {
        Properties settings = settings(more);
        settings.put("auto.offset.reset", "earliest");
        settings.put("isolation.level", "read_committed");
        settings.put("fetch.min.bytes", "2000");
        settings.put("fetch.max.wait.ms", "200");
        return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    }

    /** The classic member uses a session timeout that Apache Kafka rejects by default. */
    static void read(Progress progress, String protocol) throws Exception {
        var consumer = protocol.equals("classic")
            ? consumer("group.id", protocol, "session.timeout.ms", "5000", "heartbeat.interval.ms", "1000")
            : consumer("group.id", protocol, "group.protocol", protocol);
        consumer.subscribe(List.of("in"));
        while (true) for (var record : consumer.poll(POLL)) progress.add(record.partition() + ":" + record.value());
    }

    static void share(Progress progress) throws Exception {
        try (Admin admin = Admin.create(settings())) {
            var earliest = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
            var group = new ConfigResource(ConfigResource.Type.GROUP, "share");
            admin.incrementalAlterConfigs(Map.of(group, List.of(earliest))).all().get();
        }
        // Wait until every broker has applied the group config.
        Thread.sleep(2000);
        var text = new StringDeserializer();
        var consumer = new KafkaShareConsumer<>(settings("group.id", "share"), text, text);
        consumer.subscribe(List.of("in"));
        for (; ; Thread.sleep(200)) {
            for (var record : consumer.poll(POLL)) progress.add(record.partition() + ":" + record.value());
        }
    }

    /** After any failure, recreates both clients and resumes from the committed offsets. */
    static void copy(Progress progress) throws Exception {
        while (true) {
            var text = new StringSerializer();
            var producer = new KafkaProducer<>(settings("transactional.id", "copier"), text, text);
            var consumer = consumer("group.id", "copier", "enable.auto.commit", "false", "session.timeout.ms", "20000");
            try {
                producer.initTransactions();
                consumer.subscribe(List.of("in"));
                for (; ; Thread.sleep(300)) {
                    var records = consumer.poll(POLL);
                    if (records.isEmpty()) continue;
                    producer.beginTransaction();
                    for (var record : records) producer.send(new ProducerRecord<>("out", record.partition(), record.key(), record.value()));
                    producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
                    producer.commitTransaction();
                    for (var record : records) progress.add(record.partition() + ":" + record.value());
                }
            } catch (KafkaException error) {
                System.err.println("the copier begins anew: " + error);
                producer.close(Duration.ZERO);
                consumer.close();
            }
        }
    }

    static void count(Progress progress, String protocol) throws Exception {
        var builder = new StreamsBuilder();
        var store = Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("counted")).withCachingDisabled();
        builder.stream("in", Consumed.with(Serdes.String(), Serdes.String()))
            .groupByKey().count(store).toStream()
            .mapValues(count -> Long.toString(count - 1))
            .peek((key, number) -> progress.add(key + ":" + number))
            .to("counts", Produced.with(Serdes.String(), Serdes.String(),
                (topic, key, value, count) -> Optional.of(Set.of(Integer.parseInt(key)))));
        var streams = new KafkaStreams(builder.build(), settings("application.id", "streams", "group.protocol", protocol,
            "processing.guarantee", "exactly_once_v2", "commit.interval.ms", "1000", "transaction.timeout.ms", "30000",
            "state.dir", Files.createTempDirectory("streams").toString()));
        streams.setUncaughtExceptionHandler(error -> {
            System.err.println("Kafka Streams replaces its thread: " + error);
            return StreamThreadExceptionResponse.REPLACE_THREAD;
        });
        streams.start();
    }

    static void finish(String now) throws Exception {
        int total = CLIENTS.get("producer").size();
        long until = System.currentTimeMillis() + CATCH_UP_MS;
        brokers = now;
        for (String topic : List.of("in", "out", "counts")) check(topic, total, until);
        for (var client : CLIENTS.entrySet()) {
            // The copier may not learn that a commit succeeded, so only "out" is checked for it.
            if (client.getKey().equals("copier")) continue;
            while (client.getValue().size() < total && System.currentTimeMillis() < until) Thread.sleep(200);
            if (client.getValue().size() != total) WRONG.add(client.getKey() + " has " + client.getValue().size() + " of " + total);
        }
        String wrong = WRONG.stream().limit(10).map(text -> '"' + text.replaceAll("[\"\\\\\\p{Cntrl}]", " ") + '"').collect(Collectors.joining(","));
        System.out.println("{\"event\":\"done\",\"records\":" + total + ",\"again\":" + each(progress -> progress.again) + ",\"wrong\":[" + wrong + "]}");
    }

    /** Checks that each partition holds 0, 1, 2 ... without gaps, and that the total is `total`. */
    static void check(String topic, int total, long until) throws Exception {
        try (var consumer = consumer()) {
            var all = IntStream.range(0, partitions).mapToObj(i -> new TopicPartition(topic, i)).toList();
            consumer.assign(all);
            long[] next = new long[partitions];
            long found = 0;
            for (int quiet = 0; quiet < 4 && (found >= total || System.currentTimeMillis() < until); ) {
                var records = consumer.poll(POLL);
                if (found >= total && records.isEmpty()) quiet++;
                for (var record : records) {
                    long number = Long.parseLong(record.value());
                    if (number != next[record.partition()]) {
                        WRONG.add(topic + "-" + record.partition() + " has " + number + " for " + next[record.partition()]);
                    }
                    next[record.partition()] = number + 1;
                    found++;
                }
            }
            if (found != total) WRONG.add(topic + " has " + found + " of " + total);
        }
    }

    static String each(java.util.function.ToLongFunction<Progress> figure) {
        return CLIENTS.entrySet().stream().map(client -> '"' + client.getKey() + "\":" + figure.applyAsLong(client.getValue()))
            .collect(Collectors.joining(",", "{", "}"));
    }

    static Properties settings(String... more) throws IOException {
        Properties settings = new Properties();
        String login = System.getProperty("login", "");
        if (!login.isEmpty()) try (var file = new FileReader(login)) { settings.load(file); }
        settings.put("bootstrap.servers", brokers);
        settings.put("enable.metrics.push", "false");
        for (int i = 0; i < more.length; i += 2) settings.put(more[i], more[i + 1]);
        return settings;
    }
}
