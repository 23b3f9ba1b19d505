// Creates a kafkajs client for a broker on this machine.
import { connect } from 'node:net'
import { Kafka, type KafkaConfig, logLevel } from 'kafkajs'

export function createClient(bootstrapServers: string, config: Partial<KafkaConfig>): Kafka {
  return new Kafka({
    brokers: bootstrapServers.split(','),
    connectionTimeout: 10_000,
    // kafkajs logs even the errors that it retries. Those that it gives up on reach the caller.
    logLevel: logLevel.NOTHING,
    // The default socket enables TCP keep-alive before it connects, which fails under Wine.
    ...(!config.ssl && {
      socketFactory: ({ host, port, onConnect }) => connect({ host, port }, onConnect),
    }),
    ...config,
  })
}
