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
  /** The records that a read returns. */
  private volatile String stored = EXISTING;
  private volatile boolean resetsAfterFirstRead;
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
        produce(next.incrementAndGet());
      }
      return record.offset() == 20;
    }, Checks.PATIENCE);
    // The second read confirms the match.
    assertEquals(List.of(20L, 2), List.of(last.offset(), reads.get()));
  }

  @Test
  void doesNotCountRecordsThatAResetHasRemoved() {
    resetsAfterFirstRead = true;
    List<KafkaRecord> records = kafka.waitForRecords("orders", 2, Checks.PATIENCE);
    assertEquals(List.of("é", "é"), Checks.values(records));
  }

  private void respond(HttpExchange exchange) throws IOException {
    String target = exchange.getRequestURI().toString();
    if (target.contains("follow=true")) {
      stream = exchange;
      exchange.sendResponseHeaders(200, 0);
      send(stored);
      produce(0);
      return;
    }
    if (target.contains("/wait")) {
      if (waits.incrementAndGet() > 1) {
        // The wait that ends the stream gets no response.
        return;
      }
      new CompletableFuture<>().completeOnTimeout(null, firstWaitMs, TimeUnit.MILLISECONDS).join();
    }
    byte[] body = stored.getBytes(UTF_8);
    int read = target.contains("/records") ? reads.incrementAndGet() : 0;
    try (exchange) {
      exchange.sendResponseHeaders(200, body.length);
      exchange.getResponseBody().write(body);
    }
    if (resetsAfterFirstRead && read == 1) {
      stored = "";
    } else if (resetsAfterFirstRead && read == 2) {
      produce(1);
    }
  }

  private synchronized void produce(int offset) {
    stored = stored.replace(EXISTING, "") + lineAt(offset)
        + (stored.contains(EXISTING) ? EXISTING : "");
    send(lineAt(offset));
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
