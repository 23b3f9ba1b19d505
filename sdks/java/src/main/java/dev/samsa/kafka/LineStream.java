package dev.samsa.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.util.List;

/**
 * A response that has one JSON object per line, and does not end. It never blocks, because a
 * blocked read of HttpURLConnection can be neither interrupted nor closed.
 */
final class LineStream implements AutoCloseable {
  private final HttpURLConnection connection;
  private final InputStream in;
  private final ByteArrayOutputStream unfinished = new ByteArrayOutputStream();

  LineStream(HttpURLConnection connection) throws IOException {
    this.connection = connection;
    in = connection.getInputStream();
  }

  /** Returns the objects of the lines that have become complete since the last call. */
  List<JsonObject> poll() throws IOException {
    byte[] bytes = in.readNBytes(in.available());
    int end = bytes.length;
    while (end > 0 && bytes[end - 1] != '\n') {
      end--;
    }
    String lines = "";
    if (end > 0) {
      unfinished.write(bytes, 0, end);
      lines = unfinished.toString(UTF_8);
      unfinished.reset();
    }
    unfinished.write(bytes, end, bytes.length - end);
    return lines.lines().map(JsonObject::parse).toList();
  }

  @Override
  public void close() {
    connection.disconnect();
  }
}
