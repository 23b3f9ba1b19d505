// Samsa's own MQTT port: devices connect to it as to any MQTT broker, and Kafka is what stands
// behind it. Owns the sessions and who holds which client id; joins connections, forwarder and
// feed.
import { Deadlines } from '../../base/deadlines.ts'
import type { Random } from '../../base/random.ts'
import { Client } from '../client/index.ts'
import { Gate, type Serve } from '../net/gate.ts'
import type { Address, Listening } from '../net/network.ts'
import { PeerLog } from '../net/peer-log.ts'
import { Device, type Opened, type Surroundings } from './device.ts'
import { Feed, KAFKA_PREFIX } from './feed.ts'
import type { Traffic } from './forwarder.ts'
import { ALL_RIGHTS, type Guard } from './guard.ts'
import { KafkaSide, type KafkaSideOptions } from './kafka-side.ts'
import { MAX_CONNECTIONS, MAX_KEPT_SESSIONS } from './limits.ts'
import { loadPacketFormat } from './packets.ts'
import { type Replay, RetainedMessages } from './retained.ts'
import { RETAINED_TOPIC } from './routes.ts'
import { Session } from './session.ts'
import { SubscriptionTree } from './subscription-tree.ts'

export interface MqttPortOptions extends KafkaSideOptions {
  readonly random: Random
  readonly address: Address
  /** Who may connect; without it everybody may. */
  readonly guard?: Guard | undefined
}

export interface RunningMqttPort {
  readonly address: Address
  traffic(): Traffic
  connections(): number
  stop(): Promise<void>
}

const STOP_PATIENCE_MS = 5000

/** Settles when devices can connect. Rejects with MissingPackage, KafkaError, or Node's own errors
 * of a port that is taken. */
export async function openMqttPort(options: MqttPortOptions): Promise<RunningMqttPort> {
  const port = new MqttPort(options)
  try {
    await port.open()
  } catch (error) {
    await port.stop()
    throw error
  }
  return port
}

class MqttPort implements RunningMqttPort {
  address: Address
  readonly #options: MqttPortOptions
  readonly #kafka: KafkaSide
  readonly #reading: Client
  readonly #peers: PeerLog
  readonly #retained: RetainedMessages
  readonly #feed: Feed
  readonly #around: Surroundings
  readonly #subscriptions = new SubscriptionTree<Session>()
  readonly #devices = new Set<Device>()
  readonly #byClientId = new Map<string, Device>()
  /** Sessions that outlast their connections, the one that was used last at the end. */
  readonly #kept = new Map<string, Session>()
  #listening: Listening | null = null
  #gate: Gate | undefined
  #droppedCount = 0

  constructor(options: MqttPortOptions) {
    const format = loadPacketFormat()
    this.#options = options
    this.address = options.address
    const { clock, network, bootstrap, routes, deadLetterTopic, say } = options
    const peers = (this.#peers = new PeerLog(clock, (level, line) =>
      say(level === 'debug' ? 'info' : level, line),
    ))
    this.#kafka = new KafkaSide({
      ...options,
      facts: () => ({ devices: this.#devices.size, dropped: this.#droppedCount }),
      retain: (message, done) => this.#retained.keep(message, done),
      written: (topic) => this.#feed.written(topic),
    })
    const { client, producer, forwarder } = this.#kafka
    this.#retained = new RetainedMessages({
      clock,
      client,
      producer,
      warn: (line) => peers.line('warn', RETAINED_TOPIC, line),
    })
    this.#reading = new Client({
      network,
      clock,
      bootstrap,
      prefersBootstrap: options.prefersBootstrap,
      clientId: 'samsa-mqtt-subscribers',
    })
    this.#feed = new Feed({
      clock,
      reading: this.#reading,
      asking: client,
      routes,
      deadLetterTopic,
      hiddenTopic: RETAINED_TOPIC,
      subscriptions: this.#subscriptions,
      topicBehind: (topic) => this.#topicBehind(topic),
    })
    this.#around = {
      clock,
      deadlines: new Deadlines(clock),
      format,
      forwarder,
      guard: options.guard,
      open: (device, clientId, isClean) => this.#open(device, clientId, isClean),
      closed: (device) => this.#closed(device),
      topicBehind: (topic) => this.#topicBehind(topic),
      subscribe: (session, filters) => this.#subscribe(session, filters),
      unsubscribe: (session, filters) => this.#unsubscribe(session, filters),
      note: ({ clientId, remote }, line) =>
        peers.line(
          'info',
          remote.slice(0, remote.lastIndexOf(':')),
          `${clientId ?? ''} (${remote}) ${line}`,
        ),
    }
  }

  async open(): Promise<void> {
    const { network, address, guard } = this.#options
    await this.#kafka.reachable()
    await this.#retained.load()
    const serve: Serve = (socket, left) => {
      const device = new Device(socket, this.#around, left)
      this.#devices.add(device)
      return device.link
    }
    const limits = guard?.gate?.()
    const gate = (this.#gate = limits && new Gate(limits, this.#devices, serve))
    this.#listening = await network.listen(
      address,
      (socket) => {
        if (this.#devices.size >= MAX_CONNECTIONS) {
          const line = `A device was refused: ${MAX_CONNECTIONS} are connected already`
          this.#peers.line('warn', 'the limit of devices', line)
          return undefined
        }
        return gate === undefined ? serve(socket, () => undefined) : gate.accept(socket)
      },
      guard?.tls,
    )
    this.address = this.#listening.address
  }

  traffic(): Traffic {
    return this.#kafka.forwarder.traffic()
  }

  connections(): number {
    return this.#devices.size
  }

  async stop(): Promise<void> {
    await this.#listening?.close()
    this.#gate?.close()
    const { clock } = this.#options
    const late = new Promise<void>((resolve) =>
      clock.at(clock.monotonic() + STOP_PATIENCE_MS, resolve),
    )
    await Promise.race([late, Promise.all(Array.from(this.#devices, (device) => device.drain()))])
    for (const { link } of this.#devices) link.destroy(null)
    this.#feed.close()
    await this.#kafka.close()
    await this.#reading.close()
  }

  #open(device: Device, wanted: string, isClean: boolean): Opened | undefined {
    const { random, clock } = this.#options
    const clientId = wanted === '' ? `auto-${Buffer.from(random.bytes(8)).toString('hex')}` : wanted
    const user = device.principal.name
    const other = this.#byClientId.get(clientId)
    const old = this.#kept.get(clientId)
    // Neither the connection nor the messages that wait are this one's.
    const owner = other?.principal.name ?? old?.user
    if (owner !== undefined && owner !== user) return undefined
    device.clientId = clientId
    other?.replace()
    this.#byClientId.set(clientId, device)
    this.#kept.delete(clientId)
    if (old !== undefined && !isClean) {
      this.#kept.set(clientId, old)
      return { session: old, isPresent: true }
    }
    if (old !== undefined) this.#end(old)
    const session = new Session({
      clock,
      clientId,
      user,
      fullness: (session, isFull) => this.#feed.fullness(session, isFull),
      topicBehind: (topic) => this.#topicBehind(topic),
      dropped: () => this.#droppedCount++,
    })
    if (!isClean) this.#keep(session)
    return { session, isPresent: false }
  }

  #keep(session: Session): void {
    this.#kept.set(session.clientId, session)
    if (this.#kept.size <= MAX_KEPT_SESSIONS) return
    for (const [clientId, other] of this.#kept) {
      if (other.isConnected() || other === session) continue
      this.#kept.delete(clientId)
      this.#end(other)
      return
    }
  }

  #closed(device: Device): void {
    this.#devices.delete(device)
    const { clientId, session } = device
    if (clientId === null || session === null) return
    const isCurrent = this.#byClientId.get(clientId) === device
    if (isCurrent) this.#byClientId.delete(clientId)
    if (this.#kept.get(clientId) !== session) this.#end(session)
    else if (isCurrent) session.disconnect()
  }

  #end(session: Session): void {
    session.disconnect()
    this.#unsubscribe(session, [...session.subscriptions.keys()])
  }

  async #subscribe(session: Session, filters: ReadonlyMap<string, 0 | 1>): Promise<void> {
    for (const [filter, qos] of filters) {
      session.subscribe(filter, qos, this.#replay(filter, session))
      this.#subscriptions.add(filter, session, qos)
    }
    await this.#feed.subscribed([...filters.keys()])
  }

  #replay(filter: string, session: Session): Replay {
    return this.#retained.replay(filter, (topic) => {
      // Its publisher had the right to the topic of a route, not to the one that this name claims.
      const isForged = session.rights !== ALL_RIGHTS && topic.startsWith(KAFKA_PREFIX)
      return !isForged && session.mayGet(topic)
    })
  }

  #topicBehind(topic: string): string {
    const { forwarder } = this.#kafka
    return topic.startsWith(KAFKA_PREFIX)
      ? topic.slice(KAFKA_PREFIX.length)
      : forwarder.topicOf(topic)
  }

  #unsubscribe(session: Session, filters: readonly string[]): void {
    for (const filter of filters) {
      session.unsubscribe(filter)
      this.#subscriptions.remove(filter, session)
    }
  }
}
