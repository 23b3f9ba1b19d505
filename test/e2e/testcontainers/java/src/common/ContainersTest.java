package common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Test;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.KafkaContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.images.PullPolicy;
import org.testcontainers.utility.DockerImageName;

@SuppressWarnings("deprecation")
class ContainersTest {
  private static final DockerImageName CONFLUENT = DockerImageName.parse("confluentinc/cp-kafka:7.6.1");

  @Test
  void servesTheOldClassWithZooKeeper() throws Exception {
    try (var kafka = new KafkaContainer(CONFLUENT.withTag("6.2.1"))) {
      kafka.start();
      Checks.useBroker(kafka, kafka.getBootstrapServers(), 9092);
    }
  }

  @Test
  void servesTheOldClassWithKraftAfterAPull() throws Exception {
    try (var kafka = new KafkaContainer(CONFLUENT).withKraft().withImagePullPolicy(PullPolicy.alwaysPull())) {
      kafka.start();
      Checks.useBroker(kafka, kafka.getBootstrapServers(), 9092);
    }
  }

  @Test
  void servesTheApacheClass() throws Exception {
    try (var kafka = new org.testcontainers.kafka.KafkaContainer("apache/kafka:3.9.1")) {
      kafka.start();
      Checks.useBroker(kafka, kafka.getBootstrapServers(), 9093);
    }
  }

  @Test
  void servesASchemaRegistryOnTheSameNetwork() throws Exception {
    try (var network = Network.newNetwork();
        var kafka = new KafkaContainer(CONFLUENT).withNetwork(network).withListener(() -> "kafka:19092");
        var registry = new GenericContainer<>("confluentinc/cp-schema-registry:7.6.1")) {
      registry
          .dependsOn(kafka)
          .withNetwork(network)
          .withExposedPorts(8085)
          .withEnv("SCHEMA_REGISTRY_HOST_NAME", "registry")
          .withEnv("SCHEMA_REGISTRY_LISTENERS", "http://0.0.0.0:8085")
          .withEnv("SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS", "PLAINTEXT://kafka:19092")
          .waitingFor(Wait.forHttp("/subjects").forStatusCode(200))
          .start();
      String url = "http://" + registry.getHost() + ":" + registry.getMappedPort(8085);
      var request =
          HttpRequest.newBuilder(URI.create(url + "/subjects/orders-value/versions"))
              .header("Content-Type", "application/vnd.schemaregistry.v1+json")
              .POST(HttpRequest.BodyPublishers.ofString("{\"schema\":\"\\\"string\\\"\"}"));
      var response = HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
      assertEquals(200, response.statusCode(), response.body());
      assertEquals("{\"id\":1", response.body().substring(0, 7));
    }
  }

  @Test
  void waitsForListeningPorts() {
    try (var kafka = new KafkaContainer(CONFLUENT).waitingFor(Wait.forListeningPort());
        var registry = new GenericContainer<>("confluentinc/cp-schema-registry:7.6.1").withExposedPorts(8081)) {
      kafka.start();
      registry.start();
      var docker = kafka.getDockerClient();
      var error = assertThrows(RuntimeException.class, () -> docker.restartContainerCmd(kafka.getContainerId()).exec());
      Checks.assertCause("Samsa cannot restart a container", error);
    }
  }

  @Test
  void reportsAnInvalidVariable() {
    try (var kafka = new KafkaContainer(CONFLUENT).withEnv("KAFKA_NUM_PARTITIONS", "many")) {
      Checks.assertCause("Invalid value 'many' for num.partitions", assertThrows(RuntimeException.class, kafka::start));
    }
  }

  @Test
  void rejectsAnotherImage() {
    var postgres = new GenericContainer<>("postgres:16");
    Checks.assertCause("Samsa cannot run the image postgres:16", assertThrows(RuntimeException.class, postgres::start));
  }
}
