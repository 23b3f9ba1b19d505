package dev.samsa.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Instant;
import java.util.Base64;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/** A record that was read from a topic. Its key, value and headers are available as text. */
public final class KafkaRecord {
  private final JsonObject fields;
  private final JsonObject keyDecoding;
  private final JsonObject valueDecoding;

  KafkaRecord(JsonObject response) {
    // Equality must not depend on the schemas that the registry had when the record was read.
    Map<String, Object> stored = new LinkedHashMap<>(response.asMap());
    keyDecoding = new JsonObject(stored.remove("decodedKey"));
    valueDecoding = new JsonObject(stored.remove("decoded"));
    fields = new JsonObject(stored);
  }

  /** Returns the name of the record's topic. */
  public String topic() {
    return fields.string("topic");
  }

  /** Returns the record's partition. */
  public int partition() {
    return fields.intValue("partition");
  }

  /** Returns the record's offset in its partition. */
  public long offset() {
    return fields.longValue("offset");
  }

  /** Returns the timestamp that the producer or the broker set. */
  public Instant timestamp() {
    return Instant.ofEpochMilli(fields.longValue("timestamp"));
  }

  /** Returns the key as text, decoded with its schema if it has one, or null without a key. */
  public String key() {
    return fields.string("key");
  }

  /** Returns the value decoded as UTF-8, or null for a tombstone. */
  public String value() {
    return fields.string("value");
  }

  /** Returns the headers decoded as UTF-8. If a name occurs several times, the last value wins. */
  public Map<String, String> headers() {
    Map<String, String> headers = new LinkedHashMap<>();
    fields.object("headers").asMap().forEach((name, value) -> headers.put(name, (String) value));
    return Collections.unmodifiableMap(headers);
  }

  /** Returns the bytes of the key, or null if the record has none. */
  public byte[] keyBytes() {
    return bytes(key(), fields.string("keyBase64"));
  }

  /** Returns the bytes of the value, or null for a tombstone. */
  public byte[] valueBytes() {
    return bytes(value(), fields.string("valueBase64"));
  }

  /** Returns the bytes of the last header of this name, or null if it is missing or null. */
  public byte[] headerBytes(String name) {
    return bytes(headers().get(name), fields.object("headersBase64").string(name));
  }

  /**
   * Parses the value as JSON, into Map, List, String, Boolean, Integer, Long, BigInteger, Double
   * or null. An integer gets the smallest type that holds it. Returns null for a tombstone.
   *
   * @throws SamsaException if the value is not valid JSON
   */
  public Object json() {
    try {
      return value() == null ? null : JsonReader.parse(value());
    } catch (IllegalArgumentException error) {
      boolean hasSchemaId = valueDecoding.has("json") || valueDecoding.has("error");
      String detail = hasSchemaId ? "it has a schema ID. Use decoded()." : value();
      throw new SamsaException(
          "The value of the record in " + topic() + "-" + partition() + " at offset " + offset()
              + " is not valid JSON: " + detail,
          error);
    }
  }

  /**
   * Decodes the value with its Avro, Protobuf or JSON schema, into the same types as {@link
   * #json()}. Bytes are base64, and times are ISO 8601 strings. Returns null for a tombstone.
   *
   * @throws SamsaException if the value cannot be decoded
   */
  public Object decoded() {
    return value() == null ? null : parse("value", valueDecoding);
  }

  /** Like {@link #decoded()}, for the key. Returns null if the record has none. */
  public Object decodedKey() {
    return key() == null ? null : parse("key", keyDecoding);
  }

  private Object parse(String part, JsonObject decoding) {
    if (decoding.has("json")) {
      return JsonReader.parse(decoding.string("json"));
    }
    String reason = decoding.has("error") ? decoding.string("error") : "It has no schema ID.";
    throw new SamsaException(
        "Cannot decode the " + part + " of the record in " + topic() + "-" + partition()
            + " at offset " + offset() + ". " + reason);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof KafkaRecord record && fields.asMap().equals(record.fields.asMap());
  }

  @Override
  public int hashCode() {
    return fields.asMap().hashCode();
  }

  @Override
  public String toString() {
    return topic() + "-" + partition() + "@" + offset() + " key=" + key() + " value=" + value()
        + (headers().isEmpty() ? "" : " headers=" + headers());
  }

  /** The control port sends base64 only for bytes that are not valid UTF-8. */
  private static byte[] bytes(String text, String base64) {
    if (base64 != null) {
      return Base64.getDecoder().decode(base64);
    }
    return text == null ? null : text.getBytes(UTF_8);
  }
}
