// A kafkajs client for the scripts of this project.
import net from 'node:net'
import tls from 'node:tls'
import kafkajs from 'kafkajs'

export function createClient(settings) {
  return new kafkajs.Kafka({
    ...settings,
    logLevel: kafkajs.logLevel.ERROR,
    connectionTimeout: 30_000,
    // The default factory enables TCP keep-alive before it connects, which fails under Wine.
    socketFactory: ({ host, port, ssl, onConnect }) =>
      ssl ? tls.connect({ host, port, ...ssl }, onConnect) : net.connect({ host, port }, onConnect),
  })
}
