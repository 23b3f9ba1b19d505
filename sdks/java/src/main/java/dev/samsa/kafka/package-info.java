/**
 * An in-memory Kafka broker for tests. Put {@link dev.samsa.kafka.SamsaKafka} on a JUnit or Spring
 * Boot test class, or start a broker with {@link dev.samsa.kafka.TestKafka#builder()}.
 */
package dev.samsa.kafka;
