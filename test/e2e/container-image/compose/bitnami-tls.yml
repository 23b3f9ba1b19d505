services:
  broker:
    image: bitnami/kafka:3.5
    ports:
      - "9094:9094"
    volumes:
      - ../../../security/stores/ec.p12:/opt/bitnami/kafka/config/certs/kafka.keystore.jks:ro
      - ../../../security/stores/trust.JKS:/opt/bitnami/kafka/config/certs/kafka.truststore.jks:ro
    environment:
      KAFKA_CFG_NODE_ID: 0
      KAFKA_CFG_PROCESS_ROLES: controller,broker
      KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: 0@broker:9093
      KAFKA_CFG_LISTENERS: INTERNAL://:9092,CONTROLLER://:9093,EXTERNAL://:9094
      KAFKA_CFG_ADVERTISED_LISTENERS: INTERNAL://broker:9092,EXTERNAL://localhost:9094
      KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,INTERNAL:SASL_SSL,EXTERNAL:SASL_SSL
      KAFKA_CFG_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CFG_INTER_BROKER_LISTENER_NAME: INTERNAL
      KAFKA_CFG_SASL_ENABLED_MECHANISMS: SCRAM-SHA-512
      KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL: SCRAM-SHA-512
      KAFKA_CLIENT_USERS: client
      KAFKA_CLIENT_PASSWORDS: client-secret
      KAFKA_CERTIFICATE_PASSWORD: changeit
      KAFKA_TLS_TYPE: JKS
      KAFKA_TLS_CLIENT_AUTH: none
