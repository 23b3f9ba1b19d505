// Recognizes client libraries by what they send.

/** Matches the software name of librdkafka and its bindings. */
export const LIBRDKAFKA = /rdkafka|^confluent-kafka-/

/** kafka-go sends no software name, so it is recognized only by its default client ID. */
export function isKafkaGo(clientId: string): boolean {
  return clientId.includes('github.com/segmentio/kafka-go')
}
