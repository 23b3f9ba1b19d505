package dev.samsa.kafka;

import java.time.Instant;

/** A probable bug in a client, which the broker has noticed in its requests. */
public final class Finding {
  private final JsonObject fields;

  Finding(JsonObject fields) {
    this.fields = fields;
  }

  /** Returns the kind of bug, such as two-partitioners or mistyped-topic. */
  public String kind() {
    return fields.string("kind");
  }

  /** Returns a description of what happened. */
  public String message() {
    return fields.string("message");
  }

  /** Returns what to change in the client. */
  public String fix() {
    return fields.string("fix");
  }

  /** Returns the client.id of the client to change. */
  public String clientId() {
    return fields.string("clientId");
  }

  /** Returns the consumer group, or null if the finding concerns none. */
  public String group() {
    return fields.string("group");
  }

  /** Returns the topic, or null if the finding concerns none. */
  public String topic() {
    return fields.string("topic");
  }

  /** Returns the partition, or null if the finding concerns none. */
  public Integer partition() {
    return fields.has("partition") ? fields.intValue("partition") : null;
  }

  /** Returns the offset, or null if the finding concerns none. */
  public Long offset() {
    return fields.has("offset") ? fields.longValue("offset") : null;
  }

  /** Returns when the finding was made. Advancing the broker's clock does not affect it. */
  public Instant timestamp() {
    return Instant.ofEpochMilli(fields.longValue("timestamp"));
  }

  @Override
  public String toString() {
    return message() + " " + fix();
  }
}
