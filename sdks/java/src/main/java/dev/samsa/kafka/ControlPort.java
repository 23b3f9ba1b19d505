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
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The HTTP client for one cluster's control port. It uses HttpURLConnection, which starts much
 * faster than java.net.http.
 */
final class ControlPort {
  /** Added to the timeout of a wait, which the broker extends while a hazard holds records back. */
  static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(60);
  private static final int MAX_COUNTERS = 1000;
  private static final boolean IS_FORK = System.getProperty("org.gradle.test.worker") != null
      || System.getProperty("surefire.test.class.path") != null;

  private final String url;
  private final String token;
  private final Supplier<String> connectionHint;
  private final BlockingQueue<BooleanSupplier> counters = new LinkedBlockingQueue<>(MAX_COUNTERS);
  private volatile boolean isClosed;

  private record Response(int status, String body) {}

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

  /** The function updates a Fault or Hazard, and returns whether the broker still has it. */
  void addCounter(BooleanSupplier refresh) {
    counters.offer(refresh);
  }

  /** Updates the Fault and Hazard objects, before the broker forgets their counts. */
  void readCounts() {
    cleanUp(() -> counters.removeIf(refresh -> !refresh.getAsBoolean()));
  }

  /** Notes a test that no reset precedes. Its waits and its failure report begin here. */
  void startTest(String runner) {
    cleanUp(() -> post("/running-test", Map.of("runner", runner)));
  }

  /** Notes the end of such a test, and leaves its faults active. */
  void leaveTest() {
    cleanUp(() -> delete("/running-test"));
  }

  /** Notes that a test's body has ended. */
  void startTeardown() {
    cleanUp(() -> post("/teardown", null));
  }

  /** Makes later resets omit the set-up and the saved state of a scope. */
  void leave(String scope) {
    cleanUp(() -> delete("/scopes?scope=" + encode(scope)));
  }

  /** Ends faults, hazards and outages. */
  void endTest() {
    cleanUp(() -> post("/end-test", null));
  }

  /** A broker that has exited needs no clean-up, and the next reset reports any other error. */
  private static void cleanUp(Runnable calls) {
    try {
      calls.run();
    } catch (SamsaException error) {
      System.getLogger(TestKafka.class.getName()).log(System.Logger.Level.DEBUG, error);
    }
  }

  JsonObject get(String path) {
    return JsonObject.parse(send("GET", path, null));
  }

  List<JsonObject> getArray(String path) {
    return JsonObject.listOf(JsonReader.parse(send("GET", path, null)));
  }

  /** Reads a response that has one JSON object per line. */
  List<JsonObject> getLines(String path) {
    return send("GET", path, null).lines().map(JsonObject::parse).toList();
  }

  /** Opens a response that has one JSON object per line, and does not end. */
  LineStream stream(String path) {
    try {
      HttpURLConnection connection = open("GET", path, Duration.ZERO);
      int status = connection.getResponseCode();
      if (status / 100 != 2) {
        throw rejection(status, read(connection.getErrorStream()));
      }
      return new LineStream(connection);
    } catch (IOException error) {
      throw unreachable("GET", path, error);
    }
  }

  String post(String path, Object body) {
    return send("POST", path, body);
  }

  void delete(String path) {
    send("DELETE", path, null);
  }

  /**
   * Sends a request for which the broker may wait this long, and returns the response's body. An
   * interrupt ends the wait with a SamsaException, and the thread stays interrupted.
   */
  String await(String method, String path, Object body, Duration wait) {
    byte[] bytes = bytesOf(body);
    try {
      HttpURLConnection connection = open(method, path, wait);
      return bodyOf(exchangeInterruptibly(connection, bytes));
    } catch (IOException error) {
      throw unreachable(method, path, error);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new SamsaException(
          "The wait for " + method + " " + path + " was interrupted.", interrupted);
    }
  }

  /** Ignores interrupts, so that an interrupted test can still get diagnostics and clean up. */
  private String send(String method, String path, Object body) {
    byte[] bytes = bytesOf(body);
    try {
      return bodyOf(exchange(open(method, path, Duration.ZERO), bytes));
    } catch (IOException error) {
      throw unreachable(method, path, error);
    }
  }

  /** A read from a socket cannot be interrupted, so it runs in another thread. */
  private static Response exchangeInterruptibly(HttpURLConnection connection, byte[] body)
      throws IOException, InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    FutureTask<Response> response = new FutureTask<>(() -> exchange(connection, body));
    Thread.ofPlatform().name("samsa-wait").daemon().start(response);
    try {
      return response.get();
    } catch (InterruptedException interrupted) {
      // The broker cancels a wait when its connection closes.
      connection.disconnect();
      throw interrupted;
    } catch (ExecutionException failure) {
      throw failure.getCause() instanceof IOException error
          ? error
          : new IOException(failure.getCause());
    }
  }

  private static Response exchange(HttpURLConnection connection, byte[] body) throws IOException {
    if (connection.getRequestMethod().equals("POST")) {
      // Without streaming mode, HttpURLConnection silently repeats a POST that gets no response.
      connection.setFixedLengthStreamingMode(body.length);
      connection.setDoOutput(true);
      connection.setRequestProperty("Content-Type", "application/json");
      try (OutputStream out = connection.getOutputStream()) {
        out.write(body);
      }
    }
    int status = connection.getResponseCode();
    InputStream in = status / 100 == 2 ? connection.getInputStream() : connection.getErrorStream();
    return new Response(status, read(in));
  }

  private static byte[] bytesOf(Object body) {
    return body == null ? new byte[0] : JsonWriter.write(body).getBytes(UTF_8);
  }

  /** Throws SamsaException unless the request has succeeded. */
  private String bodyOf(Response response) {
    if (response.status() / 100 != 2) {
      throw rejection(response.status(), response.body());
    }
    return response.body();
  }

  private SamsaException unreachable(String method, String path, IOException error) {
    return new SamsaException(
        method + " " + url + path + " failed: " + error + ". " + connectionHint.get(), error);
  }

  private HttpURLConnection open(String method, String path, Duration wait) throws IOException {
    if (isClosed) {
      throw new IllegalStateException(
          "This TestKafka is closed. Use it only until close(), or until the end of its test class "
              + "or Spring context.");
    }
    HttpURLConnection connection =
        (HttpURLConnection) URI.create(url + path).toURL().openConnection(Proxy.NO_PROXY);
    long timeoutMs = RESPONSE_TIMEOUT.plus(wait).toMillis();
    connection.setRequestMethod(method);
    connection.setInstanceFollowRedirects(false);
    connection.setUseCaches(false);
    connection.setConnectTimeout((int) RESPONSE_TIMEOUT.toMillis());
    connection.setReadTimeout((int) Math.min(timeoutMs, Integer.MAX_VALUE));
    if (IS_FORK) {
      // The broker rejects the resets of parallel forks that share it.
      connection.setRequestProperty("Samsa-Worker", String.valueOf(ProcessHandle.current().pid()));
    }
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
