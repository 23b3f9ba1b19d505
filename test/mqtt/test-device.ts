// An MQTT client for tests: sends packets and keeps what comes.
import { PacketLink } from '../../src/mqtt/packet-link.ts'
import { type IConnectPacket, loadPacketFormat, type Packet } from '../../src/mqtt/packets.ts'
import type { BrokerBench } from '../support/broker-bench.ts'
import { until } from '../support/broker-client.ts'

const format = loadPacketFormat()

export class TestDevice {
  readonly received: Packet[] = []
  /** Payloads by topic, in their order. */
  readonly messages: string[] = []
  /** Acknowledges messages of QoS 1. */
  acknowledges = true
  isClosed = false
  readonly link: PacketLink
  readonly #bench: BrokerBench
  #nextId = 1

  constructor(bench: BrokerBench, port: number) {
    this.#bench = bench
    this.link = new PacketLink({
      clock: bench.clock,
      format,
      maxPacketBytes: 1e7,
      received: (packet) => this.#receive(packet),
      closed: () => {
        this.isClosed = true
      },
    })
    bench.network.connect({ host: 'localhost', port }, this.link, (result) => {
      if (result instanceof Error) this.link.closed(result)
      else this.link.attach(result)
    })
  }

  /** Connects and waits for the answer. */
  async connect(clientId: string, more: Partial<IConnectPacket> = {}): Promise<this> {
    this.link.send({ cmd: 'connect', clientId, clean: true, keepalive: 0, ...more })
    await this.packet('connack')
    return this
  }

  /** With QoS 1, where nothing else is said. */
  async subscribe(
    ...filters: (string | { readonly topic: string; readonly qos: 0 | 1 | 2 })[]
  ): Promise<unknown> {
    const subscriptions = filters.map((filter) =>
      typeof filter === 'string' ? { topic: filter, qos: 1 as const } : filter,
    )
    this.link.send({ cmd: 'subscribe', messageId: this.#nextId++, subscriptions })
    const suback = await this.packet('suback')
    this.received.splice(this.received.indexOf(suback), 1)
    return (suback as { granted?: unknown }).granted
  }

  publish(topic: string, payload: string, qos: 0 | 1 | 2 = 1, retain = false): number {
    const messageId = this.#nextId++
    const content = { cmd: 'publish' as const, topic, payload, retain, dup: false, qos }
    this.link.send(qos === 0 ? content : { ...content, messageId })
    return messageId
  }

  /** Acknowledges what has come, and from now on what comes. */
  acknowledgeAll(): void {
    this.acknowledges = true
    for (const packet of this.received) {
      if (packet.cmd === 'publish' && packet.qos === 1) this.link.acknowledge(packet.messageId!, 1)
    }
  }

  acknowledged(): number[] {
    return this.received.flatMap(({ cmd, messageId }) =>
      cmd === 'puback' || cmd === 'pubrec' ? [messageId!] : [],
    )
  }

  /** The first packet of a kind that has come or comes. */
  async packet(cmd: Packet['cmd']): Promise<Packet> {
    const find = () => this.received.find((packet) => packet.cmd === cmd)
    await until(this.#bench, () => find() !== undefined || this.isClosed)
    const found = find()
    if (found === undefined) throw new Error(`the connection was closed before ${cmd}`)
    return found
  }

  #receive(packet: Packet): void {
    this.received.push(packet)
    if (packet.cmd !== 'publish') return
    packet.payload = String(packet.payload)
    this.messages.push(`${packet.topic} ${packet.payload}`)
    if (packet.qos === 1 && this.acknowledges) this.link.acknowledge(packet.messageId!, 1)
  }
}
