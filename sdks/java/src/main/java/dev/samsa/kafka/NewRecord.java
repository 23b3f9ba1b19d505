package dev.samsa.kafka;

import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * A record for {@link TestKafka#produce(String, NewRecord...)}, as in {@code
 * NewRecord.of("7", order).header("source", "web")}. It is immutable: each method returns a copy.
 *
 * <p>A byte[], and a value that is a String, are sent unchanged. String keys, maps, collections,
 * Java records, numbers and booleans are encoded with the subject TOPIC-key or TOPIC-value if it
 * exists, and otherwise as text or JSON. A {@link SchemaValue} is encoded with its own schema.
 */
public final class NewRecord {
  private final Map<String, Object> fields;

  private NewRecord(Map<String, Object> fields) {
    this.fields = fields;
  }

  /** Returns a record without a key. */
  public static NewRecord of(Object value) {
    return of(null, value);
  }

  /** Returns a record with a key. A null value is a tombstone. */
  public static NewRecord of(Object key, Object value) {
    Map<String, Object> fields = new LinkedHashMap<>();
    putContent(fields, "key", key);
    putContent(fields, "value", value);
    return new NewRecord(fields);
  }

  /** Sets a header, encoded as UTF-8. It replaces an earlier header of the same name. */
  public NewRecord header(String name, String value) {
    Objects.requireNonNull(value, "The value of a header must not be null.");
    return withHeader("headersBase64", name, null).withHeader("headers", name, value);
  }

  /** Sets a binary header. It replaces an earlier header of the same name. */
  public NewRecord header(String name, byte[] value) {
    String base64 = Base64.getEncoder().encodeToString(value);
    return withHeader("headers", name, null).withHeader("headersBase64", name, base64);
  }

  /** Sets the partition. Default: chosen by the key's hash, or round-robin without a key. */
  public NewRecord partition(int partition) {
    return with("partition", partition);
  }

  /**
   * Selects how the key chooses the partition: "murmur2" (default, as in the Java client), "crc32"
   * (librdkafka) or "fnv1a" (Sarama).
   */
  public NewRecord partitioner(String name) {
    return with("partitioner", Objects.requireNonNull(name, "name"));
  }

  /** Sets the timestamp. Default: the current time, plus the clock's advance since the reset. */
  public NewRecord timestamp(Instant timestamp) {
    return with("timestamp", timestamp.toEpochMilli());
  }

  Map<String, Object> toJson() {
    return fields;
  }

  /** Sets a header in one of the two header fields, or removes it if the value is null. */
  private NewRecord withHeader(String field, String name, String value) {
    Objects.requireNonNull(name, "The name of a header must not be null.");
    Map<String, Object> headers = new LinkedHashMap<>(new JsonObject(fields.get(field)).asMap());
    headers.compute(name, (same, earlier) -> value);
    return with(field, headers);
  }

  private NewRecord with(String field, Object value) {
    Map<String, Object> copy = new LinkedHashMap<>(fields);
    copy.put(field, value);
    return new NewRecord(copy);
  }

  private static void putContent(Map<String, Object> fields, String field, Object content) {
    if (content instanceof SchemaValue withSchema) {
      fields.putAll(withSchema.toJson(field));
    } else if (content instanceof byte[] bytes) {
      fields.put(field + "Base64", Base64.getEncoder().encodeToString(bytes));
    } else if (content == null || content instanceof CharSequence) {
      fields.put(field, Objects.toString(content, null));
    } else {
      String json = JsonWriter.write(content);
      // The control port would send a JSON string, such as that of a UUID, without its quotes.
      fields.put(field, json.startsWith("\"") ? json : new JsonWriter.Serialized(json));
    }
  }
}
