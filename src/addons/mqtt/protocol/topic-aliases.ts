// The topic aliases of one MQTT 5 connection, in both directions. An alias is a number that
// replaces a topic name. Outgoing aliases are assigned to the first topics sent, up to the peer's
// limit, and are never reassigned.
import { MAX_TOPIC_ALIASES } from '../limits.ts'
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

  /**
   * Registers or resolves the alias of an incoming packet, and sets the packet's topic. Throws
   * MalformedPacket.
   */
  resolve(packet: Publish, alias: number): void {
    if (alias === 0 || alias > MAX_TOPIC_ALIASES) {
      const why = `invalid topic alias ${alias}: expected a value from 1 to ${MAX_TOPIC_ALIASES}`
      throw new MalformedPacket(why, REASONS.TOPIC_ALIAS_INVALID)
    }
    const topic = packet.topic || this.#received.get(alias)
    if (topic === undefined) {
      throw new MalformedPacket(`the topic alias ${alias} is not known`, REASONS.PROTOCOL_ERROR)
    }
    this.#received.set(alias, topic)
    packet.topic = topic
  }

  /**
   * Returns the packet with a topic alias, if its topic has one or one is free. A new alias takes
   * effect only after `sent` is called.
   */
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
