package dev.samsa.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Uses a mock of the control port to control when a wait returns. */
class RecordWaitTest {
  @Test
  void continuesAfterAWaitThatTheBrokerExtended() throws IOException {
    AtomicInteger waits = new AtomicInteger();
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/", exchange -> {
      String path = exchange.getRequestURI().getPath();
      if (path.endsWith("/wait") && waits.incrementAndGet() == 1) {
        // Respond long after the timeout, as the broker does while a hazard holds records back.
        new CompletableFuture<>().completeOnTimeout(null, 400, TimeUnit.MILLISECONDS).join();
      }
      byte[] body = "{}\n".repeat(path.endsWith("/records") ? waits.get() : 1).getBytes(UTF_8);
      try (exchange) {
        exchange.sendResponseHeaders(200, body.length);
        exchange.getResponseBody().write(body);
      }
    });
    server.start();
    String url = "http://127.0.0.1:" + server.getAddress().getPort();
    try (TestKafka kafka = new TestKafka(new ControlPort(url, null, () -> ""), "test", () -> {})) {
      assertEquals(2, kafka.waitForRecords("orders", 2, Duration.ofMillis(10)).size());
    } finally {
      server.stop(0);
    }
  }
}
