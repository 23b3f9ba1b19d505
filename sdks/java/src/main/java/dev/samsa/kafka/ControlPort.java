package dev.samsa.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * The HTTP client for one cluster's control port. It uses HttpURLConnection, which starts much
 * faster than java.net.http.
 */
final class ControlPort {
  /** Added to the timeout of a wait, which the broker extends while a hazard holds records back. */
  static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(60);

  private final String url;
  private final String token;
  private final Supplier<String> connectionHint;
  private volatile boolean isClosed;

  /**
   * Creates a client. The token may be null. The hint is appended to the error message if the
   * broker cannot be reached.
   */
  ControlPort(String url, String token, Supplier<String> connectionHint) {
    this.url = url.endsWith("/") ? url.substring(0, url.length() - 1) : url;
    this.token = token;
    this.connectionHint = connectionHint;
  }

  /** Encodes a value for a path segment or a query parameter. */
  static String encode(String value) {
    return URLEncoder.encode(value, UTF_8).replace("+", "%20");
  }

  String url() {
    return url;
  }

  /** Returns a client for the paths below the prefix, which can be closed independently. */
  ControlPort below(String prefix) {
    return new ControlPort(url + prefix, token, connectionHint);
  }

  /** Makes all later requests fail, because the broker may then belong to another fixture. */
  void close() {
    isClosed = true;
  }

  boolean isClosed() {
    return isClosed;
  }

  JsonObject get(String path) {
    return JsonObject.parse(send("GET", path, null, Duration.ZERO));
  }

  List<JsonObject> getArray(String path) {
    return JsonObject.listOf(JsonReader.parse(send("GET", path, null, Duration.ZERO)));
  }

  /** Reads a response that has one JSON object per line. */
  List<JsonObject> getLines(String path) {
    return send("GET", path, null, Duration.ZERO).lines().map(JsonObject::parse).toList();
  }

  String post(String path, Object body) {
    return send("POST", path, body, Duration.ZERO);
  }

  void delete(String path) {
    send("DELETE", path, null, Duration.ZERO);
  }

  /** Sends a request for which the broker may wait this long, and returns the response's body. */
  String send(String method, String path, Object body, Duration wait) {
    if (isClosed) {
      throw new IllegalStateException(
          "This TestKafka is closed. Use it only until close(), or until the end of its test class "
              + "or Spring context.");
    }
    byte[] bytes = body == null ? new byte[0] : JsonWriter.write(body).getBytes(UTF_8);
    try {
      HttpURLConnection connection = open(method, path, wait);
      if (method.equals("POST")) {
        // Without streaming mode, HttpURLConnection silently repeats a POST that gets no response.
        connection.setFixedLengthStreamingMode(bytes.length);
        connection.setDoOutput(true);
        connection.setRequestProperty("Content-Type", "application/json");
        try (OutputStream out = connection.getOutputStream()) {
          out.write(bytes);
        }
      }
      int status = connection.getResponseCode();
      if (status / 100 == 2) {
        return read(connection.getInputStream());
      }
      throw rejection(status, read(connection.getErrorStream()));
    } catch (IOException error) {
      throw new SamsaException(
          method + " " + url + path + " failed: " + error + ". " + connectionHint.get(), error);
    }
  }

  private HttpURLConnection open(String method, String path, Duration wait) throws IOException {
    HttpURLConnection connection =
        (HttpURLConnection) URI.create(url + path).toURL().openConnection(Proxy.NO_PROXY);
    long timeoutMs = RESPONSE_TIMEOUT.plus(wait).toMillis();
    connection.setRequestMethod(method);
    connection.setInstanceFollowRedirects(false);
    connection.setUseCaches(false);
    connection.setConnectTimeout((int) RESPONSE_TIMEOUT.toMillis());
    connection.setReadTimeout((int) Math.min(timeoutMs, Integer.MAX_VALUE));
    if (token != null) {
      connection.setRequestProperty("Authorization", "Bearer " + token);
    }
    return connection;
  }

  private SamsaException rejection(int status, String body) {
    if (status == HttpURLConnection.HTTP_UNAUTHORIZED) {
      return new SamsaException(
          "The control port at " + url + " requires a token. Set SAMSA_TOKEN to the token that "
              + "the broker prints at startup.");
    }
    String message = errorIn(body);
    if (message == null) {
      return new SamsaException(
          "Unexpected response with status " + status + " from " + url + ". "
              + connectionHint.get());
    }
    return status == HttpURLConnection.HTTP_CLIENT_TIMEOUT
        ? new WaitTimeoutException(message)
        : new SamsaException(message);
  }

  /** Returns the broker's error message, or null if the response has none. */
  private static String errorIn(String body) {
    try {
      return JsonObject.parse(body).string("error");
    } catch (IllegalArgumentException | ClassCastException notFromSamsa) {
      return null;
    }
  }

  private static String read(InputStream stream) throws IOException {
    try (stream) {
      return stream == null ? "" : new String(stream.readAllBytes(), UTF_8);
    }
  }
}
