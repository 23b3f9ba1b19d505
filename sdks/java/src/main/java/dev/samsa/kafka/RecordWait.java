package dev.samsa.kafka;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;

/** Waits until a topic's records satisfy a condition that is evaluated in this JVM. */
final class RecordWait {
  /** A response that is this late shows that the broker extended the wait for a hazard. */
  private static final Duration EXTENSION_THRESHOLD = Duration.ofMillis(250);
  private static final long POLL_INTERVAL_MS = 2;
  private static final Comparator<KafkaRecord> BY_PARTITION_AND_OFFSET =
      Comparator.comparingInt(KafkaRecord::partition).thenComparingLong(KafkaRecord::offset);

  private final ControlPort control;
  private final String topic;
  /** Describes the condition in a trace. */
  private final String filter;
  private final Duration timeout;
  private String report;

  RecordWait(ControlPort control, String topic, String filter, Duration timeout) {
    this.control = control;
    this.topic = topic;
    this.filter = filter;
    this.timeout = timeout;
  }

  /** Returns the first record that matches. */
  KafkaRecord forMatch(Predicate<? super KafkaRecord> matches) {
    KafkaRecord found = until(
        records -> records.stream().filter(matches).findFirst(),
        "No record in topic " + topic + " matched");
    noteReturned(found, false);
    return found;
  }

  /** Returns all records, once there are at least this many. */
  List<KafkaRecord> forCount(int count) {
    List<KafkaRecord> found = until(
        records -> records.size() >= count ? Optional.of(records) : Optional.empty(),
        "Topic " + topic + " did not have " + count + (count == 1 ? " record" : " records"));
    Map<Integer, KafkaRecord> lastOfPartition = new TreeMap<>();
    found.forEach(record -> lastOfPartition.put(record.partition(), record));
    lastOfPartition.values().forEach(last -> noteReturned(last, true));
    return found;
  }

  /** Makes later waits without a predicate skip the record. */
  private void noteReturned(KafkaRecord record, boolean withEarlier) {
    control.post(TestKafka.topicPath(topic) + "/returned", Map.of(
        "partition", record.partition(), "offset", record.offset(), "withEarlier", withEarlier));
  }

  /**
   * Calls the function with all records whenever there are new ones, until it returns a result.
   * On timeout, the error message starts with the given failure.
   */
  private <T> T until(Function<List<KafkaRecord>, Optional<T>> result, String failure) {
    long deadline = System.nanoTime() + timeout.toNanos();
    Optional<T> found = Optional.empty();
    if (awaitCount(1, timeout)) {
      long now = System.nanoTime();
      if (now - deadline > EXTENSION_THRESHOLD.toNanos()) {
        // The hazard has only just released the records, so more may follow.
        deadline = now + timeout.toNanos();
      }
      // The stream has no fixed order, but the first existing match must win.
      List<KafkaRecord> existing = read();
      found = result.apply(existing);
      if (found.isEmpty() && now - deadline < 0) {
        found = follow(existing, result, deadline);
      }
    }
    return found.or(() -> lastAttempt(result)).orElseThrow(() -> new WaitTimeoutException(
        failure + " within " + timeout.toMillis() + " ms.\n" + explanation()));
  }

  /** Adds the records that arrive to the existing ones, until there is a result or a timeout. */
  private <T> Optional<T> follow(
      List<KafkaRecord> existing, Function<List<KafkaRecord>, Optional<T>> result, long deadline) {
    // A wait that cannot succeed ends the stream. The broker extends it for a hazard.
    Duration remaining = Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
    FutureTask<Boolean> end = new FutureTask<>(() -> awaitCount(Integer.MAX_VALUE, remaining));
    Thread.ofPlatform().name("samsa-deadline").daemon().start(end);
    Map<KafkaRecord, KafkaRecord> known = new TreeMap<>(BY_PARTITION_AND_OFFSET);
    existing.forEach(record -> known.put(record, record));
    String path = TestKafka.topicPath(topic) + "/records?follow=true&decode=true";
    try (LineStream stream = control.stream(path)) {
      Optional<T> found = Optional.empty();
      List<JsonObject> lines;
      do {
        lines = stream.poll();
        boolean hasNew = false;
        for (JsonObject line : lines) {
          KafkaRecord record = new KafkaRecord(line);
          hasNew |= !record.equals(known.put(record, record));
        }
        if (hasNew && result.apply(List.copyOf(known.values())).isPresent()) {
          // The stream does not report the records that a reset or a deletion removes.
          List<KafkaRecord> current = read();
          known.clear();
          current.forEach(record -> known.put(record, record));
          found = result.apply(current);
        }
      } while (found.isEmpty() && !endsWithin(end, lines.isEmpty() ? POLL_INTERVAL_MS : 0));
      return found;
    } catch (IOException brokenOff) {
      // The response to the wait says why.
      endsWithin(end, Long.MAX_VALUE);
      return Optional.empty();
    } finally {
      end.cancel(true);
    }
  }

  /** Throws SamsaException if the wait has failed, or if this thread is interrupted. */
  private boolean endsWithin(Future<?> wait, long timeoutMs) {
    try {
      wait.get(timeoutMs, TimeUnit.MILLISECONDS);
      return true;
    } catch (TimeoutException running) {
      return false;
    } catch (ExecutionException failure) {
      throw failure.getCause() instanceof RuntimeException cause
          ? cause
          : new IllegalStateException(failure.getCause());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new SamsaException("The wait for topic " + topic + " was interrupted.", interrupted);
    }
  }

  /** Returns the broker's message for a timeout, without the sentence that names its timeout. */
  private String explanation() {
    if (report == null) {
      awaitCount(Integer.MAX_VALUE, Duration.ZERO);
    }
    return report.replaceFirst(" ?No record in topic \\S+ matched within \\d+ ms\\.", "").strip();
  }

  /** Names a predicate by the place of the wait, because a lambda has no text at run time. */
  static String predicateOfCaller() {
    List<String> own = List.of(RecordWait.class.getName(), TestKafka.class.getName());
    return StackWalker.getInstance()
        .walk(frames -> frames.filter(one -> !own.contains(one.getClassName())).findFirst())
        .filter(caller -> caller.getFileName() != null)
        .map(caller -> "the predicate at " + caller.getFileName() + ":" + caller.getLineNumber())
        .orElse("a predicate");
  }

  private List<KafkaRecord> read() {
    String path = TestKafka.topicPath(topic) + "/records?trace=false&decode=true";
    return control.getLines(path).stream().map(KafkaRecord::new).toList();
  }

  /** Returns whether the topic reached this number of records in time. */
  private boolean awaitCount(int count, Duration remaining) {
    Map<String, Object> body = Map.of("count", count, "timeoutMs", remaining.toMillis());
    String path = TestKafka.topicPath(topic) + "/wait?filter=" + ControlPort.encode(filter);
    try {
      control.await("POST", path, body, remaining);
      return true;
    } catch (WaitTimeoutException timedOut) {
      report = timedOut.getMessage();
      return false;
    }
  }

  /** Compaction, retention or a reset can replace records without increasing their number. */
  private <T> Optional<T> lastAttempt(Function<List<KafkaRecord>, Optional<T>> result) {
    List<KafkaRecord> records;
    try {
      records = read();
    } catch (SamsaException unreadable) {
      // The topic does not exist or the broker is stopped. The message explains that.
      return Optional.empty();
    }
    return result.apply(records);
  }
}
