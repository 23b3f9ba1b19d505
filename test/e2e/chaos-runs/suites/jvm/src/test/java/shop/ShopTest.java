package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class ShopTest {
  private static int send(String topic) throws IOException {
    Process process = new ProcessBuilder("node", System.getenv("SEND"), topic).start();
    return Integer.parseInt(new String(process.getInputStream().readAllBytes()));
  }

  @Test
  void passes() throws IOException {
    assertTrue(send("passes") >= 0);
  }

  @Test
  void changes() throws IOException {
    assertEquals(0, send("changed"), "wrong offset");
  }

  @Test
  void breaks() throws IOException {
    assertEquals("first", new String[] {"first"}[send("broken")]);
  }
}
