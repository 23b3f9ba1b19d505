package dev.samsa.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs in two Surefire forks at once (see the profile "check" in pom.xml). The forks meet at each
 * step, so they unpack the runtime together, and both have written before either reads.
 */
@Timeout(120)
@SamsaKafka(topics = "orders")
abstract class ForkScenario {
  private static final String PID = String.valueOf(ProcessHandle.current().pid());

  @BeforeAll
  static void startTogether() throws Exception {
    meet("started");
  }

  @Test
  void seesOnlyItsOwnRecords(TestKafka kafka) throws Exception {
    kafka.produce("orders", PID);
    meet("written");
    assertEquals(List.of(PID), Checks.values(kafka.records("orders")));
    meet("read");
  }

  private static void meet(String step) throws IOException, InterruptedException {
    Path directory = Files.createDirectories(Path.of(System.getenv("XDG_CACHE_HOME"), step));
    Files.createFile(directory.resolve(PID));
    long deadline = System.nanoTime() + Checks.PATIENCE.toNanos();
    while (directory.toFile().list().length < 2) {
      assertTrue(System.nanoTime() - deadline < 0, "The other fork did not reach: " + step);
      Thread.sleep(5);
    }
  }
}
