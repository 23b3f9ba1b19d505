// A minimal MQTT broker for one client. It keeps unacknowledged messages and resends them when the
// client reconnects, as a real broker does for a persistent session.
import type { Clock } from '../../../base/clock.ts'
import { PacketLink } from '../../../src/addons/mqtt/protocol/packet-link.ts'
import type { Packet } from '../../../src/addons/mqtt/protocol/packets.ts'
import { matchTopic } from '../../../src/addons/mqtt/protocol/topic-filter.ts'
import type { Network } from '../../../src/net/network.ts'
import { format } from './test-device.ts'

export class FakeMqttBroker {
  readonly received: Packet[] = []
  /** The session's topic filters, which persist across connections. */
  readonly subscribed = new Set<string>()
  /** How the broker handles an MQTT 5 CONNECT. */
  five: 'refuses' | 'closes' | 'speaks' = 'refuses'
  /** The properties of the MQTT 5 CONNACK. */
  properties: Record<string, unknown> = {}
  /** Returns the reason code with which a message from the client is acknowledged. */
  reasonOf = (_payload: string): number => 0
  /** If this returns true for a message, the broker closes the connection without a response. */
  hangsUpAt = (_payload: string): boolean => false
  /** If this returns bytes for a packet, the broker sends them and closes the connection. */
  endsWith = (_packet: Packet): Buffer | undefined => undefined
  /** The number of further connections to close without a CONNACK. */
  silences = 0
  /** The protocol level of each CONNECT. */
  readonly levels: number[] = []
  /** Sends a message once for each matching filter, in alphabetical order. */
  sendsCopies = false
  /** The number of messages in flight. UNSUBSCRIBE discards the others, as MQTT allows. */
  window = Infinity
  /** The number of further messages that reach the socket. The others only count as sent. */
  socketRoom = Infinity
  /** The value of `socketRoom` for each new connection. */
  newSocketRoom = Infinity
  /** Ignores PUBACK, like a connection that is about to break. */
  missesAcknowledgements = false
  returnCode = 0
  granted = 1
  /** If this returns a reason code for SUBSCRIBE or UNSUBSCRIBE, the packet has no effect. */
  rejects = (_packet: Packet): number | undefined => undefined
  /** The accepted messages from the client, as `topic payload`. */
  readonly published: string[] = []
  /** The number of further messages from the client to acknowledge. */
  acknowledges = Infinity
  /** The messages for the client that it has not acknowledged, in order. */
  readonly waiting: {
    readonly messageId: number
    readonly topic: string
    payload: string
    properties: object
    retain: boolean
  }[] = []
  /** Ignores all packets, like a frozen process. */
  isFrozen = false
  /** Drops messages even if the session has no subscription at all. */
  needsSubscription = false
  /** Does not send the client's own messages back, except as retained messages. */
  isNoLocal = false
  readonly retained = new Map<string, { payload: string; properties?: object }>()
  readonly #ignored = new Set<PacketLink>()
  #link: PacketLink | null = null
  #nextId = 1
  readonly #ids = new Map<string, number>()
  #hasSession = false
  /** Whether the last SUBSCRIBE had a filter with the Retain As Published option. */
  #keepsRetainFlag = false

  static async start(clock: Clock, network: Network, port: number): Promise<FakeMqttBroker> {
    const broker = new FakeMqttBroker()
    await network.listen({ host: 'localhost', port }, (socket) => {
      const link = new PacketLink({
        clock,
        format,
        maxPacketBytes: 1e6,
        received: (packet) => broker.#receive(link, packet),
        closed: () => undefined,
      })
      link.attach(socket)
      return link
    })
    return broker
  }

  publish(topic: string, payload: string, properties = {}, isRetained = false): void {
    const levels = topic.split('/')
    const isWanted = (filter: string) =>
      matchTopic(filter.replace(/^\$share\/\w+\//, '').split('/'), levels) !== undefined
    if (isRetained) this.retained.set(topic, { payload })
    const isFiltered = this.needsSubscription || this.subscribed.size > 0
    if (isFiltered && ![...this.subscribed].some(isWanted)) return
    const retain = isRetained && this.#keepsRetainFlag
    const filters = this.sendsCopies ? [...this.subscribed].filter(isWanted) : ['']
    for (const filter of filters.toSorted()) this.#queue(filter, topic, payload, properties, retain)
  }

  #queue(filter, topic, payload, properties, retain): void {
    const id = this.#ids.get(filter)
    const own = { ...properties, ...(id && { subscriptionIdentifier: id }) }
    const message = { messageId: this.#nextId++, topic, payload, properties: own, retain }
    this.waiting.push(message)
    if (this.#link !== null && this.waiting.length <= this.window) this.#send(message, false)
  }

  #sendRetained(filter: string): void {
    for (const [topic, { payload, properties }] of this.retained) {
      if (matchTopic(filter.split('/'), topic.split('/')))
        this.#queue(filter, topic, payload, properties, true)
    }
  }

  /** Restarts without the subscriptions and queued messages, and by default without the session. */
  crash({ keepsSession = false } = {}): void {
    this.cut()
    this.subscribed.clear()
    this.waiting.length = 0
    this.#hasSession &&= keepsSession
  }

  /** Uses up a packet identifier, as a broker may [MQTT-2.2.1-4]. */
  skipId(): void {
    this.#nextId++
  }

  /** Widens the window, and sends the messages that now fit into it. */
  widen(window: number): void {
    for (const message of this.waiting.slice(this.window, window)) this.#send(message, false)
    this.window = window
  }

  /** Sends raw bytes, for packets that mqtt-packet cannot generate. */
  sendBytes(bytes: Buffer): void {
    this.#link!.sendBytes(bytes)
  }

  /** Ends a freeze, and closes the connections that have lost packets to it. */
  thaw(): void {
    this.isFrozen = false
    for (const link of this.#ignored) link.destroy(null)
    this.cut()
  }

  /** The bytes that the client has not read. */
  unsent(): number {
    return this.#link!.unsent()
  }

  /** Breaks the connection. */
  cut(): void {
    this.#link?.destroy(null)
    this.#link = null
  }

  subscriptions(): unknown[] {
    return this.received.flatMap((packet) =>
      packet.cmd === 'subscribe' ? packet.subscriptions.map(({ topic }) => topic) : [],
    )
  }

  #receive(link: PacketLink, packet: Packet): void {
    if (this.isFrozen) return void this.#ignored.add(link)
    if (packet.cmd === 'connect') {
      this.levels.push(packet.protocolVersion!)
      const isFive = packet.protocolVersion === 5
      if (this.silences-- > 0 || (isFive && this.five === 'closes')) return link.destroy(null)
      if (isFive && this.five === 'refuses') {
        link.send({ cmd: 'connack', returnCode: 1, sessionPresent: false })
        return link.end()
      }
      if (isFive) link.useMqtt5()
    }
    this.received.push(packet)
    const last = this.endsWith(packet)
    if (last !== undefined) {
      link.sendBytes(last)
      return link.end()
    }
    const code = packet.cmd.endsWith('subscribe') ? this.rejects(packet) : undefined
    if (code !== undefined) {
      const cmd = packet.cmd === 'subscribe' ? 'suback' : 'unsuback'
      link.send({ cmd, messageId: packet.messageId!, granted: [code] })
    } else if (packet.cmd === 'connect') {
      const { returnCode, properties } = this
      link.send({
        cmd: 'connack',
        returnCode,
        reasonCode: returnCode,
        properties,
        sessionPresent: this.#hasSession,
      })
      if (returnCode !== 0) return
      this.cut()
      this.#link = link
      this.socketRoom = this.newSocketRoom
      if (this.#hasSession)
        for (const message of this.waiting.slice(0, this.window)) this.#send(message, true)
      this.#hasSession = properties.sessionExpiryInterval !== 0
      if (!this.#hasSession) this.waiting.length = 0
    } else if (packet.cmd === 'publish') {
      const payload = (packet.payload = String(packet.payload))
      if (this.hangsUpAt(payload)) return this.cut()
      const reasonCode = this.reasonOf(payload)
      if (this.acknowledges-- > 0) link.acknowledge(packet.messageId!, 1, reasonCode)
      if (reasonCode >= 0x80) return
      this.published.push(`${packet.topic} ${payload}`)
      if (packet.retain) this.retained.set(packet.topic, { payload, properties: packet.properties })
      if (this.subscribed.size > 0 && !this.isNoLocal)
        this.publish(packet.topic, payload, packet.properties)
    } else if (packet.cmd === 'subscribe') {
      const { messageId } = packet
      const replayed = packet.subscriptions.filter(
        ({ topic, rh = 0 }) => rh === 0 || (rh === 1 && !this.subscribed.has(topic)),
      )
      for (const { topic } of packet.subscriptions) {
        this.subscribed.add(topic)
        this.#ids.set(topic, packet.properties?.subscriptionIdentifier)
      }
      this.#keepsRetainFlag = packet.subscriptions.some(({ rap }) => rap)
      const granted = packet.subscriptions.map(() => this.granted)
      link.send({ cmd: 'suback', messageId: messageId!, granted })
      for (const { topic } of replayed) this.#sendRetained(topic)
    } else if (packet.cmd === 'unsubscribe') {
      const granted = packet.unsubscriptions.map((filter) =>
        this.subscribed.delete(filter) ? 0 : 0x11,
      )
      if (granted.includes(0)) this.waiting.splice(this.window)
      link.send({ cmd: 'unsuback', messageId: packet.messageId!, granted })
    } else if (packet.cmd === 'pingreq') link.send({ cmd: 'pingresp' })
    else if (packet.cmd === 'disconnect') link.end()
    else if (packet.cmd === 'puback' && !this.missesAcknowledgements) {
      // The client must acknowledge messages in the order they were sent, or ordering is lost.
      if (this.waiting[0]?.messageId !== packet.messageId) throw new Error('out of order')
      this.waiting.shift()
      if (this.waiting.length >= this.window) this.#send(this.waiting[this.window - 1], false)
    }
  }

  #send(message: (typeof this.waiting)[number], dup: boolean): void {
    if (!this.isFrozen && this.socketRoom-- > 0)
      this.#link!.send({ cmd: 'publish', ...message, qos: 1, dup })
  }
}
