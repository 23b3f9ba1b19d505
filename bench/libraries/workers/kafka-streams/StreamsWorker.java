// Runs the stream processing jobs with Kafka Streams. ../serve.ts describes the protocol,
// ../streams-job.ts describes a job, and ../samsa-streams.ts has the same topologies.
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Locale;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.StreamJoined;
import org.apache.kafka.streams.processor.api.ContextualFixedKeyProcessor;
import org.apache.kafka.streams.processor.api.FixedKeyRecord;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;
import org.apache.kafka.streams.state.DslStoreSuppliers;
import org.apache.kafka.streams.state.KeyValueStore;

public final class StreamsWorker {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final JsonNode job;
    private final long records;
    private volatile boolean isRunning;
    // Only the one stream thread uses these two.
    private long processed;
    private boolean isStartFinal;

    private StreamsWorker(JsonNode job) {
        this.job = job;
        this.records = job.get("records").asLong();
    }

    public static void main(String[] args) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        KafkaStreams streams = null;
        for (String line; (line = input.readLine()) != null; ) {
            if (line.equals("close")) {
                streams.close();
                streams = null;
                System.out.println("{\"event\":\"closed\"}");
            } else {
                streams = new StreamsWorker(JSON.readTree(line)).start();
            }
        }
        System.exit(0);
    }

    private KafkaStreams start() {
        KafkaStreams streams = new KafkaStreams(topology(), properties());
        streams.setStateListener((state, before) -> isRunning = state == KafkaStreams.State.RUNNING);
        streams.setUncaughtExceptionHandler(error -> {
            error.printStackTrace();
            System.out.println(JSON.createObjectNode().put("event", "failed").put("error", error.toString()));
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
        return streams;
    }

    private Properties properties() {
        Properties properties = new Properties();
        properties.put(StreamsConfig.APPLICATION_ID_CONFIG, job.get("applicationId").asText());
        properties.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, job.get("bootstrapServers").asText());
        properties.put(StreamsConfig.STATE_DIR_CONFIG, job.get("stateDir").asText());
        properties.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, job.get("cacheBytes").asLong());
        if (job.get("isExactlyOnce").asBoolean()) {
            properties.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
        }
        // The input is finite. With the default of 500 ms, a fetch from a partition that has been
        // read to its end could delay the fetches from the other partitions.
        properties.put(StreamsConfig.mainConsumerPrefix("fetch.max.wait.ms"), 10);
        return properties;
    }

    private Topology topology() {
        StreamsBuilder builder = new StreamsBuilder();
        KStream<String, String> first = input(builder, 0);
        String output = job.get("output").asText();
        Produced<String, String> strings = Produced.with(Serdes.String(), Serdes.String());
        DslStoreSuppliers stores =
            job.get("isOnDisk").asBoolean() ? BuiltInDslStoreSuppliers.ROCKS_DB : BuiltInDslStoreSuppliers.IN_MEMORY;
        switch (job.get("topology").asText()) {
            case "filter-map" -> first
                .filter((key, value) -> value.startsWith("paid"))
                .mapValues(value -> value.toUpperCase(Locale.ROOT))
                .to(output, strings);
            case "count" -> {
                Materialized<String, Long, KeyValueStore<Bytes, byte[]>> counts = Materialized.as("counts");
                counts.withStoreType(stores);
                // A cache of 0 bytes would still take time, because each update would pass through it.
                if (job.get("cacheBytes").asLong() == 0) counts.withCachingDisabled();
                first.groupByKey().count(counts).toStream().to(output, Produced.with(Serdes.String(), Serdes.Long()));
            }
            case "join" -> first
                .join(
                    input(builder, 1),
                    (left, right) -> left + "|" + right,
                    JoinWindows.ofTimeDifferenceAndGrace(
                        Duration.ofMillis(job.get("windowMs").asLong()), Duration.ofMillis(job.get("graceMs").asLong())),
                    StreamJoined.with(Serdes.String(), Serdes.String(), Serdes.String()).withDslStoreSuppliers(stores))
                .to(output, strings);
            default -> throw new IllegalArgumentException("Unknown topology " + job.get("topology"));
        }
        return builder.build();
    }

    private KStream<String, String> input(StreamsBuilder builder, int index) {
        return builder
            .stream(job.get("inputs").get(index).asText(), Consumed.with(Serdes.String(), Serdes.String()))
            .processValues(Progress::new);
    }

    /** Reports the start and the end of the input, and forwards each record unchanged. */
    private final class Progress extends ContextualFixedKeyProcessor<String, String, String> {
        @Override
        public void process(FixedKeyRecord<String, String> record) {
            if (!isStartFinal) reportStart();
            context().forward(record);
            if (++processed != records) return;
            // This flushes the caches and commits all tasks without waiting for commit.interval.ms.
            context().commit();
            System.out.println("{\"event\":\"finished\",\"records\":" + processed + "}");
        }

        /**
         * A task can process records while others are still being opened. The measurement starts
         * again when all tasks are running, unless less than half of the input is left by then.
         */
        private void reportStart() {
            isStartFinal = isRunning;
            if (processed == 0 || (isStartFinal && processed <= records / 2)) {
                System.out.println("{\"event\":\"started\",\"skipped\":" + processed + "}");
            }
        }
    }
}
