package dev.samsa.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Uses a mock of the control port to control when a wait returns. */
class RecordWaitTest {
  private static final String EXISTING = "{\"partition\":1,\"offset\":0,\"value\":\"a\"}\n";

  private final AtomicInteger waits = new AtomicInteger();
  private final AtomicInteger reads = new AtomicInteger();
  private volatile long firstWaitMs;
  private volatile HttpExchange stream;
  private HttpServer server;
  private TestKafka kafka;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/", this::respond);
    server.start();
    String url = "http://127.0.0.1:" + server.getAddress().getPort();
    kafka = new TestKafka(new ControlPort(url, null, () -> ""), "test", () -> {});
  }

  @AfterEach
  void stop() {
    kafka.close();
    server.stop(0);
  }

  @Test
  void continuesAfterAWaitThatTheBrokerExtended() {
    // Respond long after the timeout, as the broker does while a hazard holds records back.
    firstWaitMs = 400;
    assertEquals(2, kafka.waitForRecords("orders", 2, Duration.ofMillis(10)).size());
  }

  @Test
  void sortsTheRecordsThatArriveAndSkipsThoseThatItHas() {
    List<KafkaRecord> records = kafka.waitForRecords("orders", 2, Checks.PATIENCE);
    assertEquals(List.of("é", "a"), Checks.values(records));
  }

  @Test
  void doesNotReadTheTopicAgainForEachRecord() {
    AtomicInteger next = new AtomicInteger();
    KafkaRecord last = kafka.waitFor("orders", record -> {
      if (record.partition() == 0 && record.offset() == next.get()) {
        send(lineAt(next.incrementAndGet()));
      }
      return record.offset() == 20;
    }, Checks.PATIENCE);
    assertEquals(List.of(20L, 1), List.of(last.offset(), reads.get()));
  }

  private void respond(HttpExchange exchange) throws IOException {
    String target = exchange.getRequestURI().toString();
    if (target.contains("follow=true")) {
      stream = exchange;
      exchange.sendResponseHeaders(200, 0);
      send(EXISTING + lineAt(0));
      return;
    }
    if (target.contains("/wait")) {
      if (waits.incrementAndGet() > 1) {
        // The wait that ends the stream gets no response.
        return;
      }
      new CompletableFuture<>().completeOnTimeout(null, firstWaitMs, TimeUnit.MILLISECONDS).join();
    }
    if (target.contains("/records")) {
      reads.incrementAndGet();
    }
    try (exchange) {
      exchange.sendResponseHeaders(200, EXISTING.length());
      exchange.getResponseBody().write(EXISTING.getBytes(UTF_8));
    }
  }

  private static String lineAt(int offset) {
    return "{\"partition\":0,\"offset\":" + offset + ",\"value\":\"é\"}\n";
  }

  /** Sends each byte on its own, which splits lines and characters. */
  private synchronized void send(String lines) {
    try {
      for (byte one : lines.getBytes(UTF_8)) {
        stream.getResponseBody().write(one);
        stream.getResponseBody().flush();
      }
    } catch (IOException error) {
      throw new IllegalStateException(error);
    }
  }
}
