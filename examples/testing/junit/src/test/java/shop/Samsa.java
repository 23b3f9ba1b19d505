package shop;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Map;

/** Lets tests control the broker that `samsa run -- mvn test` started. */
class Samsa {
  static final String BOOTSTRAP_SERVERS = System.getenv("KAFKA_BOOTSTRAP_SERVERS");

  private static final String URL = System.getenv("SAMSA_CONTROL_URL");
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  static void reset() {
    call("POST", "/reset", null);
  }

  static void produce(String topic, Object value) {
    call("POST", "/topics/" + topic + "/records", Map.of("value", value));
  }

  static List<JsonNode> records(String topic) {
    return call("GET", "/topics/" + topic + "/records", null);
  }

  /** Waits for the first record that matches the "key", "value" or "json" entry of `filter`, and returns it. */
  static JsonNode waitFor(String topic, Map<String, ?> filter) {
    return call("POST", "/topics/" + topic + "/wait", filter).get(0);
  }

  static void waitForNoLag(String group) {
    call("POST", "/groups/" + group + "/wait", Map.of("timeoutMs", 20_000));
  }

  static void fail(Map<String, ?> rule) {
    call("POST", "/faults", rule);
  }

  static List<JsonNode> requests(String api) {
    return call("GET", "/requests?api=" + api, null);
  }

  private static List<JsonNode> call(String method, String path, Object body) {
    try {
      var request = HttpRequest.newBuilder(URI.create(URL + path));
      if (body == null) request.method(method, HttpRequest.BodyPublishers.noBody());
      else {
        request.header("Content-Type", "application/json");
        request.method(method, HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body)));
      }
      var response = HTTP.send(request.build(), BodyHandlers.ofString());
      List<JsonNode> lines = JSON.readerFor(JsonNode.class).<JsonNode>readValues(response.body()).readAll();
      if (response.statusCode() >= 400) throw new AssertionError(lines.get(0).get("error").asText());
      return lines;
    } catch (java.io.IOException | InterruptedException error) {
      throw new AssertionError(error);
    }
  }
}
