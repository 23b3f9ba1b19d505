package dev.samsa.kafka;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Typed access to a JSON object from the broker. A missing field reads as null or as empty. */
final class JsonObject {
  private final Map<String, Object> fields = new LinkedHashMap<>();

  /** Wraps an object that {@link JsonReader} has parsed. */
  JsonObject(Object parsed) {
    if (parsed != null) {
      ((Map<?, ?>) parsed).forEach((name, value) -> fields.put((String) name, value));
    }
  }

  static JsonObject parse(String text) {
    return new JsonObject(JsonReader.parse(text));
  }

  static List<JsonObject> listOf(Object parsed) {
    return parsed == null ? List.of() : ((List<?>) parsed).stream().map(JsonObject::new).toList();
  }

  String string(String name) {
    return (String) fields.get(name);
  }

  int intValue(String name) {
    return Math.toIntExact(longValue(name));
  }

  long longValue(String name) {
    return ((Number) fields.get(name)).longValue();
  }

  boolean has(String name) {
    return fields.get(name) != null;
  }

  boolean isTrue(String name) {
    return Boolean.TRUE.equals(fields.get(name));
  }

  JsonObject object(String name) {
    return new JsonObject(fields.get(name));
  }

  List<JsonObject> objects(String name) {
    return listOf(fields.get(name));
  }

  List<String> strings(String name) {
    List<?> elements = (List<?>) fields.getOrDefault(name, List.of());
    return elements.stream().map(String.class::cast).toList();
  }

  Map<String, Object> asMap() {
    return Collections.unmodifiableMap(fields);
  }
}
