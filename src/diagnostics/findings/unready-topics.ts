// Recognizes the clients that fail on Apache Kafka if their own Metadata request creates a topic.
// Apache Kafka responds with UNKNOWN_TOPIC_OR_PARTITION, and these clients do not ask again. None
// of them sends a software name.
//
// kafkajs is recognized by its default assigner, and kafka-go by its default client ID. A cluster
// can miss them, because each broker sees only some of the requests.
import { subscribedTopics } from '../../../protocol/state/subscription.ts'
import type { Connection } from '../../net/connection.ts'
import { isKafkaGo } from '../../net/client-software.ts'
import type { Exchange, JoinFields } from '../../broker/handlers/dispatch/observer.ts'

const MAX_TOPICS = 100
const KAFKAJS_ASSIGNORS = ['RoundRobinAssigner', 'NestReplyPartitionAssigner']
const KAFKAJS_METADATA_VERSION = 6
const KAFKA_GO_WRITER_METADATA_VERSION = 8

interface Creation {
  readonly connectionId: number
  readonly clientId: string | null
  readonly version: number
  isWritten: boolean
}

export class UnreadyTopics {
  readonly #creations = new Map<string, Creation>()
  readonly #members = new WeakSet<Connection>()
  readonly #report: (exchange: Exchange, topic: string, consequence: string) => void

  constructor(report: (exchange: Exchange, topic: string, consequence: string) => void) {
    this.#report = report
  }

  created(exchange: Exchange, topic: string, version: number): void {
    const { clientId, connection } = exchange
    if (this.#members.has(connection) && isKafkaGo(clientId ?? ''))
      this.#report(exchange, topic, 'this kafka-go reader would get no partitions')
    this.#creations.delete(topic)
    if (connection.softwareName !== 'unknown') return
    this.#creations.set(topic, { connectionId: connection.id, clientId, version, isWritten: false })
    if (this.#creations.size > MAX_TOPICS)
      this.#creations.delete(this.#creations.keys().next().value!)
  }

  joins(exchange: Exchange, { protocols }: JoinFields): void {
    this.#members.add(exchange.connection)
    const protocol = protocols.find(({ name }) => KAFKAJS_ASSIGNORS.includes(name))
    for (const topic of protocol === undefined ? [] : subscribedTopics(protocol.metadata)) {
      const creation = this.#creations.get(topic)
      if (creation?.version !== KAFKAJS_METADATA_VERSION) continue
      // A producer with the same client ID would have retried, and has then written to the topic.
      const isByConsumer =
        creation.connectionId === exchange.connection.id ||
        (creation.clientId === exchange.clientId && !creation.isWritten)
      if (isByConsumer) this.#report(exchange, topic, 'subscribe() of kafkajs would throw')
    }
  }

  appended(exchange: Exchange, topic: string): void {
    const creation = this.#creations.get(topic)
    if (creation === undefined || creation.isWritten) return
    creation.isWritten = true
    // The default transport of kafka-go's writers sends no client ID.
    const isAnonymous = !creation.clientId && !exchange.clientId
    if (isAnonymous && creation.version === KAFKA_GO_WRITER_METADATA_VERSION)
      this.#report(exchange, topic, 'the first WriteMessages() of kafka-go would fail')
  }
}
