// Defines a small named topology for each operator and window type.
// test/addons/streams/topologies.ts defines the same topologies for Samsa.
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.time.Duration;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.processor.PunctuationType;
import org.apache.kafka.streams.processor.api.Processor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;

final class Topologies {
    static final Map<String, Consumer<StreamsBuilder>> ALL = new TreeMap<>();

    static {
        ALL.put("filter", b -> {
            final KStream<String, String> a = b.stream("a");
            a.filter((k, v) -> v != null && v.length() > 1).to("out");
            a.filterNot((k, v) -> v != null && v.length() > 1).to("out-2");
        });
        ALL.put("map", b -> {
            final KStream<String, String> a = b.stream("a");
            a.map((k, v) -> KeyValue.pair(v, k)).to("out");
            a.mapValues((k, v) -> k + "=" + v).to("out-2");
        });
        ALL.put("flat-map", b -> {
            final KStream<String, String> a = b.stream("a");
            a.filter((k, v) -> v != null).flatMap((k, v) -> {
                final List<KeyValue<String, String>> all = new ArrayList<>();
                for (final String each : v.split("")) all.add(KeyValue.pair(each, k));
                return all;
            }).to("out");
            a.filter((k, v) -> v != null).flatMapValues(v -> List.of(v.split(""))).to("out-2");
        });
        ALL.put("split", b -> {
            final KStream<String, String> a = b.stream("a");
            final Map<String, KStream<String, String>> all = a.split(Named.as("by-"))
                .branch((k, v) -> v == null, Branched.as("none"))
                .branch((k, v) -> v.length() > 1, Branched.as("long"))
                .defaultBranch(Branched.as("rest"));
            all.get("by-none").to("out");
            all.get("by-long").to("out-2");
            all.get("by-rest").to("out-3");
        });
        ALL.put("merge", b -> {
            final KStream<String, String> a = b.stream("a");
            a.merge(b.stream("b")).to("out");
        });
        ALL.put("repartition", b -> {
            final KStream<String, String> a = b.stream("a");
            a.selectKey((k, v) -> v).repartition(Repartitioned.with(Serdes.String(), Serdes.String())).to("out");
            a.selectKey((k, v) -> v).repartition(Repartitioned.as("named")).to("out-2");
        });
        ALL.put("count", b -> {
            final KStream<String, String> a = b.stream("a");
            a.groupByKey().count().mapValues(Topologies::text).toStream().to("out");
        });
        ALL.put("count-by-value", b -> {
            final KStream<String, String> a = b.stream("a");
            a.groupBy((k, v) -> v).count().toStream().mapValues(Topologies::text).to("out");
        });
        ALL.put("reduce", b -> {
            final KStream<String, String> a = b.stream("a");
            a.groupByKey().reduce((one, other) -> one + other).toStream().to("out");
        });
        ALL.put("aggregate", b -> {
            final KStream<String, String> a = b.stream("a");
            a.groupByKey().aggregate(() -> "", (k, v, sum) -> sum + k + v, Materialized.as("sums")).toStream().to("out");
        });
        ALL.put("tumbling", b -> {
            final KStream<String, String> a = b.stream("a");
            windowed(a.groupByKey().windowedBy(TimeWindows.ofSizeWithNoGrace(Duration.ofMillis(10)))
                .count().toStream()).to("out");
        });
        ALL.put("hopping", b -> {
            final KStream<String, String> a = b.stream("a");
            windowed(a.groupByKey().windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofMillis(10), Duration.ofMillis(7))
                .advanceBy(Duration.ofMillis(4))).reduce((one, other) -> one + other).toStream()).to("out");
        });
        ALL.put("session", b -> {
            final KStream<String, String> a = b.stream("a");
            windowed(a.groupByKey().windowedBy(
                    SessionWindows.ofInactivityGapAndGrace(Duration.ofMillis(5), Duration.ofMillis(6)))
                .aggregate(() -> "", (k, v, sum) -> sum + v, (k, one, other) -> one + "+" + other).toStream()).to("out");
        });
        ALL.put("session-count", b -> {
            final KStream<String, String> a = b.stream("a");
            windowed(a.groupBy((k, v) -> v).windowedBy(
                SessionWindows.ofInactivityGapWithNoGrace(Duration.ofMillis(5))).count().toStream()).to("out");
        });
        ALL.put("stream-table-join", b -> {
            final KStream<String, String> a = b.stream("a");
            final KTable<String, String> t = b.table("b");
            a.join(t, (v, o) -> v + "/" + o).to("out");
            a.leftJoin(t, (v, o) -> v + "/" + o).to("out-2");
            a.selectKey((k, v) -> v).join(t, (v, o) -> v + "/" + o).to("out-3");
        });
        ALL.put("global-table-join", b -> {
            final KStream<String, String> a = b.stream("a");
            final GlobalKTable<String, String> t = b.globalTable("b");
            a.join(t, (k, v) -> v, (v, o) -> v + "/" + o).to("out");
            a.leftJoin(t, (k, v) -> v, (v, o) -> v + "/" + o).to("out-2");
        });
        ALL.put("table-join", b -> {
            final KTable<String, String> a = b.table("a");
            a.join(b.table("b"), (v, o) -> v + "/" + o).toStream().to("out");
        });
        ALL.put("table-left-join", b -> {
            final KTable<String, String> a = b.table("a");
            a.leftJoin(b.table("b"), (v, o) -> v + "/" + o).toStream().to("out");
        });
        ALL.put("table-outer-join", b -> {
            final KTable<String, String> a = b.table("a");
            a.outerJoin(b.table("b"), (v, o) -> v + "/" + o).toStream().to("out");
        });
        ALL.put("table", b -> {
            final KTable<String, String> a = b.table("a");
            a.toStream().to("out");
            a.filter((k, v) -> v.length() > 1).toStream().to("out-2");
            a.mapValues((k, v) -> v + v).toStream().to("out-3");
        });
        ALL.put("table-store", b -> {
            final KTable<String, String> a = b.table("a", Materialized.as("rows"));
            a.filter((k, v) -> v.length() > 1).toStream().to("out");
        });
        ALL.put("table-count", b -> {
            final KTable<String, String> a = b.table("a");
            a.groupBy((k, v) -> KeyValue.pair(v, k)).count().toStream().mapValues(Topologies::text).to("out");
        });
        ALL.put("table-reduce", b -> {
            final KTable<String, String> a = b.table("a");
            a.groupBy((k, v) -> KeyValue.pair(v.substring(0, 1), v))
                .reduce((sum, v) -> sum + "+" + v, (sum, v) -> sum + "-" + v).toStream().to("out");
        });
        ALL.put("table-aggregate", b -> {
            final KTable<String, String> a = b.table("a");
            a.groupBy((k, v) -> KeyValue.pair(v.substring(0, 1), v))
                .aggregate(() -> "", (k, v, sum) -> sum + "+" + v, (k, v, sum) -> sum + "-" + v)
                .filter((k, v) -> v.length() < 12).toStream().to("out");
        });
        ALL.put("to-table", b -> {
            final KStream<String, String> a = b.stream("a");
            final KTable<String, String> t = a.toTable();
            t.join(a.selectKey((k, v) -> v).toTable(), (v, o) -> v + "/" + o).toStream().to("out");
        });
        ALL.put("processor", b -> {
            b.addStateStore(Stores.keyValueStoreBuilder(
                Stores.inMemoryKeyValueStore("last"), Serdes.String(), Serdes.String()));
            final KStream<String, String> a = b.stream("a");
            a.process(LastValues::new, "last").to("out");
        });
        ALL.put("same-topic", b -> {
            b.<String, String>stream("a").filter((k, v) -> v != null).to("out");
            b.<String, String>stream("a").groupByKey().reduce((one, other) -> one + other).toStream().to("out");
        });
        ALL.put("pattern", b -> {
            b.<String, String>stream(Pattern.compile("a|c")).to("out");
            b.<String, String>stream(Pattern.compile("b.*")).to("out-2");
        });
        ALL.put("stream-join", b -> a(b).join(b(b), Topologies::slash, near(6, 4)).to("out"));
        ALL.put("stream-left-join", b -> a(b).leftJoin(b(b), Topologies::slash, near(5, 0)).to("out"));
        ALL.put("stream-outer-join", b ->
            a(b).outerJoin(b(b), Topologies::slash, near(3, 8).before(ms(9))).to("out"));
        ALL.put("stream-later-join", b ->
            a(b).outerJoin(b(b), Topologies::slash, near(12, 3).before(ms(-2)),
                StreamJoined.<String, String, String>as("later").withName("later")).to("out"));
        ALL.put("stream-moved-join", b ->
            a(b).selectKey((k, v) -> v).leftJoin(b(b).selectKey((k, v) -> v), Topologies::slash, near(8, 20))
                .to("out"));
        ALL.put("stream-self-join", b -> {
            final KStream<String, String> a = a(b);
            a.join(a, Topologies::slash, near(4, 2)).to("out");
        });
        ALL.put("sliding", b -> windowed(a(b).groupByKey()
            .windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(ms(10), ms(12)))
            .reduce((one, other) -> one + other).toStream()).to("out"));
        ALL.put("sliding-count", b -> windowed(a(b).groupBy((k, v) -> v)
            .windowedBy(SlidingWindows.ofTimeDifferenceWithNoGrace(ms(25))).count().toStream()).to("out"));
        ALL.put("suppress-windows", b -> windowed(a(b).groupByKey()
            .windowedBy(TimeWindows.ofSizeAndGrace(ms(10), ms(5)).advanceBy(ms(5))).count()
            .suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded())).toStream()).to("out"));
        ALL.put("suppress-sessions", b -> windowed(a(b).groupByKey()
            .windowedBy(SessionWindows.ofInactivityGapAndGrace(ms(5), ms(4))).count()
            .suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded()).withName("final"))
            .toStream()).to("out"));
        ALL.put("suppress-sliding", b -> windowed(a(b).groupByKey()
            .windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(ms(6), ms(3))).count()
            .suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded())).toStream()).to("out"));
        ALL.put("suppress-time", b -> {
            final KTable<String, String> a = b.table("a");
            final KTable<String, String> held =
                a.suppress(Suppressed.untilTimeLimit(ms(12), Suppressed.BufferConfig.maxRecords(2)));
            held.toStream().to("out");
            b(b).leftJoin(held, Topologies::slash).to("out-2");
        });
        ALL.put("cogroup", b -> cogroup(a(b).groupByKey(), b(b).groupBy((k, v) -> v))
            .aggregate(() -> "").toStream().to("out"));
        ALL.put("cogroup-windows", b -> windowed(cogroup(a(b).groupByKey(), b(b).groupByKey())
            .windowedBy(TimeWindows.ofSizeAndGrace(ms(10), ms(5))).aggregate(() -> "").toStream()).to("out"));
        ALL.put("cogroup-sliding", b -> windowed(cogroup(a(b).groupByKey(), b(b).groupByKey())
            .windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(ms(7), ms(9))).aggregate(() -> "").toStream())
            .to("out"));
        ALL.put("cogroup-sessions", b -> windowed(cogroup(a(b).groupByKey(), b(b).groupByKey())
            .windowedBy(SessionWindows.ofInactivityGapAndGrace(ms(5), ms(6)))
            .aggregate(() -> "", (k, one, other) -> one + "|" + other).toStream()).to("out"));
        ALL.put("foreign-key-join", b -> {
            final KTable<String, String> a = b.table("a");
            a.join(b.<String, String>table("b"), Topologies::foreignKey, Topologies::slash).toStream().to("out");
        });
        ALL.put("foreign-key-left-join", b -> {
            final KTable<String, String> a = b.table("a");
            a.leftJoin(b.<String, String>table("b"), Topologies::foreignKey, Topologies::slash,
                TableJoined.as("named"), Materialized.as("joined")).toStream().to("out");
        });
        ALL.put("foreign-key-count", b -> {
            final KTable<String, String> a = b.table("a");
            a.join(b.<String, String>table("b"), Topologies::foreignKey, Topologies::slash)
                .groupBy((k, v) -> KeyValue.pair(v, k)).count().toStream().mapValues(Topologies::text).to("out");
        });
        // These run with a processing exception handler that continues.
        ALL.put("with-failures-flat-map", b -> {
            final KStream<String, String> parts = a(b).flatMapValues(v -> List.of("first", "" + v, "last"));
            failing(parts).to("out");
            parts.to("out-2");
        });
        ALL.put("with-failures-left-join", b -> failing(a(b).leftJoin(b(b), Topologies::slash, near(5, 3))).to("out"));
        ALL.put("with-failures-outer-join", b -> failing(a(b).outerJoin(b(b), Topologies::slash, near(5, 3))).to("out"));
        ALL.put("with-failures-session", b -> failing(windowed(a(b).filter((k, v) -> v != null).groupByKey()
            .windowedBy(SessionWindows.ofInactivityGapAndGrace(ms(5), ms(10))).reduce(Topologies::slash).toStream())).to("out"));
        ALL.put("with-failures-suppress", b -> failing(windowed(a(b).filter((k, v) -> v != null).groupByKey()
            .windowedBy(TimeWindows.ofSizeAndGrace(ms(10), ms(5)).advanceBy(ms(5))).reduce(Topologies::slash)
            .suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded())).toStream())).to("out"));
        ALL.put("with-failures-punctuator", b -> failing(a(b).process(() -> new Processor<String, String, String, String>() {
            @Override
            public void init(final ProcessorContext<String, String> context) {
                for (final PunctuationType type : PunctuationType.values()) {
                    context.schedule(ms(10), type, now -> {
                        for (final String value : List.of("first", "zzz", "last")) context.forward(new Record<>("k", value, now));
                        throw new IllegalStateException("punctuator");
                    });
                }
            }

            @Override
            public void process(final Record<String, String> record) { }
        })).to("out"));
    }

    /** Keeps the last value of each key and sends all of them at intervals. */
    static final class LastValues implements Processor<String, String, String, String> {
        private ProcessorContext<String, String> context;
        private KeyValueStore<String, String> last;

        @Override
        public void init(final ProcessorContext<String, String> context) {
            this.context = context;
            last = context.getStateStore("last");
            context.schedule(Duration.ofMillis(10), PunctuationType.STREAM_TIME, at -> all("stream", at));
            context.schedule(Duration.ofMillis(10), PunctuationType.WALL_CLOCK_TIME, at -> all("wall", at));
        }

        @Override
        public void process(final Record<String, String> record) {
            if (record.key() != null) last.put(record.key(), record.value());
        }

        private void all(final String kind, final long at) {
            try (var all = last.all()) {
                all.forEachRemaining(each -> context.forward(new Record<>(each.key, kind + " " + each.value, at)));
            }
        }
    }

    private static KStream<String, String> failing(final KStream<String, String> stream) {
        return stream.mapValues(v -> {
            if (v != null && v.contains("zzz")) throw new IllegalArgumentException(v);
            return v;
        });
    }

    private static KStream<String, String> a(final StreamsBuilder builder) {
        return builder.stream("a", Consumed.with(Serdes.String(), Serdes.String()));
    }

    private static KStream<String, String> b(final StreamsBuilder builder) {
        return builder.stream("b");
    }

    private static Duration ms(final long ms) {
        return Duration.ofMillis(ms);
    }

    private static JoinWindows near(final long differenceMs, final long graceMs) {
        return JoinWindows.ofTimeDifferenceAndGrace(ms(differenceMs), ms(graceMs));
    }

    private static String slash(final String one, final String other) {
        return one + "/" + other;
    }

    private static String foreignKey(final String value) {
        return value.equals("zzz") ? null : value;
    }

    private static CogroupedKStream<String, String> cogroup(
        final KGroupedStream<String, String> one, final KGroupedStream<String, String> other) {
        return one.<String>cogroup((k, v, sum) -> sum + "+" + v).cogroup(other, (k, v, sum) -> sum + "-" + v);
    }

    private static String text(final Object value) {
        return value == null ? null : value.toString();
    }

    private static KStream<String, String> windowed(final KStream<? extends Windowed<String>, ?> stream) {
        return stream.map((k, v) ->
            KeyValue.pair(k.key() + "@" + k.window().start() + ".." + k.window().end(), text(v)));
    }
}
