// The names of the key hashes. The console's pages use them too, so this file imports nothing.
export const PARTITIONERS = ['murmur2', 'crc32', 'fnv1a'] as const

/**
 * The hash that maps a key to a partition.
 * - `'murmur2'`: the default of the Java client, kafkajs, franz-go, kafka-python and aiokafka.
 * - `'crc32'`: the default of librdkafka, and so of confluent-kafka and kcat.
 * - `'fnv1a'`: the default of Sarama.
 */
export type Partitioner = (typeof PARTITIONERS)[number]
