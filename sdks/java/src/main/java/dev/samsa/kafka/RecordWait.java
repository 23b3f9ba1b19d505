package dev.samsa.kafka;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Waits until a topic's records satisfy a condition that is evaluated in this JVM. */
final class RecordWait {
  /** A response that is this late shows that the broker extended the wait for a hazard. */
  private static final Duration EXTENSION_THRESHOLD = Duration.ofMillis(250);

  private final TestKafka kafka;
  private final ControlPort control;
  private final String topic;
  private final Duration timeout;

  RecordWait(TestKafka kafka, ControlPort control, String topic, Duration timeout) {
    this.kafka = kafka;
    this.control = control;
    this.topic = topic;
    this.timeout = timeout;
  }

  /**
   * Calls the function with all records whenever there are new ones, until it returns a result.
   * On timeout, the error message starts with the given failure.
   */
  <T> T until(Function<List<KafkaRecord>, Optional<T>> result, String failure) {
    long deadline = System.nanoTime() + timeout.toNanos();
    long lastExtension = deadline + ControlPort.RESPONSE_TIMEOUT.toNanos();
    int seen = 0;
    while (awaitCount(seen + 1, Duration.ofNanos(Math.max(0, deadline - System.nanoTime())))) {
      long now = System.nanoTime();
      List<KafkaRecord> records = kafka.records(topic);
      Optional<T> found = result.apply(records);
      if (found.isPresent()) {
        return found.get();
      }
      seen = records.size();
      if (now - deadline > EXTENSION_THRESHOLD.toNanos() && now - lastExtension < 0) {
        // The hazard has only just released the records, so more may follow.
        deadline = now + timeout.toNanos();
      } else if (now - deadline > 0) {
        break;
      }
    }
    return lastAttempt(result).orElseThrow(() -> new WaitTimeoutException(
        failure + " within " + timeout.toMillis() + " ms.\n"
            + control.get("/diagnostics?topic=" + ControlPort.encode(topic)).string("text")));
  }

  /** Returns whether the topic reached this number of records in time. */
  private boolean awaitCount(int count, Duration remaining) {
    Map<String, Object> body = Map.of("count", count, "timeoutMs", remaining.toMillis());
    try {
      control.await("POST", TestKafka.topicPath(topic) + "/wait", body, remaining);
      return true;
    } catch (WaitTimeoutException timedOut) {
      return false;
    }
  }

  /** Compaction, retention or a reset can replace records without increasing their number. */
  private <T> Optional<T> lastAttempt(Function<List<KafkaRecord>, Optional<T>> result) {
    List<KafkaRecord> records;
    try {
      records = kafka.records(topic);
    } catch (SamsaException unreadable) {
      // The topic does not exist or the broker is stopped. The diagnostics explain that.
      return Optional.empty();
    }
    return result.apply(records);
  }
}
