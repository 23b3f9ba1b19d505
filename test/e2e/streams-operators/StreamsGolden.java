// Runs each NAME.txt or NAME.SEED.txt file in a directory through the topology called NAME, and
// rewrites the file with the output below each input record. The lines are:
//   = store NAME | = topic NAME      a state store or internal topic of the topology
//   > topic  timestamp  key  value   an input record ('-' is null)
//   > wall  milliseconds             advances the wall clock
//   < topic  timestamp  key  value   an output record
//   = dropped N                      the number of dropped records
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.TopologyDescription;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.errors.LogAndContinueProcessingExceptionHandler;
import org.apache.kafka.streams.test.TestRecord;

public final class StreamsGolden {
    private static final List<String> OUT = List.of("out", "out-2", "out-3");

    public static void main(final String[] args) throws IOException {
        if (args.length == 0) {
            Topologies.ALL.keySet().forEach(System.out::println);
            return;
        }
        final Path dir = Path.of(args[0]);
        final List<Path> files;
        try (var all = Files.list(dir)) {
            files = all.filter(file -> file.toString().endsWith(".txt")).sorted().toList();
        }
        final Path state = Files.createTempDirectory(dir, "state");
        int done = 0;
        for (final Path file : files) {
            final StreamsBuilder builder = new StreamsBuilder();
            Topologies.ALL.get(file.getFileName().toString().split("\\.")[0]).accept(builder);
            final boolean skipsFailures = file.getFileName().toString().startsWith("with-failures");
            final List<String> lines = run(builder.build(), Files.readAllLines(file), state, skipsFailures);
            Files.writeString(file, String.join("\n", lines) + "\n");
            if (++done % 200 == 0) System.err.println(done + " of " + files.size() + " runs in Java");
        }
    }

    private static List<String> run(
        final Topology topology, final List<String> input, final Path state, final boolean skipsFailures) {
        final List<String> lines = new ArrayList<>(made(topology));
        final Properties config = config(state);
        if (skipsFailures) {
            config.put(StreamsConfig.PROCESSING_EXCEPTION_HANDLER_CLASS_CONFIG, LogAndContinueProcessingExceptionHandler.class);
        }
        final List<String> read = Stream.of("a", "b").filter(topic -> reads(topology, topic)).toList();
        try (TopologyTestDriver driver = new TopologyTestDriver(topology, config, Instant.ofEpochMilli(0))) {
            for (final String line : input) {
                final String[] part = line.split("\t", -1);
                if (!part[0].equals("> wall") && !read.contains(part[0].substring(2))) continue;
                lines.add(line);
                if (part[0].equals("> wall")) {
                    driver.advanceWallClockTime(Duration.ofMillis(Long.parseLong(part[1])));
                } else {
                    driver.createInputTopic(part[0].substring(2), new StringSerializer(), new StringSerializer())
                        .pipeInput(read(part[2]), read(part[3]), Long.parseLong(part[1]));
                }
                for (final String topic : OUT) {
                    if (!driver.producedTopicNames().contains(topic)) continue;
                    final var output =
                        driver.createOutputTopic(topic, new StringDeserializer(), new StringDeserializer());
                    for (final TestRecord<String, String> record : output.readRecordsToList()) {
                        lines.add(String.join("\t", "< " + topic, String.valueOf(record.timestamp()),
                            write(record.key()), write(record.value())));
                    }
                }
            }
            final double dropped = driver.metrics().entrySet().stream()
                .filter(each -> each.getKey().name().equals("dropped-records-total"))
                .mapToDouble(each -> (Double) each.getValue().metricValue()).sum();
            lines.add("= dropped " + (long) dropped);
        }
        return lines;
    }

    static Properties config(final Path state) {
        final Properties config = new Properties();
        config.put(StreamsConfig.APPLICATION_ID_CONFIG, "golden");
        config.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, "nowhere:1");
        config.put(StreamsConfig.STATE_DIR_CONFIG, state.toString());
        config.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, "0");
        config.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.String().getClass().getName());
        config.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.String().getClass().getName());
        // By default, outer joins check for closed windows only once per wall-clock second.
        config.put(StreamsConfig.InternalConfig.EMIT_INTERVAL_MS_KSTREAMS_OUTER_JOIN_SPURIOUS_RESULTS_FIX, 0L);
        return config;
    }

    private static boolean reads(final Topology topology, final String topic) {
        return topology.describe().subtopologies().stream().flatMap(part -> part.nodes().stream())
                .anyMatch(node -> node instanceof TopologyDescription.Source source && (source.topicSet() == null
                    ? source.topicPattern().matcher(topic).matches() : source.topicSet().contains(topic)))
            || topology.describe().globalStores().stream().anyMatch(each -> each.source().topicSet().contains(topic));
    }

    private static List<String> made(final Topology topology) {
        final TreeSet<String> made = new TreeSet<>();
        final TopologyDescription description = topology.describe();
        for (final var part : description.subtopologies()) {
            for (final var node : part.nodes()) {
                if (node instanceof TopologyDescription.Processor) {
                    for (final String store : ((TopologyDescription.Processor) node).stores()) made.add("= store " + store);
                }
                if (node instanceof TopologyDescription.Source source && source.topicSet() != null) {
                    for (final String topic : source.topicSet()) {
                        if (topic.endsWith("-repartition") || topic.endsWith("-topic")) made.add("= topic " + topic);
                    }
                }
            }
        }
        for (final var global : description.globalStores()) {
            for (final String store : global.processor().stores()) made.add("= store " + store);
        }
        return new ArrayList<>(made);
    }

    private static String read(final String text) {
        return text.equals("-") ? null : text;
    }

    private static String write(final String text) {
        return text == null ? "-" : text;
    }
}
