package dev.samsa.kafka;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Describes a hazard and the clients that it affects, as in {@code
 * HazardRule.redeliver().group("billing")}. It is immutable: each method returns a copy.
 */
public final class HazardRule {
  private final Map<String, Object> fields;

  private HazardRule(Map<String, Object> fields) {
    this.fields = fields;
  }

  /** Removes a consumer from its group after a record, so that the group reads the record again. */
  public static HazardRule redeliver() {
    return of("redeliver");
  }

  /** Writes a batch, but closes the producer's connection before the response. */
  public static HazardRule lostAck() {
    return of("lost-ack");
  }

  /** Delivers some partitions to a consumer later than the others. */
  public static HazardRule skew() {
    return of("skew");
  }

  /** Leaves offsets without a record between batches. */
  public static HazardRule gaps() {
    return of("gaps");
  }

  /** Inserts tombstones into a topic. */
  public static HazardRule tombstones(String topic) {
    return of("tombstones").topic(topic);
  }

  /** Inserts copies of records into a topic. */
  public static HazardRule duplicates(String topic) {
    return of("duplicates").topic(topic);
  }

  /** Rejects the first write to a topic while a group has uncommitted records. */
  public static HazardRule failedSend() {
    return of("failed-send");
  }

  /** Inserts truncated JSON before the first JSON record of a topic. */
  public static HazardRule malformed(String topic) {
    return of("malformed").topic(topic);
  }

  /** Affects only the consumers of this group. Not available for {@link #lostAck}. */
  public HazardRule group(String group) {
    return with("group", group);
  }

  /** Affects only this topic, or the topics that match a pattern with * and ?. */
  public HazardRule topic(String topic) {
    return with("topic", topic);
  }

  /** Affects only the clients with this client.id. */
  public HazardRule clientId(String clientId) {
    return with("clientId", clientId);
  }

  /** Exempts client IDs. In these patterns, * matches any text and ? matches one character. */
  public HazardRule spare(String... clientIdPatterns) {
    return with("spare", List.of(clientIdPatterns));
  }

  /** Exempts topics, with patterns like those of {@link #spare}. */
  public HazardRule spareTopics(String... topicPatterns) {
    return with("spareTopics", List.of(topicPatterns));
  }

  /** Exempts the consumers of these topics, with patterns like those of {@link #spare}. */
  public HazardRule spareReaders(String... topicPatterns) {
    return with("spareReaders", List.of(topicPatterns));
  }

  /** Exempts groups, with patterns like those of {@link #spare}. */
  public HazardRule spareGroups(String... groupPatterns) {
    return with("spareGroups", List.of(groupPatterns));
  }

  /**
   * For {@link #skew}: delays the partitions at the "even" (default) or "odd" positions among those
   * that the consumer reads, sorted by topic and partition and counted from 0.
   */
  public HazardRule hide(String positions) {
    return with("hide", positions);
  }

  Map<String, Object> toJson() {
    return fields;
  }

  @Override
  public String toString() {
    return JsonWriter.write(fields);
  }

  private static HazardRule of(String kind) {
    return new HazardRule(Map.of("kind", kind));
  }

  private HazardRule with(String field, Object value) {
    Map<String, Object> copy = new LinkedHashMap<>(fields);
    copy.put(field, Objects.requireNonNull(value, field));
    return new HazardRule(copy);
  }
}
