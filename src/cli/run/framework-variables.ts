// The environment variables through which Spring Boot and Quarkus applications find the broker of
// `samsa run` without any change to their configuration.

/** Spring Boot passes `spring.kafka.properties.*` to all Kafka clients and serializers. */
const SPRING_PROPERTIES = 'SPRING_KAFKA_PROPERTIES_'
/**
 * Quarkus passes `mp.messaging.connector.smallrye-kafka.*` to all channels. It also reads KAFKA_*,
 * but names such as KAFKA_SSL_TRUSTSTORE_TYPE would configure a broker that the command starts.
 */
const QUARKUS_PROPERTIES = 'MP_MESSAGING_CONNECTOR_SMALLRYE_KAFKA_'

/** `java` has the properties for Java clients, including `bootstrap.servers`. */
export function frameworkVariables(
  java: Readonly<Record<string, string>>,
  registry: { readonly url: string; readonly userInfo: string | undefined } | undefined,
): Record<string, string> {
  const { 'bootstrap.servers': servers = '', ...security } = java
  const properties = {
    ...security,
    ...(registry !== undefined && { 'schema.registry.url': registry.url }),
    ...(registry?.userInfo !== undefined && {
      'basic.auth.credentials.source': 'USER_INFO',
      'basic.auth.user.info': registry.userInfo,
    }),
  }
  // Quarkus reads KAFKA_BOOTSTRAP_SERVERS, which `samsa run` sets for every command.
  const variables: Record<string, string> = { SPRING_KAFKA_BOOTSTRAP_SERVERS: servers }
  for (const [property, value] of Object.entries(properties)) {
    const name = property.toUpperCase().replaceAll('.', '_')
    variables[SPRING_PROPERTIES + name] = value
    variables[QUARKUS_PROPERTIES + name] = value
  }
  return variables
}
