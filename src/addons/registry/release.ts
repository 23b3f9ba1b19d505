// Selects the release of Confluent Schema Registry whose behavior the registry follows.

/**
 * Whether a value of samsa.like stands for Confluent Platform 7.x, which contains Apache Kafka 3.x.
 * That registry validates Avro defaults only when it normalizes a schema, and responds to most
 * registrations with only the ID.
 */
export function isLikeVersion7(like: string | null | undefined): boolean {
  return like?.trim().startsWith('3.') === true
}
