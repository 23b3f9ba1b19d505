package dev.samsa.kafka;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Describes which client requests fail, and how, as in {@code
 * FaultRule.on("Produce").topic("orders").times(1).dropReply()}.
 */
public final class FaultRule {
  private final Map<String, Object> fields;

  FaultRule(Map<String, Object> fields) {
    this.fields = fields;
  }

  /** Starts a rule for the requests of a Kafka API, such as Produce, Fetch or OffsetCommit. */
  public static Builder on(String api) {
    return new Builder().set("api", api);
  }

  Map<String, Object> toJson() {
    return fields;
  }

  @Override
  public String toString() {
    return JsonWriter.write(fields);
  }

  /** Selects requests. The methods that choose an effect return the finished rule. */
  public static final class Builder {
    private final Map<String, Object> fields = new LinkedHashMap<>();

    private Builder() {}

    /** Matches only requests for this topic. */
    public Builder topic(String topic) {
      return set("topic", topic);
    }

    /** Matches only requests for this partition. */
    public Builder partition(int partition) {
      return set("partition", partition);
    }

    /** Matches only requests for this consumer group. */
    public Builder group(String group) {
      return set("group", group);
    }

    /** Matches only requests with this client.id. */
    public Builder clientId(String clientId) {
      return set("clientId", clientId);
    }

    /** Affects only the nth matching request, counting from 1. */
    public Builder nth(int nth) {
      return set("nth", nth);
    }

    /** Affects at most this many requests. Default: no limit. */
    public Builder times(int times) {
      return set("times", times);
    }

    /** Responds with a Kafka error, such as NOT_ENOUGH_REPLICAS, without processing the request. */
    public FaultRule error(String name) {
      return then(Map.of("error", name));
    }

    /** Processes the request, and delays the response. */
    public FaultRule delay(Duration delay) {
      return then(Map.of("delay", delay.toMillis()));
    }

    /** Processes the request, and tells the client that a quota throttles it for this long. */
    public FaultRule throttle(Duration throttle) {
      return then(Map.of("throttle", throttle.toMillis()));
    }

    /** Processes the request, and closes the connection instead of responding. */
    public FaultRule dropReply() {
      return then("dropReply");
    }

    /** Closes the connection without processing the request. */
    public FaultRule disconnect() {
      return then("disconnect");
    }

    /** Neither processes the request nor responds. */
    public FaultRule hang() {
      return then("hang");
    }

    private Builder set(String field, Object value) {
      fields.put(field, Objects.requireNonNull(value, field));
      return this;
    }

    private FaultRule then(Object effect) {
      Map<String, Object> rule = new LinkedHashMap<>(fields);
      rule.put("then", effect);
      return new FaultRule(rule);
    }
  }
}
