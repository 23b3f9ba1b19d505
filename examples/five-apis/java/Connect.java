// The Connect API integrates Kafka with other systems through ready-made connectors. Connectors run in a worker, which
// you configure over REST. Here, a source connector reads the lines of a file into a topic, and a sink connector writes
// a topic to another file.
//   Connect.java PHONE-FILE BOARD-FILE
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.Map;

public class Connect {
  static final String WORKER = System.getenv().getOrDefault("CONNECT", "http://localhost:8083");
  static final HttpClient HTTP = HttpClient.newHttpClient();
  static final ObjectMapper JSON = new ObjectMapper();

  public static void main(String[] args) throws Exception {
    if (args.length != 2) throw new IllegalArgumentException("Usage: Connect.java PHONE-FILE BOARD-FILE");
    String phone = Path.of(args[0]).toAbsolutePath().toString();
    String board = Path.of(args[1]).toAbsolutePath().toString();

    run("phone", Map.of("connector.class", "FileStreamSource", "file", phone, "topic", "phone-orders"));
    run("board", Map.of("connector.class", "FileStreamSink", "file", board, "topics", "sold"));
  }

  static void run(String name, Map<String, String> config) throws Exception {
    // PUT creates the connector, or updates it if it already exists.
    callWorker("PUT", "/connectors/" + name + "/config", JSON.writeValueAsString(config));
    // Wait for the connector's task, which does the actual work and starts a moment later.
    for (int tries = 0; tries < 300; tries++) {
      JsonNode status = callWorker("GET", "/connectors/" + name + "/status", "");
      JsonNode task = status.path("tasks").path(0);
      String state = task.path("state").asText();
      if (state.equals("FAILED")) throw new IllegalStateException(task.path("trace").asText());
      if (state.equals("RUNNING")) {
        System.out.printf("%s: %s connector, task is %s%n", name, status.path("type").asText(), state);
        return;
      }
      Thread.sleep(200);
    }
    throw new IllegalStateException("The task of " + name + " did not start within a minute.");
  }

  static JsonNode callWorker(String method, String path, String body) throws Exception {
    var request = HttpRequest.newBuilder(URI.create(WORKER + path))
        .header("content-type", "application/json")
        .method(method, BodyPublishers.ofString(body));
    var response = HTTP.send(request.build(), BodyHandlers.ofString());
    // A new connector has no status yet.
    if (response.statusCode() == 404 && method.equals("GET")) return JSON.missingNode();
    if (response.statusCode() >= 300) {
      throw new IllegalStateException("The worker responded with " + response.statusCode() + ": " + response.body());
    }
    return JSON.readTree(response.body());
  }
}
