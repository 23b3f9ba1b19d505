// Compacts partition directories with Apache Kafka's log cleaner. Each line of stdin is a request
// with these space-separated fields: directory, first dirty offset, delete.retention.ms, segment
// bytes, index.interval.bytes, and the timestamp to use as the current time. Each line of stdout is
// a JSON result with the offset up to which the log was compacted, or an error.
import java.io.BufferedReader;
import java.io.File;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.storage.internals.log.Cleaner;
import org.apache.kafka.storage.internals.log.LogCleanerManager;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.LogToClean;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.SkimpyOffsetMap;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.internals.utils.Throttler;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

public final class CleanLogs {
    /** A clock whose wall-clock time is fixed. */
    private static final class FixedTime implements Time {
        private final long now;

        FixedTime(long now) {
            this.now = now;
        }

        @Override
        public long milliseconds() {
            return now;
        }

        @Override
        public long nanoseconds() {
            return System.nanoTime();
        }

        @Override
        public void sleep(long ms) {
            throw new IllegalStateException("nothing here waits");
        }
    }

    public static void main(String[] args) throws Exception {
        PrintStream report = System.out;
        System.setOut(System.err);
        BufferedReader lines =
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            String said;
            try {
                said = "\"end\":" + clean(line.split(" "));
            } catch (Throwable thrown) {
                thrown.printStackTrace();
                said = "\"error\":\"" + thrown.toString().replaceAll("[\\\\\"\\n]", "'") + "\"";
            }
            report.println("{\"event\":\"cleaned\"," + said + "}");
            report.flush();
        }
        Runtime.getRuntime().halt(0);
    }

    private static long clean(String[] fields) throws Exception {
        Time time = new FixedTime(Long.parseLong(fields[5]));
        KafkaScheduler scheduler = new KafkaScheduler(1);
        scheduler.startup();
        UnifiedLog log = open(fields, time, scheduler);
        try {
            log.updateHighWatermark(log.logEndOffset());
            // Effectively unthrottled. It uses the system clock, because FixedTime cannot sleep.
            Throttler throttler = new Throttler(Double.MAX_VALUE, 300, "cleaner", "bytes", Time.SYSTEM);
            Cleaner cleaner = new Cleaner(
                    0, new SkimpyOffsetMap(4 << 20), 1 << 20, 1 << 21, 0.9, throttler, time, tp -> { });
            LogToClean part = toClean(log, Long.parseLong(fields[1]), time);
            // LogCleanerManager would not pass a log without cleanable bytes to a cleaner.
            if (part.cleanableBytes() == 0) return part.firstDirtyOffset();
            return cleaner.clean(part).getKey();
        } finally {
            log.flush(true);
            log.close();
            scheduler.shutdown();
        }
    }

    private static UnifiedLog open(String[] fields, Time time, KafkaScheduler scheduler)
            throws Exception {
        Map<String, Object> config = new HashMap<>();
        config.put("cleanup.policy", "compact");
        config.put("delete.retention.ms", fields[2]);
        config.put("internal.segment.bytes", fields[3]);
        config.put("index.interval.bytes", fields[4]);
        config.put("file.delete.delay.ms", "0");
        return UnifiedLog.create(
                new File(fields[0]), new LogConfig(config), 0L, 0L, scheduler, new BrokerTopicStats(),
                time, 900_000, new ProducerStateManagerConfig(Integer.MAX_VALUE, false), 600_000,
                new LogDirFailureChannel(1), true, Optional.<Uuid>empty());
    }

    /** Returns the range that LogCleanerManager would clean, by calling its non-public method. */
    private static LogToClean toClean(UnifiedLog log, long firstDirty, Time time) throws Exception {
        Method choose = LogCleanerManager.class.getDeclaredMethod(
                "cleanableOffsets", UnifiedLog.class, Optional.class, long.class);
        choose.setAccessible(true);
        Object chosen = choose.invoke(null, log, Optional.of(firstDirty), time.milliseconds());
        Method uncleanable = chosen.getClass().getDeclaredMethod("firstUncleanableDirtyOffset");
        Method dirty = chosen.getClass().getDeclaredMethod("firstDirtyOffset");
        uncleanable.setAccessible(true);
        dirty.setAccessible(true);
        return new LogToClean(
                log, (long) dirty.invoke(chosen), (long) uncleanable.invoke(chosen), false);
    }
}
