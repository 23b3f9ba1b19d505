package v1;

import static org.junit.jupiter.api.Assertions.assertEquals;

import common.Checks;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.kafka.core.KafkaTemplate;
import org.testcontainers.containers.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

@SpringBootTest
class ServiceConnectionTest {
  @SpringBootConfiguration
  @EnableAutoConfiguration
  static class Application {}

  @ServiceConnection
  static KafkaContainer kafka = new KafkaContainer(DockerImageName.parse("confluentinc/cp-kafka:7.6.1"));

  // This version of Spring Boot does not start a container in a field.
  static {
    kafka.start();
  }

  @Autowired KafkaTemplate<String, String> template;

  @Test
  void connectsTheApplicationToTheContainer() throws Exception {
    template.send("greetings", "hello").get();
    assertEquals("hello", Checks.firstValue(kafka.getBootstrapServers(), "greetings"));
  }
}
