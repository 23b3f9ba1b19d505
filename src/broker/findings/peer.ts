// The information that the detectors have about the client on one connection. A client uses several
// connections, and only its client ID links them. Unrelated clients often share an ID, such as
// `rdkafka`.
import type { Exchange } from '../handlers/observer.ts'

export type Library =
  | 'java'
  | 'librdkafka'
  | 'kafkajs'
  | 'franz-go'
  | 'sarama'
  | 'kafka-python'
  | 'aiokafka'
  | 'samsa'
  | 'unknown'

/** Patterns for the software name from ApiVersions, or else for the library's default client ID. */
const LIBRARIES: readonly (readonly [Library, RegExp])[] = [
  ['java', /^apache-kafka-java$/],
  ['librdkafka', /rdkafka|^confluent-kafka-/],
  ['kafkajs', /^kafkajs$/],
  ['franz-go', /^kgo$/],
  ['sarama', /^sarama$/],
  ['kafka-python', /^kafka-python(-|$)/],
  ['aiokafka', /^aiokafka-/],
  ['samsa', /^samsa$/],
]

/**
 * Matches the client IDs of Samsa's tools. The software name is not enough, because Samsa's streams
 * library reports the same one.
 */
const TOOLS = /^samsa(-|$)/
/** The default client IDs of the commands with which users look at a topic. */
const VIEWERS = /^(samsa-cli|console-consumer|perf-consumer-client)$/
const BYSTANDERS = /^samsa-(console|mirror|seed)$/

/** Longer client IDs, group IDs and topic names are not tracked. */
export const MAX_NAME_LENGTH = 255

/** A Peer does not refer to its connection, so that it keeps no buffers alive. */
export class Peer {
  readonly clientId: string
  readonly nodeId: number
  library: Library
  /** Whether this is one of Samsa's own clients, such as the console or the test fixture. */
  readonly isTool: boolean
  /**
   * Whether this is Samsa's console, mirror or seeding client, whose reads and writes do not count
   * as the activity of an application.
   */
  readonly isBystander: boolean
  /** Whether this is a bystander or one of Samsa's commands, whose reads change no finding. */
  readonly isViewer: boolean
  /** The monotonic time at which the connection closed. */
  closedAt = Infinity
  hasReceivedRecords = false

  constructor({ clientId, connection, node }: Exchange) {
    const { softwareName } = connection
    this.clientId = clientId ?? ''
    this.nodeId = node.id
    const name = softwareName === 'unknown' ? this.clientId : softwareName
    this.library = LIBRARIES.find(([, pattern]) => pattern.test(name))?.[0] ?? 'unknown'
    this.isTool =
      this.library === 'samsa' && (TOOLS.test(this.clientId) || VIEWERS.test(this.clientId))
    this.isBystander = this.isTool && BYSTANDERS.test(this.clientId)
    this.isViewer = this.isBystander || (this.isTool && VIEWERS.test(this.clientId))
  }

  get isOpen(): boolean {
    return this.closedAt === Infinity
  }

  /** The client's name in a message. */
  get name(): string {
    return this.clientId === '' ? '(no client ID)' : this.clientId
  }
}
