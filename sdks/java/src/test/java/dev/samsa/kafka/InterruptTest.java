package dev.samsa.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Interrupts waits, as JUnit's {@code @Timeout} does. A mock control port never ends them. */
class InterruptTest {
  private static final Duration LONG = Duration.ofHours(1);
  private static final int PATIENCE_MS = (int) Checks.PATIENCE.toMillis();

  static Stream<Consumer<TestKafka>> waits() {
    return Stream.of(
        kafka -> kafka.waitFor("orders", LONG),
        kafka -> kafka.waitForRecords("orders", 2, LONG),
        kafka -> kafka.waitForNoLag("billing", LONG),
        kafka -> kafka.lag("billing", LONG));
  }

  @ParameterizedTest
  @MethodSource("waits")
  void anInterruptEndsAWaitAndClosesItsConnection(Consumer<TestKafka> wait) throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      server.setSoTimeout(PATIENCE_MS);
      ControlPort control =
          new ControlPort("http://127.0.0.1:" + server.getLocalPort(), null, () -> "");
      FutureTask<Boolean> keepsFlag = new FutureTask<>(() -> {
        TestKafka kafka = new TestKafka(control, "test", () -> {});
        Checks.assertFails(SamsaException.class, "was interrupted", () -> wait.accept(kafka));
        return Thread.currentThread().isInterrupted();
      });
      Thread thread = new Thread(keepsFlag);
      thread.setDaemon(true);
      thread.start();
      try (Socket waiting = acceptWait(server)) {
        thread.interrupt();
        assertTrue(keepsFlag.get(PATIENCE_MS, TimeUnit.MILLISECONDS));
        // This returns only when the client has closed the connection.
        waiting.getInputStream().readAllBytes();
      }
    }
  }

  /** Responds to other requests until a wait arrives, and returns the wait's connection. */
  private static Socket acceptWait(ServerSocket server) throws IOException {
    while (true) {
      Socket socket = server.accept();
      socket.setSoTimeout(PATIENCE_MS);
      StringBuilder head = new StringBuilder();
      while (head.indexOf("\r\n\r\n") < 0) {
        head.append((char) socket.getInputStream().readNBytes(1)[0]);
      }
      if (head.indexOf("/wait") >= 0 || head.indexOf("/lag") >= 0) {
        return socket;
      }
      try (socket) {
        String response = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}";
        socket.getOutputStream().write(response.getBytes(UTF_8));
      }
    }
  }
}
