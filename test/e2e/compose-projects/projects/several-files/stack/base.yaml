# A broker in a profile, with its own build. The scenario writes the .env file.
name: several-files
services:
  kafka:
    build: { context: ., target: broker }
    profiles: [events]
    volumes: ['.:/data:ro']
    environment:
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092,HOST://localhost:${PORT:?}
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
