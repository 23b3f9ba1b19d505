package dev.samsa.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * A `samsa embed` child process, which exits when its standard input closes.
 *
 * <p>The operating system closes that pipe when the JVM ends, even after `kill -9`. There is
 * deliberately no shutdown hook: hooks run concurrently, and the broker must outlive the hook in
 * which Spring closes its consumers and producers.
 */
final class BrokerProcess {
  static final Duration START_TIMEOUT = Duration.ofSeconds(120);
  private static final int MAX_OUTPUT_LINES = 50;
  private static final long EXIT_TIMEOUT_MS = 2000;

  private final Process process;
  private final Deque<String> output = new ArrayDeque<>();
  /** Completes with the control port's URL, or with null if the process ends before that. */
  private final CompletableFuture<String> controlUrl = new CompletableFuture<>();
  private final Thread errorReader;

  private BrokerProcess(Process process) {
    this.process = process;
    errorReader = readLines(process.getErrorStream(), this::log, () -> {});
    readLines(process.getInputStream(), this::announce, () -> controlUrl.complete(null));
  }

  /** Starts the broker from the class path, and returns when clients can connect. */
  static BrokerProcess start(Map<String, String> environment, boolean readsProject) {
    List<String> command = new ArrayList<>(BundledRuntime.of(environment).command());
    command.add("embed");
    if (!readsProject) {
      command.add("--no-project");
    }
    return start(command, environment, START_TIMEOUT);
  }

  static BrokerProcess start(
      List<String> command, Map<String, String> environment, Duration timeout) {
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().putAll(environment);
    BrokerProcess broker = new BrokerProcess(spawn(builder));
    broker.awaitReady(command.getFirst(), timeout);
    return broker;
  }

  /** Starts a Node.js process. Throws SamsaException if the binary cannot be run. */
  static Process spawn(ProcessBuilder builder) {
    try {
      return builder.start();
    } catch (IOException error) {
      throw new SamsaException(
          "Cannot start Samsa: " + error.getMessage() + ". Set SAMSA_NODE to the path of a "
              + "Node.js binary, version 26 or newer.",
          error);
    }
  }

  String controlUrl() {
    return controlUrl.getNow(null);
  }

  boolean isAlive() {
    return process.isAlive();
  }

  ProcessHandle handle() {
    return process.toHandle();
  }

  /** Explains why the broker does not respond. */
  String describeFailure() {
    try {
      if (process.waitFor(EXIT_TIMEOUT_MS, TimeUnit.MILLISECONDS)) {
        errorReader.join(EXIT_TIMEOUT_MS);
        return "The broker's process exited with code " + process.exitValue() + "." + output();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    return "The broker's process (pid " + process.pid() + ") is still running." + output();
  }

  private void awaitReady(String node, Duration timeout) {
    String failure;
    try {
      if (controlUrl.get(timeout.toMillis(), TimeUnit.MILLISECONDS) != null) {
        return;
      }
      failure = describeFailure();
    } catch (TimeoutException | ExecutionException late) {
      failure = "The broker was not ready within " + timeout.toMillis() + " ms." + output();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      failure = "The thread was interrupted.";
    }
    process.destroyForcibly();
    throw new SamsaException(
        "Cannot start Samsa with " + node + " (SAMSA_NODE selects another Node.js). " + failure);
  }

  /** Handles a line of standard output. A script that NODE_OPTIONS preloads may print lines too. */
  private void announce(String line) {
    if (line.startsWith("{\"") && line.contains("\"controlUrl\"")) {
      controlUrl.complete(JsonObject.parse(line).string("controlUrl"));
    } else {
      log(line);
    }
  }

  private synchronized void log(String line) {
    if (output.size() == MAX_OUTPUT_LINES) {
      output.removeFirst();
    }
    output.addLast(line);
    if (controlUrl() != null) {
      System.err.println("[samsa] " + line);
    }
  }

  private synchronized String output() {
    return output.isEmpty() ? "" : " Its output:\n" + String.join("\n", output);
  }

  private Thread readLines(InputStream stream, Consumer<String> onLine, Runnable onEnd) {
    Runnable read = () -> {
      try (BufferedReader reader = new BufferedReader(new InputStreamReader(stream, UTF_8))) {
        for (String line = reader.readLine(); line != null; line = reader.readLine()) {
          onLine.accept(line);
        }
      } catch (IOException error) {
        log("Cannot read the broker's output: " + error);
      } finally {
        onEnd.run();
      }
    };
    return Thread.ofPlatform().name("samsa-output").daemon().start(read);
  }
}
