package dev.samsa.kafka;

import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.Temporal;
import java.util.Base64;
import java.util.Collection;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;

/** Serializes maps, collections, Java records and scalar values as JSON. */
final class JsonWriter {
  private final StringBuilder out = new StringBuilder();
  private final boolean hasSchema;

  /** JSON text that is written unchanged. */
  record Serialized(String json) {}

  private JsonWriter(boolean hasSchema) {
    this.hasSchema = hasSchema;
  }

  /** Throws IllegalArgumentException if the value contains something that has no JSON form. */
  static String write(Object value) {
    JsonWriter writer = new JsonWriter(false);
    writer.value(value);
    return writer.out.toString();
  }

  /** Like {@link #write}, and also accepts the values that a schema takes as strings. */
  static Serialized writeForSchema(Object value) {
    JsonWriter writer = new JsonWriter(true);
    writer.value(value);
    return new Serialized(writer.out.toString());
  }

  private static Object schemaForm(Object value) {
    if (value instanceof byte[] bytes) {
      // Without the mark, a schema's string field would store the base64 text.
      return Map.of("$samsa.bytes", Base64.getEncoder().encodeToString(bytes));
    }
    if (value instanceof Double || value instanceof Float) {
      return Double.isFinite(((Number) value).doubleValue()) ? value : value.toString();
    }
    if (value instanceof OffsetDateTime || value instanceof ZonedDateTime) {
      return Instant.from((Temporal) value).toString();
    }
    return timeAsText(value);
  }

  private static Object timeAsText(Object value) {
    if (value instanceof OffsetDateTime || value instanceof ZonedDateTime) {
      return DateTimeFormatter.ISO_OFFSET_DATE_TIME.format((Temporal) value);
    }
    // The toString() of these two classes omits zero seconds.
    if (value instanceof LocalDateTime time) {
      return DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(time);
    }
    if (value instanceof LocalTime time) {
      return DateTimeFormatter.ISO_LOCAL_TIME.format(time);
    }
    return value instanceof Temporal ? value.toString() : value;
  }

  private void value(Object given) {
    Object value = hasSchema ? schemaForm(given) : timeAsText(given);
    switch (value) {
      case null -> out.append("null");
      case Boolean _ -> out.append(value);
      case Serialized(String json) -> out.append(json);
      case Number number -> number(number);
      case CharSequence _, UUID _ -> string(value.toString());
      case Enum<?> constant -> string(constant.name());
      case Map<?, ?> fields -> object(fields);
      case Collection<?> elements -> array(elements);
      case Record record -> object(componentsOf(record));
      default -> throw new IllegalArgumentException(
          "Cannot serialize a " + value.getClass().getTypeName() + " as JSON: expected a Map, a "
              + "Collection, a Java record, a string, a number, a boolean, an enum, a UUID, "
              + "a date or a time. Serialize the value yourself, and pass a String or a byte[].");
    }
  }

  private void number(Number number) {
    String text = number.toString();
    if (!JsonReader.NUMBER.matcher(text).matches()) {
      throw new IllegalArgumentException(
          "Cannot serialize " + text + " as JSON: expected a finite decimal number.");
    }
    out.append(text);
  }

  private void object(Map<?, ?> fields) {
    String separator = "";
    out.append('{');
    for (Map.Entry<?, ?> field : fields.entrySet()) {
      out.append(separator);
      string(String.valueOf(field.getKey()));
      out.append(':');
      value(field.getValue());
      separator = ",";
    }
    out.append('}');
  }

  private void array(Iterable<?> elements) {
    String separator = "";
    out.append('[');
    for (Object element : elements) {
      out.append(separator);
      value(element);
      separator = ",";
    }
    out.append(']');
  }

  private void string(String text) {
    out.append('"');
    text.codePoints().forEachOrdered(c -> {
      int known = "\"\\\b\f\n\r\t".indexOf(c);
      if (known >= 0) {
        out.append('\\').append("\"\\bfnrt".charAt(known));
      } else if (c < ' ' || Character.getType(c) == Character.SURROGATE) {
        // UTF-8 cannot encode an unpaired surrogate, which would become a question mark.
        out.append("\\u").append(HexFormat.of().toHexDigits((char) c));
      } else {
        out.appendCodePoint(c);
      }
    });
    out.append('"');
  }

  private static Map<String, Object> componentsOf(Record record) {
    Map<String, Object> fields = new LinkedHashMap<>();
    for (RecordComponent component : record.getClass().getRecordComponents()) {
      Method accessor = component.getAccessor();
      accessor.trySetAccessible();
      try {
        fields.put(component.getName(), accessor.invoke(record));
      } catch (ReflectiveOperationException error) {
        throw new IllegalArgumentException(
            "Cannot serialize a " + record.getClass().getName() + " as JSON: " + error, error);
      }
    }
    return fields;
  }
}
