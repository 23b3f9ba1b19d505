# Two Redpanda nodes and an rpk job. The user's own override publishes the second node.
services:
  first:
    image: redpandadata/redpanda:v24.2.1
    command:
      - redpanda start
      - --kafka-addr inner://0.0.0.0:9092,outer://0.0.0.0:19092
      - --advertise-kafka-addr inner://first:9092,outer://localhost:19092
      - --schema-registry-addr inner://0.0.0.0:8081,outer://0.0.0.0:18081
      - --pandaproxy-addr inner://0.0.0.0:8082,outer://0.0.0.0:18082
    ports: ['19092:19092', '18081:18081', '18082:18082']
    healthcheck:
      test: rpk cluster health
      interval: 2s
      retries: 60
  second:
    image: redpandadata/redpanda:v24.2.1
    entrypoint: rpk redpanda start
    command: >-
      --seeds first:33145
      --kafka-addr=outer://0.0.0.0:29092,inner://0.0.0.0:9092
      --advertise-kafka-addr=outer://localhost:29092,inner://second:9092
  setup:
    image: redpandadata/redpanda:v24.2.1
    profiles: [setup]
    command: cluster config set auto_create_topics_enabled true
