services:
  broker:
    image: apache/kafka:3.9.1
    hostname: broker
    ports:
      - "9093:9093"
    volumes:
      - ./secrets:/etc/kafka/secrets
      - ../../../security/stores/broker.jks:/etc/kafka/secrets/kafka01.keystore.jks
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: SSL-INTERNAL://:19093,CONTROLLER://:29093,SSL://:9093
      KAFKA_ADVERTISED_LISTENERS: SSL-INTERNAL://broker:19093,SSL://localhost:9093
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,SSL:SSL,SSL-INTERNAL:SSL
      KAFKA_INTER_BROKER_LISTENER_NAME: SSL-INTERNAL
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@broker:29093
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      CLUSTER_ID: 4L6g3nShT-eMCtK--X86sw
      KAFKA_SSL_KEYSTORE_FILENAME: kafka01.keystore.jks
      KAFKA_SSL_KEYSTORE_CREDENTIALS: store_creds
      KAFKA_SSL_KEY_CREDENTIALS: key_creds
