package common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.kafka.KafkaContainer;

/** Uses Testcontainers for Java with Kafka and other containers in one network. */
class OtherContainersTest {
  @Test
  void runsKafkaBesideRedis() throws Exception {
    try (var network = Network.newNetwork();
        var kafka = new KafkaContainer("apache/kafka:3.9.1").withNetwork(network).withListener("kafka:19092");
        var redis = new GenericContainer<>("redis:7").withExposedPorts(6379);
        var kcat = new GenericContainer<>("edenhill/kcat:1.7.1")) {
      kafka.start();
      redis.start();
      kcat.withCreateContainerCmdModifier(command -> command.withEntrypoint("sleep", "900"));
      kcat.withNetwork(network).start();
      var text = new StringSerializer();
      try (var producer = new KafkaProducer<>(Map.of("bootstrap.servers", kafka.getBootstrapServers()), text, text)) {
        producer.send(new ProducerRecord<>("orders", "first")).get();
        kafka.getDockerClient().pauseContainerCmd(kafka.getContainerId()).exec();
        var sent = producer.send(new ProducerRecord<>("orders", "second"));
        assertThrows(TimeoutException.class, () -> sent.get(1, TimeUnit.SECONDS));
        kafka.getDockerClient().unpauseContainerCmd(kafka.getContainerId()).exec();
        sent.get();
      }
      var read = kcat.execInContainer("kcat -b kafka:19092 -t orders -m 60 -C -e -q".split(" "));
      assertEquals("first\nsecond\n", read.getStdout(), read.getStderr());
      assertEquals("PONG\n", redis.execInContainer("redis-cli", "ping").getStdout());
    }
  }
}
