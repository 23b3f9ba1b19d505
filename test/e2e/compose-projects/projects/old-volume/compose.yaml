# A broker whose command also writes to the data volume.
services:
  kafka:
    image: bitnami/kafka:3.7
    command: sh -c 'date >>/bitnami/kafka/starts && exec /opt/bitnami/scripts/kafka/run.sh'
    ports: ['9094:9094']
    volumes: ['kafka:/bitnami/kafka']
    environment:
      KAFKA_CFG_LOG_DIRS: /bitnami/kafka/data
      KAFKA_CFG_LISTENERS: PLAINTEXT://:9092,HOST://:9094
      KAFKA_CFG_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092,HOST://localhost:9094
      KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
    healthcheck:
      test: kafka-topics.sh --bootstrap-server localhost:9092 --list
      interval: 1s
      retries: 120

volumes:
  kafka:
