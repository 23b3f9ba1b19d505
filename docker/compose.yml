# Runs one broker that both Compose services and applications on the host can use.
#   docker compose -f docker/compose.yml up
# Other containers connect to samsa:9092. Applications on the host connect to localhost:9092.
# The console is at http://localhost:8092, and the broker prints its password.
services:
  samsa:
    build:
      context: ..
      dockerfile: docker/Dockerfile
    ports:
      - "127.0.0.1:9092:9092"
      - "127.0.0.1:8092:8092"
    volumes:
      - data:/data

volumes:
  data:
