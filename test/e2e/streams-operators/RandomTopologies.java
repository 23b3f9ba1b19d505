// Runs each SEED.plan file in a directory on TopologyTestDriver, and writes SEED.out. It mirrors
// plan.ts and run.ts in test/addons/streams/chains. The lines are:
//   ID OPERATOR VARIANT PARENT...    a step
//   > TOPIC TIMESTAMP KEY VALUE      an input record
//   INPUT STEP TIMESTAMP KEY VALUE   an emitted record
//   ! INPUT MESSAGE                  the exception that ended the run
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.processor.api.*;
import org.apache.kafka.streams.processor.api.Record;

@SuppressWarnings("unchecked")
public final class RandomTopologies {
    private final List<Object> nodes = new ArrayList<>();
    private final List<String> emitted = new ArrayList<>();
    private final StreamsBuilder builder = new StreamsBuilder();
    private GlobalKTable<Object, String> global;
    private int index;

    public static void main(final String[] args) throws IOException {
        final Path dir = Path.of(args[0]);
        for (int i = 0, count = Integer.parseInt(args[2]); i < count; i++) {
            final long seed = Long.parseLong(args[1]) + i;
            final Properties config = StreamsGolden.config(dir.resolve("state-" + seed));
            final RandomTopologies run = new RandomTopologies();
            try {
                run.run(Files.readAllLines(dir.resolve(seed + ".plan")), config);
            } catch (final RuntimeException error) {
                Throwable cause = error;
                while (cause.getCause() != null) cause = cause.getCause();
                run.emitted.add("! " + run.index + " " + cause.toString().replace('\n', ' '));
            }
            Files.write(dir.resolve(seed + ".out"), run.emitted);
            if ((i + 1) % 200 == 0) System.err.println((i + 1) + " of " + count + " topologies in Java");
        }
    }

    private void run(final List<String> lines, final Properties config) {
        for (final String line : lines) if (!line.startsWith(">")) add(line.split(" "));
        try (TopologyTestDriver driver = new TopologyTestDriver(builder.build(), config)) {
            for (final String line : lines.subList(nodes.size(), lines.size())) {
                final String[] part = line.split(" ");
                driver.createInputTopic(part[1], new StringSerializer(), new StringSerializer())
                    .pipeInput(read(part[3]), read(part[4]), Long.parseLong(part[2]));
                index++;
            }
        }
    }

    private void add(final String[] step) {
        final Object from = step.length > 3 ? nodes.get(Integer.parseInt(step[3])) : null;
        final Object other = step.length > 4 ? nodes.get(Integer.parseInt(step[4])) : null;
        final Callbacks f = new Callbacks(step[0]);
        final Object node = from instanceof KTable
            ? ofTable(step[1], step[2], (KTable<Object, String>) from, (KTable<Object, String>) other, f)
            : ofStream(step[1], step[2], (KStream<Object, String>) from, other, f);
        nodes.add(node);
        final var records = (KStream<Object, String>) (node instanceof KTable<?, ?> table ? table.toStream() : node);
        records.process(() -> new Processor<Object, String, Void, Void>() {
            public void process(final Record<Object, String> record) {
                emitted.add(index + " " + step[0] + " " + record.timestamp() + " " + text(record.key()) + " " + record.value());
            }
        });
    }

    private Object ofStream(
        final String operator, final String variant, final KStream<Object, String> from, final Object other, final Callbacks f) {
        final ValueJoinerWithKey<Object, String, String, String> joiner = (k, v, o) -> f.value(v, o, k);
        final boolean isInner = variant.equals("join");
        return switch (operator) {
            case "stream" -> builder.stream(variant);
            case "table" -> builder.table(variant);
            case "filter" -> from.filter(f::test);
            case "map" -> from.map((k, v) -> f.pair(k, v));
            case "mapValues" -> from.mapValues((k, v) -> f.value(k, v));
            case "flatMap" -> from.flatMap((k, v) -> f.indexes(k, v).stream().map(i -> f.pair(k, v, i)).toList());
            case "flatMapValues" -> from.flatMapValues((k, v) -> f.indexes(k, v).stream().map(i -> f.value(k, v, i)).toList());
            case "selectKey" -> from.selectKey((k, v) -> f.key(k, v));
            case "process" -> from.process(() -> new ContextualProcessor<Object, String, Object, String>() {
                public void process(final Record<Object, String> record) {
                    final var pair = f.pair(record.key(), record.value());
                    context().forward(record.withKey(pair.key).withValue(pair.value));
                }
            });
            case "split" -> from.split(Named.as(f.id + "-")).branch((k, v) -> !f.test(k, v)).defaultBranch().get(f.id + "-0");
            case "repartition" -> from.repartition();
            case "merge" -> from.merge((KStream<Object, String>) other);
            case "joinStream" -> {
                final var right = (KStream<Object, String>) other;
                final JoinWindows near = JoinWindows.ofTimeDifferenceAndGrace(ms(5), ms(3));
                if (isInner) yield from.join(right, joiner, near);
                yield variant.equals("leftJoin") ? from.leftJoin(right, joiner, near) : from.outerJoin(right, joiner, near);
            }
            case "joinTable" -> {
                final var table = (KTable<Object, String>) other;
                yield isInner ? from.join(table, joiner) : from.leftJoin(table, joiner);
            }
            case "joinGlobal" -> {
                if (global == null) global = builder.globalTable("global");
                yield isInner ? from.join(global, f::key, joiner) : from.leftJoin(global, f::key, joiner);
            }
            case "toTable" -> from.toTable();
            case "cogroup" -> from.groupByKey(Grouped.as("left-" + f.id)).<String>cogroup(f::value)
                .cogroup(((KStream<Object, String>) other).groupByKey(Grouped.as("right-" + f.id)), f::value).aggregate(() -> "0");
            default -> aggregated(operator, variant, from.groupByKey(Grouped.with(Serdes.serdeFrom((Class<Object>) (Object) String.class), null)), f);
        };
    }

    private static Object aggregated(
        final String operator, final String variant, final KGroupedStream<Object, String> from, final Callbacks f) {
        final boolean isCount = operator.equals("count");
        final boolean isReduce = operator.equals("reduce");
        if (variant.equals("table")) {
            return isCount ? asText(from.count()) : isReduce ? from.reduce(f::value) : from.aggregate(() -> "0", f::value);
        }
        if (variant.equals("session")) {
            final var in = from.windowedBy(SessionWindows.ofInactivityGapAndGrace(ms(5), ms(3)));
            return isCount ? asText(in.count()) : isReduce ? in.reduce(f::value) : in.aggregate(() -> "0", f::value, f::value);
        }
        final var in = switch (variant) {
            case "tumbling" -> from.windowedBy(TimeWindows.ofSizeWithNoGrace(ms(10)));
            case "hopping" -> from.windowedBy(TimeWindows.ofSizeAndGrace(ms(10), ms(3)).advanceBy(ms(4)));
            default -> from.windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(ms(10), ms(3)));
        };
        return isCount ? asText(in.count()) : isReduce ? in.reduce(f::value) : in.aggregate(() -> "0", f::value);
    }

    private static Object ofTable(
        final String operator, final String variant, final KTable<Object, String> from, final KTable<Object, String> other, final Callbacks f) {
        final ValueJoiner<String, String, String> joiner = f::value;
        return switch (operator) {
            case "toStream" -> variant.equals("table") ? from.toStream() : from.toStream((k, v) -> ((Windowed<?>) k).key());
            case "filterRows" -> from.filter(f::test);
            case "mapRows" -> from.mapValues((k, v) -> f.value(k, v));
            case "suppress" -> from.suppress(variant.equals("table")
                ? Suppressed.untilTimeLimit(ms(5), Suppressed.BufferConfig.unbounded())
                : (Suppressed<Object>) (Object) Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded()));
            case "regroup" -> {
                final KGroupedTable<Object, String> groups = from.groupBy((k, v) -> f.pair(k, v));
                if (variant.equals("count")) yield asText(groups.count());
                if (variant.equals("reduce")) yield groups.reduce(f::plus, f::minus);
                yield groups.aggregate(() -> "0", (k, v, sum) -> f.plus(sum, v), (k, v, sum) -> f.minus(sum, v));
            }
            case "joinRows" -> variant.equals("join") ? from.join(other, joiner)
                : variant.equals("leftJoin") ? from.leftJoin(other, joiner) : from.outerJoin(other, joiner);
            default -> variant.equals("join") ? from.join(other, v -> f.key(v), joiner) : from.leftJoin(other, v -> f.key(v), joiner);
        };
    }

    private record Callbacks(String id) {
        int hash(final String salt, final Object... values) {
            final StringBuilder all = new StringBuilder(id + "," + salt);
            for (final Object value : values) all.append(",").append(text(value));
            return all.chars().reduce(0, (sum, c) -> (sum * 131 + c) % 1_000_003);
        }

        Object key(final Object... of) {
            return hash("k", of) % 7 == 0 ? null : List.of("x", "y", "z").get(hash("k", of) % 3);
        }

        String value(final Object... of) {
            return hash("v", of) % 7 == 0 ? null : text(1 + hash("v", of) % 100);
        }

        boolean test(final Object... of) {
            return hash("t", of) % 4 != 0;
        }

        KeyValue<Object, String> pair(final Object... of) {
            return KeyValue.pair(key(of), value(of));
        }

        List<Integer> indexes(final Object... of) {
            return List.of(0, 1).subList(hash("i", of) % 3, 2);
        }

        String plus(final String sum, final String added) {
            return text(Integer.parseInt(sum) + Integer.parseInt(added));
        }

        String minus(final String sum, final String removed) {
            return sum.equals(removed) ? null : text(Integer.parseInt(sum) - Integer.parseInt(removed));
        }
    }

    private static Object asText(final KTable<?, Long> counts) {
        return counts.mapValues(count -> text(count));
    }

    private static String text(final Object of) {
        return of instanceof Windowed<?> w ? w.key() + "@" + w.window().start() + "-" + w.window().end() : String.valueOf(of);
    }

    private static String read(final String text) {
        return text.equals("null") ? null : text;
    }

    private static Duration ms(final long ms) {
        return Duration.ofMillis(ms);
    }
}
