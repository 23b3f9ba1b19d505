package dev.samsa.kafka.probe;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.UUID;

/** A file with one JSON object per line. Writes are unbuffered, so that a crash loses no line. */
final class TestLog {
  private final File file;
  private boolean hasFailed;

  TestLog(String directory) {
    long pid = ProcessHandle.current().pid();
    file = new File(directory, "junit-" + pid + "-" + UUID.randomUUID() + ".jsonl");
  }

  /** Appends an event. The fields are alternating names and values, which are text or numbers. */
  synchronized void write(String event, Object... fields) {
    StringBuilder line = new StringBuilder("{\"event\":").append(quote(event));
    for (int i = 0; i < fields.length; i += 2) {
      Object value = fields[i + 1];
      line.append(",\"").append(fields[i]).append("\":");
      line.append(value instanceof Number ? value : quote(value.toString()));
    }
    // Unlike a channel, a FileOutputStream also works in a thread that a test has interrupted.
    try (OutputStream out = new FileOutputStream(file, true)) {
      out.write(line.append("}\n").toString().getBytes(UTF_8));
    } catch (IOException error) {
      if (!hasFailed) {
        System.err.println("[samsa] Cannot report test results to `samsa run`: " + error);
      }
      hasFailed = true;
    }
  }

  private static String quote(String text) {
    StringBuilder quoted = new StringBuilder("\"");
    for (char c : text.toCharArray()) {
      boolean isPlain = c >= ' ' && c != '"' && c != '\\' && !Character.isSurrogate(c);
      quoted.append(isPlain ? String.valueOf(c) : String.format("\\u%04x", (int) c));
    }
    return quoted.append('"').toString();
  }
}
