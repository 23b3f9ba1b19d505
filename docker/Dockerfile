# The Samsa container image. It can also replace apache/kafka, confluentinc/cp-kafka and bitnami/kafka.
#   docker build -f docker/Dockerfile -t samsa .
#   docker run --rm -p 9092:9092 samsa
# Configure it with the environment variables of those images: KAFKA_NUM_PARTITIONS=3 sets num.partitions=3.
# With the variables of confluentinc/cp-schema-registry, it runs a schema registry (docs/add-ons/schema-registry.md).
# With the variables of confluentinc/cp-kafka-rest, it runs a REST proxy (docs/add-ons/rest-proxy.md).
ARG NODE_IMAGE=node:22-bookworm-slim
FROM ${NODE_IMAGE} AS build
# The compiler is for the native module.
RUN apt-get update && apt-get install --yes --no-install-recommends gcc libc6-dev tini
WORKDIR /build
COPY . .
RUN npm ci && npm pack --pack-destination /tmp

FROM ${NODE_IMAGE}
COPY --from=build /tmp/samsa-*.tgz /tmp/
COPY --from=build /usr/bin/tini /usr/bin/
COPY --from=build /usr/share/doc/tini/copyright /usr/share/doc/tini/
COPY docker/bin/ /usr/local/bin/
RUN npm install --global --omit=dev /tmp/samsa-*.tgz \
  && rm -rf /tmp/samsa-*.tgz /root/.npm \
  && prepare-image
USER node
WORKDIR /home/node
VOLUME /data
EXPOSE 9092
ENV SAMSA_CONTAINER=true
HEALTHCHECK --interval=5s --timeout=5s --start-period=5s CMD samsa-health
# PID 1 ignores SIGTERM until it has a handler, so without tini a stop during startup would end in SIGKILL.
ENTRYPOINT ["tini", "-s", "--", "samsa-entrypoint"]
CMD ["/etc/confluent/docker/run"]
