// The Connect API joins Kafka to other systems with connectors that exist already. They run in a worker, which is told
// over REST what to do. Here a source reads the lines of one file into a topic, and a sink writes a topic to another.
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
    // PUT makes the connector, or changes the one of this name.
    ask("PUT", "/connectors/" + name + "/config", JSON.writeValueAsString(config));
    // The work is done by the connector's tasks, which start a moment later.
    for (int tries = 0; tries < 300; tries++) {
      JsonNode status = ask("GET", "/connectors/" + name + "/status", "");
      JsonNode task = status.path("tasks").path(0);
      String state = task.path("state").asText();
      if (state.equals("FAILED")) throw new IllegalStateException(task.path("trace").asText());
      if (state.equals("RUNNING")) {
        System.out.printf("%s: a %s, its task is %s%n", name, status.path("type").asText(), state);
        return;
      }
      Thread.sleep(200);
    }
    throw new IllegalStateException("The task of " + name + " has not started within a minute.");
  }

  static JsonNode ask(String method, String path, String body) throws Exception {
    var request = HttpRequest.newBuilder(URI.create(WORKER + path))
        .header("content-type", "application/json")
        .method(method, BodyPublishers.ofString(body));
    var answer = HTTP.send(request.build(), BodyHandlers.ofString());
    // A new connector has no status yet.
    if (answer.statusCode() == 404 && method.equals("GET")) return JSON.missingNode();
    if (answer.statusCode() >= 300) {
      throw new IllegalStateException("The worker answers " + answer.statusCode() + ": " + answer.body());
    }
    return JSON.readTree(answer.body());
  }
}
