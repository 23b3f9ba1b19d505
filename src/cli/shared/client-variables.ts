// The environment variables through which applications find the broker of `samsa run` or `samsa
// env`. Spring Boot and Quarkus read theirs without any change to an application's configuration.

/** Spring Boot passes `spring.kafka.properties.*` to all Kafka clients and serializers. */
const SPRING_PROPERTIES = 'SPRING_KAFKA_PROPERTIES_'
/**
 * Quarkus passes `mp.messaging.connector.smallrye-kafka.*` to all channels. It also reads KAFKA_*,
 * but names such as KAFKA_SSL_TRUSTSTORE_TYPE would configure a broker that the command starts.
 */
const QUARKUS_PROPERTIES = 'MP_MESSAGING_CONNECTOR_SMALLRYE_KAFKA_'

export interface ClientTargets {
  /** The properties for Java clients, including `bootstrap.servers`. */
  readonly java: Readonly<Record<string, string>>
  readonly registry: { readonly url: string; readonly userInfo?: string | undefined } | undefined
  readonly mqttUrl: string | undefined
  readonly restProxyUrl: string | undefined
}

export function clientVariables({
  java,
  registry,
  mqttUrl,
  restProxyUrl,
}: ClientTargets): Record<string, string> {
  const servers = java['bootstrap.servers']!
  return {
    KAFKA_BOOTSTRAP_SERVERS: servers,
    BOOTSTRAP_SERVERS: servers,
    KAFKA_BROKERS: servers,
    ...(registry !== undefined && { SCHEMA_REGISTRY_URL: registry.url }),
    ...(registry?.userInfo !== undefined && {
      SCHEMA_REGISTRY_BASIC_AUTH_USER_INFO: registry.userInfo,
    }),
    ...(mqttUrl !== undefined && { MQTT_URL: mqttUrl }),
    ...(restProxyUrl !== undefined && { REST_PROXY_URL: restProxyUrl }),
    ...frameworkVariables(java, registry),
  }
}

function frameworkVariables(
  java: ClientTargets['java'],
  registry: ClientTargets['registry'],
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
  // Quarkus reads KAFKA_BOOTSTRAP_SERVERS.
  const variables: Record<string, string> = { SPRING_KAFKA_BOOTSTRAP_SERVERS: servers }
  for (const [property, value] of Object.entries(properties)) {
    const name = property.toUpperCase().replaceAll('.', '_')
    variables[SPRING_PROPERTIES + name] = value
    variables[QUARKUS_PROPERTIES + name] = value
  }
  return variables
}
