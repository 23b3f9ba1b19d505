# Three brokers that share a ZooKeeper. The last one has no ID, and waits for the first.
x-settings: &settings
  KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3

services:
  zookeeper:
    image: kcat:1
    entrypoint: sleep infinity
    stop_signal: SIGKILL
  kafka_a:
    image: confluentinc/cp-kafka:7.6.1
    platform: linux/s390x
    depends_on: [zookeeper]
    ports: ['19091:19091']
    environment:
      <<: *settings
      KAFKA_BROKER_ID: 1
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka_a:9092,HOST://localhost:19091
    healthcheck:
      test: netstat -ltn | grep 9092
      interval: 2s
      retries: 60
  kafka_b:
    image: confluentinc/cp-kafka:7.6.1
    user: appuser
    ports: ['19092:19092']
    environment:
      <<: *settings
      KAFKA_BROKER_ID: 2
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka_b:9092,HOST://localhost:19092
  kafka_c:
    image: confluentinc/cp-kafka:7.6.1
    user: '1234:1234'
    depends_on:
      kafka_a: { condition: service_healthy }
    ports: ['19093:19093']
    environment:
      <<: *settings
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka_c:9092,HOST://localhost:19093
  registry:
    image: confluentinc/cp-schema-registry:7.6.1
    ports: ['8081:8081']
    environment:
      SCHEMA_REGISTRY_HOST_NAME: registry
      SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: kafka_a:9092
  proxy:
    image: confluentinc/cp-kafka-rest:7.6.1
    ports: ['8082:8082']
    environment:
      KAFKA_REST_BOOTSTRAP_SERVERS: kafka_a:9092
