package dev.samsa.kafka;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.net.URL;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Forwards requests to a control port, and records those that succeed. */
final class RecordingProxy implements AutoCloseable {
  static final String TOKEN = "test-token";

  private final Set<String> calls = ConcurrentHashMap.newKeySet();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;
  private final String target;

  RecordingProxy(String target) throws IOException {
    this.target = target;
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/", this::forward);
    server.setExecutor(threads);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** Returns whether a request for a path template such as /faults/{id} has succeeded. */
  boolean hasSeen(String method, String template) {
    String pattern = method + " (/clusters/[^/]+)?" + template.replaceAll("\\{\\w+}", "[^/]+");
    return calls.stream().anyMatch(call -> call.matches(pattern));
  }

  private void forward(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] request = exchange.getRequestBody().readAllBytes();
      if (!("Bearer " + TOKEN).equals(exchange.getRequestHeaders().getFirst("Authorization"))) {
        exchange.sendResponseHeaders(401, -1);
        return;
      }
      URL url = URI.create(target + exchange.getRequestURI()).toURL();
      HttpURLConnection connection = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
      connection.setRequestMethod(exchange.getRequestMethod());
      if (request.length > 0) {
        connection.setDoOutput(true);
        connection.setRequestProperty("Content-Type", "application/json");
        connection.getOutputStream().write(request);
      }
      int status = connection.getResponseCode();
      if (status < 300) {
        calls.add(exchange.getRequestMethod() + " " + exchange.getRequestURI().getRawPath());
      }
      try (var in = status < 300 ? connection.getInputStream() : connection.getErrorStream()) {
        exchange.sendResponseHeaders(status, status == 204 ? -1 : 0);
        // A response that follows a topic does not end.
        byte[] buffer = new byte[8192];
        for (int length = in.read(buffer); length > 0; length = in.read(buffer)) {
          exchange.getResponseBody().write(buffer, 0, length);
          exchange.getResponseBody().flush();
        }
      }
    }
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
