// The connection to an MQTT broker that is there already: subscribes to what the routes name, hands
// on what comes, and connects again for as long as it takes. Its session at the broker is kept
// (clean session = 0), so what comes while nobody is connected waits there.
import type { Alarm, Clock } from '../../base/clock.ts'
import type { Address, Network } from '../net/network.ts'
import type { Forwarder } from './forwarder.ts'
import { Intake } from './intake.ts'
import type { Say } from './kafka-side.ts'
import { OldSubscriptions } from './old-subscriptions.ts'
import type { Outflow } from './outflow.ts'
import { PacketLink } from './packet-link.ts'
import type { IPublishPacket, Packet, PacketFormat } from './packets.ts'
import { matchTopic, overlap } from './topic-filter.ts'

export interface RemoteBrokerOptions {
  readonly network: Network
  readonly clock: Clock
  readonly format: PacketFormat
  readonly address: Address
  readonly clientId: string
  readonly username?: string
  readonly password?: string
  readonly filters: readonly string[]
  /** Filters of the topics that the outflow publishes to. */
  readonly echoes: readonly string[]
  readonly forwarder: Forwarder
  readonly outflow?: Outflow | undefined
  readonly say: Say
  /** The connection is there (null), or gone for this reason; it is tried again. */
  readonly changed: (reason: string | null) => void
  /** The broker refuses what trying again does not change. Told once. */
  readonly failed: (sentence: string) => void
}

/** A broker sends no packet that is longer than MQTT allows; routes refuse what Kafka cannot
 * hold. */
const MAX_PACKET_BYTES = 256 * 1024 * 1024
const KEEPALIVE_SECONDS = 30
const CONNECT_TIMEOUT_MS = 10_000
const FIRST_RETRY_MS = 100
const LAST_RETRY_MS = 5000
const SUBSCRIBE_ID = 1
const REFUSED = 0x80

/** Answers to CONNECT that a second attempt does not change. */
const REFUSALS: Readonly<Record<number, string>> = {
  1: 'it does not speak MQTT 3.1.1',
  2: 'it does not accept the client id',
  4: 'user name or password are wrong',
  5: 'this client is not allowed to connect',
}

export class RemoteBroker {
  readonly #options: RemoteBrokerOptions
  #state: 'connecting' | 'connected' | 'waiting' | 'closed' = 'waiting'
  #link: PacketLink | null = null
  #intake: Intake | null = null
  #alarm: Alarm | null = null
  #failures = 0
  #hasSubscribed = false
  #receivedAtPing = 0
  readonly #old: OldSubscriptions

  constructor(options: RemoteBrokerOptions) {
    this.#options = options
    this.#old = new OldSubscriptions(options.filters)
    this.#connect()
  }

  /** Reads no more, and disconnects when what was read is acknowledged, or after `patienceMs`. */
  close(patienceMs: number): Promise<void> {
    const { clock } = this.#options
    this.#alarm?.cancel()
    return new Promise((resolve) => {
      const finish = (): void => {
        if (this.#state === 'connected') this.#link!.send({ cmd: 'disconnect' })
        this.#state = 'closed'
        this.#link?.end()
        resolve()
      }
      if (this.#state !== 'connected') finish()
      else {
        const late = clock.at(clock.monotonic() + patienceMs, finish)
        this.#intake!.drain(() => {
          late.cancel()
          finish()
        })
      }
    })
  }

  /** A message came by this connection that no route matches. */
  unrouted(topic: string): void {
    if (this.#state !== 'closed') this.#old.end(topic, this.#link!)
  }

  #connect(): void {
    const { network, clock, format, address, forwarder } = this.#options
    this.#state = 'connecting'
    const link = new PacketLink({
      clock,
      format,
      maxPacketBytes: MAX_PACKET_BYTES,
      received: (packet) => this.#received(packet),
      closed: (reason) => this.#lost(link, reason ?? 'the broker closed the connection'),
    })
    this.#link = link
    this.#old.connected()
    this.#intake = new Intake(link, forwarder)
    this.#alarm = clock.at(clock.monotonic() + CONNECT_TIMEOUT_MS, () =>
      link.destroy(`no answer within ${CONNECT_TIMEOUT_MS / 1000} s`),
    )
    network.connect(address, link, (result) => {
      if (result instanceof Error) link.closed(result)
      else link.attach(result)
    })
    const { clientId, username, password } = this.#options
    link.send({
      cmd: 'connect',
      protocolId: 'MQTT',
      protocolVersion: 4,
      clientId,
      clean: false,
      keepalive: KEEPALIVE_SECONDS,
      ...(username === undefined ? {} : { username }),
      ...(password === undefined ? {} : { password: Buffer.from(password) }),
    })
  }

  #received(packet: Packet): void {
    if (packet.cmd === 'publish') this.#published(packet)
    else if (packet.cmd === 'puback') this.#options.outflow?.acknowledged(packet.messageId!)
    else if (packet.cmd === 'connack')
      this.#connected(packet.returnCode ?? 0, packet.sessionPresent)
    else if (packet.cmd === 'unsuback') this.#old.answered()
    else if (packet.cmd === 'suback') this.#subscribed(packet.granted as readonly number[])
  }

  /** MQTT 3.1.1 does not say who has published a message. Remembering what was sent would not last
   * over a restart, so everything on the topics of the outflow counts as its own. */
  #published(packet: IPublishPacket): void {
    const isEcho = this.#options.echoes.some(
      (filter) => matchTopic(filter.split('/'), packet.topic.split('/')) !== undefined,
    )
    if (isEcho) this.#intake!.pass(packet)
    else this.#intake!.take(packet)
  }

  #connected(returnCode: number, sessionPresent: boolean): void {
    const refusal = REFUSALS[returnCode]
    if (refusal !== undefined) this.#fail(`refuses the connection: ${refusal}.`)
    else if (returnCode !== 0) this.#link!.destroy(`the broker answered ${returnCode}`)
    // Subscribing again brings every retained message again.
    else if (sessionPresent && this.#hasSubscribed) this.#ready()
    else if (this.#options.filters.length === 0) this.#ready()
    else {
      const subscriptions = this.#options.filters.map((topic) => ({ topic, qos: 1 as const }))
      this.#link!.send({ cmd: 'subscribe', messageId: SUBSCRIBE_ID, subscriptions })
    }
  }

  #subscribed(granted: readonly number[]): void {
    const refused = this.#options.filters.filter((_, index) => granted[index] === REFUSED)
    if (refused.length > 0) this.#fail(`refuses the subscription to ${refused.join(', ')}.`)
    else this.#ready()
  }

  #ready(): void {
    if (!this.#hasSubscribed) this.#warnOfEchoes()
    this.#hasSubscribed = true
    this.#state = 'connected'
    this.#failures = 0
    this.#options.changed(null)
    this.#keepAlive()
    this.#options.outflow?.connect(this.#link!)
  }

  #warnOfEchoes(): void {
    const { echoes, filters, say } = this.#options
    for (const echo of new Set(echoes)) {
      if (!filters.some((filter) => overlap(filter, echo))) continue
      say(
        'warn',
        `Nothing is taken from ${echo}: MQTT 3.1.1 does not tell our own messages there from others`,
      )
    }
  }

  /** Asks for a sign of life twice in the time that the broker waits for one of ours. */
  #keepAlive(): void {
    const { clock } = this.#options
    const link = this.#link!
    this.#alarm?.cancel()
    this.#receivedAtPing = link.receivedCount
    link.send({ cmd: 'pingreq' })
    const next = clock.monotonic() + (KEEPALIVE_SECONDS / 2) * 1000
    this.#alarm = clock.at(next, () => {
      const isSilent = link.receivedCount === this.#receivedAtPing && !this.#intake!.isPaused()
      if (isSilent) link.destroy('the broker is silent')
      else this.#keepAlive()
    })
  }

  #lost(link: PacketLink, reason: string): void {
    if (link !== this.#link) return
    this.#options.outflow?.disconnect()
    if (this.#state === 'closed') return
    this.#alarm?.cancel()
    this.#state = 'waiting'
    this.#options.changed(reason)
    const { clock } = this.#options
    const delay = Math.min(FIRST_RETRY_MS * 2 ** this.#failures++, LAST_RETRY_MS)
    this.#alarm = clock.at(clock.monotonic() + delay, () => this.#connect())
  }

  #fail(what: string): void {
    const { host, port } = this.#options.address
    this.#state = 'closed'
    this.#alarm?.cancel()
    this.#link!.end()
    this.#options.failed(`The MQTT broker at ${host}:${port} ${what}`)
  }
}
