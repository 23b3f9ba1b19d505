package dev.samsa.kafka;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses JSON into maps, lists, strings, numbers, booleans and null. */
final class JsonReader {
  /** Keeps a deeply nested record value from overflowing the stack. */
  private static final int MAX_DEPTH = 500;
  static final Pattern NUMBER =
      Pattern.compile("-?(?:0|[1-9][0-9]*)(\\.[0-9]+)?([eE][+-]?[0-9]+)?");

  private final String text;
  private int position;

  private JsonReader(String text) {
    this.text = text;
  }

  /**
   * Parses a JSON text. An integer becomes the smallest of Integer, Long and BigInteger that holds
   * it, and other numbers become Double. Throws IllegalArgumentException for invalid JSON.
   */
  static Object parse(String text) {
    JsonReader reader = new JsonReader(text);
    Object value = reader.value(0);
    reader.skipWhitespace();
    if (reader.position < text.length()) {
      throw reader.expected("the end of the text");
    }
    return value;
  }

  private Object value(int depth) {
    if (depth > MAX_DEPTH) {
      throw expected("at most " + MAX_DEPTH + " levels of nesting");
    }
    if (accept("{")) {
      return object(depth);
    }
    if (accept("[")) {
      return array(depth);
    }
    if (accept("\"")) {
      return string();
    }
    if (accept("true")) {
      return true;
    }
    if (accept("false")) {
      return false;
    }
    return accept("null") ? null : number();
  }

  private Map<String, Object> object(int depth) {
    Map<String, Object> fields = new LinkedHashMap<>();
    if (accept("}")) {
      return fields;
    }
    do {
      require("\"");
      String name = string();
      require(":");
      fields.put(name, value(depth + 1));
    } while (accept(","));
    require("}");
    return fields;
  }

  private List<Object> array(int depth) {
    List<Object> elements = new ArrayList<>();
    if (accept("]")) {
      return elements;
    }
    do {
      elements.add(value(depth + 1));
    } while (accept(","));
    require("]");
    return elements;
  }

  private String string() {
    StringBuilder result = new StringBuilder();
    for (char c = next(); c != '"'; c = next()) {
      if (c < ' ') {
        throw expected("an escaped control character");
      }
      result.append(c == '\\' ? escaped() : c);
    }
    return result.toString();
  }

  private char escaped() {
    char c = next();
    int known = "\"\\/bfnrt".indexOf(c);
    if (known >= 0) {
      return "\"\\/\b\f\n\r\t".charAt(known);
    }
    if (c != 'u' || position + 4 > text.length()) {
      throw expected("an escape sequence");
    }
    position += 4;
    return (char) HexFormat.fromHexDigits(text, position - 4, position);
  }

  private Object number() {
    Matcher matcher = NUMBER.matcher(text).region(position, text.length());
    if (!matcher.lookingAt()) {
      throw expected("a value");
    }
    position = matcher.end();
    if (matcher.group(1) != null || matcher.group(2) != null) {
      return Double.valueOf(matcher.group());
    }
    BigInteger integer = new BigInteger(matcher.group());
    if (integer.bitLength() < Integer.SIZE) {
      return integer.intValue();
    }
    if (integer.bitLength() < Long.SIZE) {
      return integer.longValue();
    }
    return integer;
  }

  private char next() {
    if (position == text.length()) {
      throw expected("the end of the string");
    }
    return text.charAt(position++);
  }

  private boolean accept(String token) {
    skipWhitespace();
    boolean isNext = text.startsWith(token, position);
    if (isNext) {
      position += token.length();
    }
    return isNext;
  }

  private void require(String token) {
    if (!accept(token)) {
      throw expected(token);
    }
  }

  private void skipWhitespace() {
    while (position < text.length() && " \t\r\n".indexOf(text.charAt(position)) >= 0) {
      position++;
    }
  }

  private IllegalArgumentException expected(String what) {
    return new IllegalArgumentException(
        "Invalid JSON at position " + position + ": expected " + what + ".");
  }
}
