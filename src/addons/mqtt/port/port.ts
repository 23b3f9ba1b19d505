// Samsa's built-in MQTT port. Devices connect to it as to any MQTT broker, and their messages are
// stored in Kafka. Tracks which connection holds each client ID, and wires together connections,
// sessions, the forwarder and the feed.
import { stoppableClock } from '../../../../base/clock.ts'
import { Deadlines } from '../../../../base/deadlines.ts'
import type { Random } from '../../../../base/random.ts'
import { Client } from '../../../client/index.ts'
import { ConnectionGate, type Serve } from '../../../net/gate.ts'
import type { Address, Listening } from '../../../net/network.ts'
import { PeerLog } from '../../../net/peer-log.ts'
import { ANONYMOUS } from '../../../net/session.ts'
import { TopicMapper } from './topic-mapper.ts'
import { CatchUp } from './catch-up.ts'
import { Device, type ConnectionContext } from './device.ts'
import { Feed, type FeedOptions } from './feed.ts'
import type { Traffic } from '../forwarder.ts'
import { ALL_PERMISSIONS, type Guard } from './guard.ts'
import type { FeedPartition, Subscription } from './inbox.ts'
import { KafkaSide, type KafkaSideOptions } from '../kafka-side.ts'
import { MAX_CONNECTIONS, maxPacketBytes } from '../limits.ts'
import { REASONS } from '../protocol/reasons.ts'
import type { AnyRoute } from '../routes.ts'
import { loadPacketFormat } from '../protocol/packets.ts'
import type { ReplayRequest, RetainedReplay } from './replay.ts'
import { RetainedMessages } from './retained.ts'
import { RETAINED_TOPIC, SESSIONS_TOPIC } from '../own-topics.ts'
import { receiveSentPackets } from './sent-packets.ts'
import { type OpenedSession, Sessions, type SessionRequest } from './sessions.ts'
import { type ClientCounts, Statistics } from './statistics.ts'
import { SubscriptionTree } from './subscription-tree.ts'
import { isSystemTopic } from '../protocol/topic-filter.ts'
import { WebSocketSniffer } from '../protocol/web-socket.ts'

export interface MqttPortOptions extends KafkaSideOptions {
  readonly random: Random
  readonly address: Address
  /**
   * The ID of the Kafka broker that runs this MQTT server. Each broker has its own sessions.
   * Default: 1.
   */
  readonly nodeId?: number
  /** The product name and version, published under $SYS. */
  readonly version?: string
  /**
   * The origins whose web pages may open a WebSocket, in addition to localhost. `*` allows any
   * origin.
   */
  readonly origins?: readonly string[]
  /** Authenticates and authorizes clients. If omitted, any client may connect. */
  readonly guard?: Guard | undefined
  /** Returns the broker's current message.max.bytes, which limits the size of packets. */
  readonly messageMaxBytes?: () => number
}

export interface RunningMqttPort {
  readonly address: Address
  traffic(): Traffic
  connections(): number
  /**
   * Runs `restore`, which empties or deletes the Kafka topics, and discards the retained messages,
   * the queued messages and the disconnected sessions. Connected clients keep their subscriptions,
   * and the messages that they publish in the meantime are written afterwards.
   */
  reset<Result>(restore: () => Promise<Result>): Promise<Result>
  stop(): Promise<void>
}

const STOP_TIMEOUT_MS = 5000

/**
 * Opens the MQTT port and resolves when devices can connect. Rejects if the stored state cannot be
 * read from Kafka, or with a Node.js error if the port is in use.
 */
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
  readonly #readClient: Client
  readonly #peers: PeerLog
  readonly #retained: RetainedMessages
  readonly #feed: Feed
  readonly #connectionContext: ConnectionContext
  readonly #catchUp: CatchUp
  readonly #sessions: Sessions
  readonly #statistics: Statistics
  readonly #devices = new Set<Device>()
  readonly #byClientId = new Map<string, Device>()
  #listener: Listening | null = null
  #gate: ConnectionGate | undefined
  #lastReset: Promise<unknown> = Promise.resolve()

  constructor(options: MqttPortOptions) {
    this.#options = options
    this.address = options.address
    const { clock, network, bootstrap, prefersBootstrap, log } = options
    const peers = (this.#peers = new PeerLog(clock, (level, line) =>
      log(level === 'debug' ? 'info' : level, line),
    ))
    const subscriptions = new SubscriptionTree<Subscription>()
    this.#kafka = this.#kafkaSideFor(subscriptions)
    const { client, producer, forwarder } = this.#kafka
    const clientId = 'samsa-mqtt-subscribers'
    const toKafka = { network, clock, bootstrap, prefersBootstrap, clientId }
    const reading = new Client({ ...toKafka, hasOwnRetries: true })
    this.#readClient = reading
    const topicMapper = new TopicMapper(options.routes, forwarder.destinations)
    const audience = { topicMapper, subscriptions, ...this.#routeWarnings() }
    const retained = (this.#retained = this.#retainedMessages(topicMapper))
    const onRetriableError = ({ message }: Error): void =>
      log('warn', `Cannot read from Kafka for MQTT subscribers, retrying: ${message}`)
    const feeding = { clock, reading, metadataClient: client, retained, onRetriableError }
    const feed = (this.#feed = new Feed({ ...audience, ...feeding }))
    this.#catchUp = new CatchUp({
      ...audience,
      client: reading.fork(),
      onRetriableError,
      missed: (source, from, to) => this.#warnOfMissedRecords(source, from, to),
    })
    this.#statistics = this.#statisticsOf(audience.subscriptions)
    const deadlines = new Deadlines(clock)
    this.#sessions = new Sessions({
      ...audience,
      clock,
      deadlines,
      client,
      producer,
      feed,
      replay: (request) => this.#replay(request),
      nodeId: options.nodeId ?? 1,
      permissionsOf: (name, host) =>
        options.guard?.permissionsOf({ type: 'User', name }, host) ?? ALL_PERMISSIONS,
      isRemoved: options.guard?.knows && ((user) => this.#isRemoved(user)),
      onNeedsCatchUp: (subscriber) => this.#catchUp.feed(subscriber),
      dropped: () => this.#statistics.counts.dropped++,
      warn: (line) => peers.line('warn', SESSIONS_TOPIC, line),
    })
    this.#connectionContext = {
      clock,
      deadlines,
      format: loadPacketFormat(),
      counts: this.#statistics.counts,
      maxPacketBytes: () => maxPacketBytes(options.messageMaxBytes?.()),
      forwarder,
      deadLetterCode: (topic) =>
        subscriptions.match(topic).size > 0 ? REASONS.SUCCESS : REASONS.NO_MATCHING_SUBSCRIBERS,
      topicMapper,
      retained,
      sessions: this.#sessions,
      guard: options.guard,
      open: (device, clientId, request) => this.#open(device, clientId, request),
      left: ({ clientId }) => void this.#byClientId.delete(clientId!),
      closed: (device) => void this.#devices.delete(device),
      note: (device, line) => this.#logDevice(device, line),
    }
  }

  #kafkaSideFor(subscriptions: SubscriptionTree<Subscription>): KafkaSide {
    return new KafkaSide({
      ...this.#options,
      facts: () => ({ devices: this.#devices.size, dropped: this.#statistics.counts.dropped }),
      retain: (topic) => (isSystemTopic(topic) ? undefined : this.#retained.begin(topic)),
      delivers: (topic) => !isSystemTopic(topic),
      // A filter that ends with # also matches a mistyped topic.
      isExpected: (topic) =>
        [...subscriptions.match(topic).keys()].some(({ filter }) => !filter.endsWith('#')),
      written: (topic) => this.#feed.written(topic),
    })
  }

  #replay(request: ReplayRequest): RetainedReplay {
    const { filter } = request.subscription
    return isSystemTopic(filter) ? this.#statistics.replay(filter) : this.#retained.replay(request)
  }

  #logDevice({ clientId, remote, host }: Device, line: string): void {
    this.#peers.line('info', host, `${clientId || 'A client'} (${remote}) ${line}`)
  }

  #isRemoved(user: string): boolean {
    return user !== ANONYMOUS.name && this.#options.guard?.knows?.(user) === false
  }

  #warnOfMissedRecords({ topic, partition }: FeedPartition, from: number, to: number): void {
    const what = `The records at offsets ${from} to ${to - 1} of ${topic}-${partition}`
    this.#peers.line(
      'warn',
      topic,
      `${what} were deleted before they could be delivered to an MQTT subscriber`,
    )
  }

  #statisticsOf(subscriptions: SubscriptionTree<Subscription>): Statistics {
    const { clock, version = 'Samsa' } = this.#options
    const census = (): ClientCounts => ({
      ...this.#sessions.census(),
      connected: this.#byClientId.size,
      retained: this.#retained.count(),
    })
    return new Statistics({ clock, version, subscriptions, census })
  }

  #routeWarnings(): Pick<FeedOptions, 'warnOfRoute' | 'offered'> {
    const { clock, warnOfMistake: warn } = this.#options
    const routeLog = warn ? new PeerLog(clock, (_level, line) => warn(line)) : this.#peers
    const warnOfRoute = ({ text }: AnyRoute, line: string): void =>
      routeLog.line('warn', text, line)
    const warned = new Set<AnyRoute>()
    const offered = (topic: string): void => {
      const { route } = this.#kafka.forwarder.destinations.of(topic)[0]!
      if (!route?.field?.length || warned.has(route)) return
      warned.add(route)
      warnOfRoute(
        route,
        `Route '${route.text}': subscribers of ${topic} get only this field. To give them the whole ` +
          "payload, put a route without value= first, and end it with 'continue'",
      )
    }
    return { warnOfRoute, offered }
  }

  #retainedMessages(topicMapper: TopicMapper): RetainedMessages {
    const { client, producer, forwarder } = this.#kafka
    return new RetainedMessages({
      clock: this.#options.clock,
      client,
      producer,
      warn: (line) => this.#peers.line('warn', RETAINED_TOPIC, line),
      feedSource: (partition) => this.#feed.messageSource(partition),
      originOf: ({ topic, kafkaTopic = forwarder.destinations.topicOf(topic) }) => ({
        kafkaTopic,
        isForged:
          forwarder.isDeadLetterTopic(kafkaTopic) && topicMapper.isForged(topic, kafkaTopic),
      }),
    })
  }

  async open(): Promise<void> {
    const { network, address, guard, origins = [] } = this.#options
    await this.#kafka.reachable()
    await this.#retained.load()
    await this.#sessions.load()
    const serve: Serve = (socket, left) => {
      const device = new Device(socket, this.#connectionContext, left)
      this.#devices.add(device)
      this.#statistics.counts.sockets++
      const rejected = (why: string): void => this.#logDevice(device, `was rejected: ${why}`)
      return new WebSocketSniffer(socket, device.link, { origins, rejected })
    }
    const limits = guard?.gate?.()
    const gate = (this.#gate = limits && new ConnectionGate(limits, this.#devices, serve))
    this.#listener = await network.listen(
      address,
      (socket) => {
        if (this.#devices.size >= MAX_CONNECTIONS) {
          const line =
            `Rejected an MQTT connection: the limit of ${MAX_CONNECTIONS} connections has ` +
            'been reached'
          this.#peers.line('warn', 'the MQTT connection limit', line)
          return undefined
        }
        return gate === undefined ? serve(socket, () => undefined) : gate.accept(socket)
      },
      guard?.tls,
    )
    this.address = this.#listener.address
  }

  traffic(): Traffic {
    return this.#kafka.forwarder.traffic()
  }

  connections(): number {
    return this.#devices.size
  }

  reset<Result>(restore: () => Promise<Result>): Promise<Result> {
    const reset = this.#lastReset.then(() => this.#reset(restore))
    this.#lastReset = reset.catch(() => undefined)
    return reset
  }

  async #reset<Result>(restore: () => Promise<Result>): Promise<Result> {
    try {
      await this.#feed.suspend()
      await receiveSentPackets(this.#kafka.client, this.#devices)
      await this.#sessions.suspend([...this.#devices].flatMap(({ session }) => session ?? []))
      await this.#kafka.suspend()
      this.#retained.clear()
      const result = await restore()
      await this.#retained.load()
      return result
    } finally {
      await this.#feed.resume()
      this.#sessions.resume()
      this.#kafka.forwarder.release()
    }
  }

  async stop(): Promise<void> {
    await this.#listener?.close()
    this.#gate?.close()
    const clock = stoppableClock(this.#options.clock)
    const stopBy = clock.monotonic() + STOP_TIMEOUT_MS
    const late = new Promise<void>((resolve) => clock.at(stopBy, resolve))
    await Promise.race([late, Promise.all(Array.from(this.#devices, (device) => device.drain()))])
    clock.stop()
    for (const { link } of this.#devices) link.destroy(null)
    this.#sessions.publishDelayedWills()
    await this.#kafka.flush(stopBy - this.#options.clock.monotonic())
    this.#connectionContext.deadlines.stop()
    this.#statistics.close()
    this.#retained.close()
    this.#feed.close()
    this.#catchUp.close()
    await this.#sessions.close()
    await this.#kafka.close()
    await this.#readClient.close()
  }

  #open(device: Device, wanted: string, request: SessionRequest): OpenedSession | undefined {
    const { random } = this.#options
    const clientId = wanted === '' ? `auto-${Buffer.from(random.bytes(8)).toString('hex')}` : wanted
    const user = device.principal.name
    const other = this.#byClientId.get(clientId)
    // A user must not take over another user's connection or queued messages.
    const owner = other?.principal.name ?? this.#sessions.userOf(clientId)
    if (owner !== undefined && owner !== user) {
      // A session created before authentication was enabled, or by a removed user, can be replaced.
      // Otherwise it would lock its device out.
      const isOfNobody = owner === ANONYMOUS.name || this.#isRemoved(owner)
      if (other !== undefined || !isOfNobody) return undefined
    }
    device.clientId = clientId
    other?.replace()
    this.#byClientId.set(clientId, device)
    this.#statistics.connected(this.#byClientId.size)
    return this.#sessions.open(clientId, { user, host: device.host }, request)
  }
}
