package dev.samsa.kafka;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * A key or value that is encoded with an Avro, Protobuf or JSON schema from the fixture's registry,
 * as in {@code kafka.produce("orders", "7", SchemaValue.of("orders-value", order))}. It is
 * immutable: each method returns a copy.
 */
public final class SchemaValue {
  private final Map<String, Object> schema;
  private final JsonWriter.Serialized content;

  private SchemaValue(Map<String, Object> schema, JsonWriter.Serialized content) {
    this.schema = schema;
    this.content = content;
  }

  /**
   * Selects the subject's latest schema for the content, which may consist of maps, collections,
   * Java records, scalar values, byte arrays and java.time values. Null is sent as null.
   */
  public static SchemaValue of(String subject, Object content) {
    Objects.requireNonNull(subject, "subject");
    return new SchemaValue(Map.of("subject", subject), JsonWriter.writeForSchema(content));
  }

  /** Selects a version of the subject. Default: the latest. */
  public SchemaValue version(int version) {
    return with("version", version);
  }

  /** Selects a Protobuf message by name. Default: the schema's first message. */
  public SchemaValue message(String name) {
    return with("message", Objects.requireNonNull(name, "name"));
  }

  /** Returns the control port's fields for the "key" or the "value" of a record. */
  Map<String, Object> toJson(String part) {
    return Map.of(part, content, part + "Schema", schema);
  }

  private SchemaValue with(String field, Object value) {
    Map<String, Object> copy = new LinkedHashMap<>(schema);
    copy.put(field, value);
    return new SchemaValue(copy, content);
  }
}
