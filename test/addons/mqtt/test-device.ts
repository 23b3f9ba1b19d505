// An MQTT client for tests, which sends packets and records the packets that it receives.
import { generate, type ISubscription, parser } from 'mqtt-packet'
import { PacketLink } from '../../../src/addons/mqtt/protocol/packet-link.ts'
import type { IConnectPacket, Packet } from '../../../src/addons/mqtt/protocol/packets.ts'
import type { BrokerHarness } from '../../support/broker-harness.ts'
import { until } from '../../support/broker-client.ts'

/** Uses only mqtt-packet, because Samsa's own packet encoding and decoding are under test. */
export const format = {
  generate: (packet, protocolVersion = 4) => generate(packet, { protocolVersion }),
  parse(bytes, protocolVersion = 4) {
    let found
    parser({ protocolVersion })
      .on('packet', (packet) => (found = packet))
      .parse(Buffer.from(bytes))
    return Object.defineProperty(found, 'ofFive', { value: {} })
  },
}

export class TestDevice {
  readonly received: Packet[] = []
  /** The received messages as `topic payload`, in order. */
  readonly messages: string[] = []
  /** The bytes of each received packet. */
  readonly frames: Buffer[] = []
  /** Responds to PUBLISH with PUBACK or PUBREC. */
  acknowledges = true
  /** Responds to PUBREL with PUBCOMP. */
  completes = true
  isClosed = false
  readonly link: PacketLink
  readonly #bench: BrokerHarness
  #nextId = 1

  constructor(bench: BrokerHarness, port: number) {
    this.#bench = bench
    this.link = new PacketLink({
      clock: bench.clock,
      format,
      maxPacketBytes: 1e7,
      received: (packet, bytes) => {
        this.frames.push(Buffer.from(bytes))
        this.#receive(packet)
      },
      closed: () => {
        this.isClosed = true
      },
    })
    bench.network.connect({ host: 'localhost', port }, this.link, (result) => {
      if (result instanceof Error) this.link.closed(result)
      else this.link.attach(result)
    })
  }

  /** Sends CONNECT and waits for the CONNACK. */
  async connect(clientId: string, more: Partial<IConnectPacket> = {}): Promise<this> {
    if (more.protocolVersion === 5) this.link.useMqtt5()
    this.link.send({ cmd: 'connect', clientId, clean: true, keepalive: 0, ...more })
    await this.packet('connack')
    return this
  }

  /** Like `connect`, but with MQTT 5. */
  connectFive(clientId: string, properties = {}, more = {}): Promise<this> {
    return this.connect(clientId, { protocolVersion: 5, properties, ...more })
  }

  /** Returns the received PUBLISH packets. */
  published() {
    return this.received.filter((packet) => packet.cmd === 'publish')
  }

  /** Subscribes and returns the SUBACK's codes. A filter that is a plain string uses QoS 1. */
  async subscribe(...filters: (string | ISubscription)[]): Promise<unknown> {
    const subscriptions = filters.map((filter) =>
      typeof filter === 'string' ? { topic: filter, qos: 1 as const } : filter,
    )
    this.link.send({ cmd: 'subscribe', messageId: this.#nextId++, subscriptions })
    const suback = await this.packet('suback')
    this.received.splice(this.received.indexOf(suback), 1)
    return (suback as { granted?: unknown }).granted
  }

  publish(
    topic: string,
    payload: string,
    qos: 0 | 1 | 2 = 1,
    retain = false,
    properties = {},
  ): number {
    const messageId = this.#nextId++
    const content = { cmd: 'publish' as const, topic, payload, retain, dup: false, qos, properties }
    this.link.send(qos === 0 ? content : { ...content, messageId })
    return messageId
  }

  /** Acknowledges all received messages, and turns on acknowledgements for later ones. */
  acknowledgeAll(): void {
    this.acknowledges = true
    for (const packet of this.received) {
      if (packet.cmd === 'publish' && packet.qos !== 0) {
        this.link.acknowledge(packet.messageId!, packet.qos)
      }
    }
  }

  acknowledged(): number[] {
    return this.received.flatMap(({ cmd, messageId }) =>
      cmd === 'puback' || cmd === 'pubrec' ? [messageId!] : [],
    )
  }

  /** Returns the first received packet of this type, and waits for it if necessary. */
  async packet(cmd: Packet['cmd']): Promise<Packet> {
    const find = () => this.received.find((packet) => packet.cmd === cmd)
    await until(this.#bench, () => find() !== undefined || this.isClosed)
    const found = find()
    if (found === undefined) throw new Error(`the connection was closed before ${cmd}`)
    return found
  }

  #receive(packet: Packet): void {
    this.received.push(packet)
    if (packet.cmd === 'pubrel' && this.completes) {
      this.link.send({ cmd: 'pubcomp', messageId: packet.messageId!, reasonCode: 0 })
    }
    if (packet.cmd !== 'publish') return
    packet.payload = String(packet.payload)
    this.messages.push(`${packet.topic} ${packet.payload}`)
    if (packet.qos !== 0 && this.acknowledges) this.link.acknowledge(packet.messageId!, packet.qos)
  }
}
