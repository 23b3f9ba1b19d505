package dev.samsa.kafka;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives a JUnit test class an in-memory Kafka broker, and resets it before each test. Parameters
 * and fields of type {@link TestKafka} receive the fixture.
 *
 * <pre>
 * &#64;SamsaKafka(topics = "orders:3")
 * class OrdersTest {
 *   &#64;Test
 *   void publishesAnOrder(TestKafka kafka) { ... }
 * }
 * </pre>
 *
 * <p>In a Spring test, the broker belongs to the application context. The annotation sets
 * spring.kafka.bootstrap-servers and the other connection properties, registers the fixture as a
 * bean, and is part of the key under which Spring caches the context. Its attributes may contain
 * placeholders such as ${app.topic}.
 *
 * <p>Subclasses and nested classes inherit the annotation, and it works as a meta-annotation.
 *
 * <p>A nested class shares the broker of its enclosing class, unless it has its own annotation.
 * Closing a Spring context frees its broker, and only the broker of `samsa run` is then reused.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(SamsaExtension.class)
public @interface SamsaKafka {
  /**
   * The topics, each as NAME or NAME:PARTITIONS. A name alone has the project's layout, or else one
   * partition. A reset empties them and keeps them.
   */
  String[] topics() default {};

  /** Configuration for the topics, each as TOPIC:KEY=VALUE: "prices:cleanup.policy=compact". */
  String[] topicConfig() default {};

  /** Whether the broker has the settings, topics and schemas of the nearest samsa.yaml. */
  boolean project() default true;

  /** The folder of another samsa.yaml, relative to the working directory. */
  String projectFolder() default "";

  /** The number of brokers, from 1 to 7. */
  int brokers() default 1;

  /** The first broker's port on localhost. Other brokers take the next ports. 0 is a free port. */
  int port() default 0;

  /** Broker configuration, each as KEY=VALUE: "auto.create.topics.enable=false". */
  String[] config() default {};

  /** The SASL users, each as NAME:PASSWORD. If there are any, clients must authenticate. */
  String[] users() default {};

  /** Whether clients must connect over TLS. */
  boolean tls() default false;

  /** Whether to start a schema registry. The project's or a seed's schemas also start one. */
  boolean schemaRegistry() default false;

  /** Starts no schema registry, and leaves out the project's schemas. */
  boolean noSchemaRegistry() default false;

  /** Starts a schema registry on this port of localhost, unless it is 0. */
  int schemaRegistryPort() default 0;

  /** Whether to open an MQTT port. In a Spring test, its URL is the property samsa.mqtt.url. */
  boolean mqtt() default false;

  /** Opens an MQTT port with these routes, such as {@code "meters/+ => readings key={1}"}. */
  String[] mqttRoutes() default {};

  /** Accepts MQTT clients on this port of localhost, unless it is 0. */
  int mqttPort() default 0;

  /** The path of a seed folder, relative to the working directory. Each reset restores it. */
  String seed() default "";

  /**
   * A folder, relative to the working directory, in which each failed test gets an HTML timeline.
   * It includes the keys and values of records. By default, nothing is traced.
   */
  String trace() default "";

  /** Whether to reset the broker before each test. */
  boolean reset() default true;

  /**
   * Whether a test that passes leaves the application without work, so that the next reset does not
   * wait for it. Each test must then wait for its last output.
   */
  boolean assumeFinished() default false;

  /**
   * Whether the listeners receive the records of the startup and of {@code @BeforeAll} again after
   * each reset. By default, each test finds those records, but a listener handles them once.
   */
  boolean keepStartupRecords() default false;
}
