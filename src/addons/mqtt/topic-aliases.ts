// The topic aliases of one connection of MQTT 5, in both directions: numbers that stand for topics.
// The first topics that are sent get those that the peer allows, and keep them.
import { MAX_TOPIC_ALIASES } from './limits.ts'
import type { Publish } from './publish.ts'
import { MalformedPacket, REASONS } from './reasons.ts'

type Content = Omit<Publish, 'cmd'>

export class TopicAliases {
  readonly #received = new Map<number, string>()
  readonly #sent = new Map<string, number>()
  readonly #allowed: number

  /** `allowed` is the Topic Alias Maximum of the peer. */
  constructor(allowed: number) {
    this.#allowed = Math.min(allowed, MAX_TOPIC_ALIASES)
  }

  /** Gives a packet the topic that its alias stands for. Throws MalformedPacket. */
  resolve(packet: Publish, alias: number): void {
    if (alias === 0 || alias > MAX_TOPIC_ALIASES) {
      const why = `a topic alias is from 1 to ${MAX_TOPIC_ALIASES}`
      throw new MalformedPacket(why, REASONS.TOPIC_ALIAS_INVALID)
    }
    const topic = packet.topic || this.#received.get(alias)
    if (topic === undefined) {
      throw new MalformedPacket(`the topic alias ${alias} is not known`, REASONS.PROTOCOL_ERROR)
    }
    this.#received.set(alias, topic)
    packet.topic = topic
  }

  /** The packet with its alias, where it has or can get one. `sent` makes a new one count. */
  shorten(packet: Content): Content {
    const known = this.#sent.get(packet.topic)
    const topicAlias = known ?? this.#sent.size + 1
    if (topicAlias > this.#allowed) return packet
    const topic = known === undefined ? packet.topic : ''
    return { ...packet, topic, ofFive: { ...packet.ofFive, topicAlias } }
  }

  sent({ topic, ofFive }: Content): void {
    if (topic !== '' && ofFive.topicAlias !== undefined) this.#sent.set(topic, ofFive.topicAlias)
  }
}
