// The bridge's client connection to a remote MQTT broker. Subscribes to the filters of the routes,
// forwards the incoming messages and reconnects indefinitely. It uses a persistent session (Clean
// Session = 0), so the broker queues messages while the bridge is disconnected.
import { isError } from '../../../../base/built-in-types.ts'
import type { Alarm, Clock } from '../../../../base/clock.ts'
import { Backoff } from '../../../../base/retry.ts'
import type { Address, CancelConnect, Network } from '../../../net/network.ts'
import type { ConnectionLog } from './connection-log.ts'
import type { EchoFilter } from './echo-filter.ts'
import type { Forwarder } from '../forwarder.ts'
import { Intake } from '../intake.ts'
import type { LogCallback } from '../kafka-side.ts'
import {
  MAX_BRIDGED_MESSAGES,
  MAX_RETAINED_MESSAGES,
  MAX_TOPIC_ALIASES,
  MAX_WAITING_BYTES,
} from '../limits.ts'
import { MessageCopies, subscriptionIdOf } from './message-copies.ts'
import { OldSubscriptions } from './old-subscriptions.ts'
import type { OutboundPublisher } from './outbound-publisher.ts'
import { PacketLink } from '../protocol/packet-link.ts'
import type { PacketFormat, ReceivedPacket } from '../protocol/packets.ts'
import { NEVER_EXPIRES, type Properties } from '../protocol/properties.ts'
import type { Publish, Version } from '../protocol/publish.ts'
import { REASONS } from '../protocol/reasons.ts'
import { connackText, disconnectText, finalRejection, missingFeature } from './rejections.ts'
import { mayBeTakeover, mayBlameMessage, rejectsFilter } from './rejections.ts'
import type { RetainedImports } from './retained-imports.ts'
import { RetainedRepeats } from './retained-repeats.ts'
import { ALL_RETAINED, NO_RETAINED, RETAINED_IF_NEW, Subscriber } from './subscriber.ts'
import { withoutShare } from '../protocol/topic-filter.ts'
import { VersionChoice } from './version-choice.ts'
import { WithheldMessages } from './withheld-messages.ts'
import { WebSocketClient, type WebSocketClientOptions } from '../protocol/web-socket.ts'

export interface RemoteBrokerOptions {
  readonly network: Network
  readonly clock: Clock
  readonly format: PacketFormat
  readonly address: Address
  /** The WebSocket settings. If omitted, MQTT runs directly over the socket. */
  readonly webSocket?: WebSocketClientOptions | undefined
  /** Added to the reason if the broker may have rejected the TLS handshake. */
  readonly certificateAdvice?: string | undefined
  readonly clientId: string
  readonly username?: string
  readonly password?: string
  readonly filters: readonly string[]
  /** The filters of the last run that no route needs any more. */
  readonly removedFilters: readonly string[]
  readonly imports: RetainedImports
  /** True if an earlier run is known to have had a session. */
  readonly hasRun?: boolean
  readonly version?: Version | undefined
  readonly echoFilter: EchoFilter
  /** True if any outbound route publishes retained messages. */
  readonly retains: boolean
  readonly forwarder: Forwarder
  readonly outbound?: OutboundPublisher | undefined
  /** If set, the connection subscribes to nothing, and leaves all messages for the next one. */
  readonly probe?: {
    readonly connected: () => void
    readonly lost: (mayBeTakeover: boolean) => void
  }
  readonly logLine: LogCallback
  readonly log: ConnectionLog
  /** Called once if the broker rejects the bridge for a reason that retrying cannot fix. */
  readonly failed: (message: string) => void
}

/**
 * Accept any packet size that MQTT allows. Messages that are too large for Kafka become dead
 * letters.
 */
const MAX_PACKET_BYTES = 256 * 1024 * 1024
/** Further messages wait as bytes, which cost far less memory and garbage collection. */
const MAX_PARSED_MESSAGES = 2000
const KEEPALIVE_SECONDS = 30
const CONNECT_TIMEOUT_MS = 12_000
/** Independent of Server Keep Alive, which limits only how long the bridge may be silent. */
const SILENCE_TIMEOUT_MS = 15_000
/** A silent broker is reported after one or two of these intervals. */
const PING_MS = 4000
const NO_RESPONSE = 'the broker is not responding'
const RECONNECT = { initialMs: 100, maxMs: 5000 }
/**
 * Two clients with the same ID disconnect each other each time they connect. This many short-lived
 * connections in a row are treated as such a conflict, unless the broker gives another reason.
 */
const ID_CONFLICT_CONNECTIONS = 5
const SHORT_CONNECTION_MS = 2 * RECONNECT.maxMs
const ENDED_BY_PEER = /alert|closed the connection|disconnected|ECONNRESET|EPIPE/
const VERSION_NAMES = { 4: '3.1.1', 5: '5' } as const
/** The CONNACK codes for an unsupported protocol version in MQTT 3.1.1 and MQTT 5. */
const UNKNOWN_VERSION: readonly number[] = [1, REASONS.UNSUPPORTED_PROTOCOL_VERSION]

interface Closing {
  readonly done: () => void
  /** True until a message arrives that is not a copy of the last accepted one. */
  expectsCopies: boolean
}

export class RemoteBroker {
  readonly #options: RemoteBrokerOptions
  /**
   * In the state 'awaiting CONNACK', CONNECT has been sent. In the state 'subscribing', CONNACK has
   * accepted it.
   */
  #state: 'connecting' | 'awaiting CONNACK' | 'subscribing' | 'connected' | 'waiting' | 'closed' =
    'waiting'
  #link: PacketLink | null = null
  #cancelConnect: CancelConnect | void = undefined
  #intake: Intake | null = null
  #alarm: Alarm | null = null
  readonly #backoff: Backoff
  /** Monotonic time of the last CONNACK. */
  #acceptedAt = 0
  #shortConnections = 0
  /** How many of the last short connections in a row may have ended in a takeover. */
  #takeovers = 0
  /** The reason code that has ended the current connection, if any. */
  #endCode: number | undefined
  /** False if ending the connection loses inbound messages, because the session ends with it. */
  #canResend = true
  #hasSubscribed = false
  #pendingPings = 0
  #closing: Closing | undefined
  #keepAliveSeconds = KEEPALIVE_SECONDS
  #subscriber!: Subscriber
  /** Whether the broker supports Subscription Identifiers. */
  #hasIds = false
  /** Whether an earlier run of the bridge has created the session. */
  #isSessionInherited = false
  /** Whether this run has had all filters confirmed in the current session. */
  #isSessionSubscribed = false
  /**
   * The Subscription Identifiers that filters have had for a moment, to tell their retained
   * messages from queued and live ones, each with the MQTT topics that it has delivered.
   */
  readonly #importIds = new Map<number, Set<string>>()
  #retainedRepeats: RetainedRepeats
  #oldSubscriptions!: OldSubscriptions
  #copies!: MessageCopies
  #withheld!: WithheldMessages
  /** True while the bridge ends a working connection, to make the broker resend its messages. */
  #isRenewing = false
  readonly #versionChoice: VersionChoice

  constructor(options: RemoteBrokerOptions) {
    this.#options = options
    this.#backoff = new Backoff(options.clock, RECONNECT)
    this.#retainedRepeats = new RetainedRepeats(options.filters)
    this.#versionChoice = new VersionChoice(options.version)
    this.#connect()
  }

  /**
   * Stops reading, and disconnects once the received messages are acknowledged or `timeoutMs` has
   * passed.
   */
  close(timeoutMs: number): Promise<void> {
    const { clock, imports } = this.#options
    this.#alarm?.cancel()
    return new Promise((resolve) => {
      const finish = (): void => {
        if (this.#state === 'connected' || this.#state === 'subscribing')
          this.#link!.send({ cmd: 'disconnect', reasonCode: 0 })
        else if (this.#state === 'connecting') this.#link!.destroy(null)
        this.#state = 'closed'
        this.#alarm?.cancel()
        this.#link?.end()
        resolve()
      }
      if (this.#state !== 'connected') finish()
      else {
        const late = clock.at(clock.monotonic() + timeoutMs, finish)
        const done = (): void => {
          if (this.#closing!.expectsCopies && !this.#link!.isClosed()) imports.complete()
          late.cancel()
          finish()
        }
        if (this.#canResend) this.#intake!.drain(() => this.#confirmAcknowledgements(done))
        else this.#takeRemaining(done)
      }
    })
  }

  /**
   * Waits for a PINGRESP, which shows that the broker has read all acknowledgements. Closing a
   * socket with unread data resets the connection, and the broker would resend those messages.
   */
  #confirmAcknowledgements(done: () => void): void {
    this.#closing = { done, expectsCopies: true }
    this.#ping()
    this.#link!.release()
    this.#link!.resume()
  }

  /** Writes all messages that the broker has sent so far, because no later run gets them. */
  #takeRemaining(done: () => void): void {
    this.#closing = { done: () => this.#intake!.drain(done), expectsCopies: true }
    this.#ping()
  }

  /** Leaves messages for the next run, except for copies, which that run could not recognize. */
  #takeWhileClosing(packet: Publish, closing: Closing): void {
    closing.expectsCopies &&= this.#copies.classify(packet) === 'copy'
    if (!closing.expectsCopies || packet.qos === 0) return
    this.#link!.acknowledge(packet.messageId, packet.qos)
    this.#ping()
  }

  #ping(): void {
    this.#pendingPings++
    this.#link!.send({ cmd: 'pingreq' })
  }

  /**
   * Called for a message that matches no route. Unsubscribes from the filters of removed routes
   * that may have delivered it.
   */
  unrouted(topic: string): void {
    if (this.#state !== 'closed') this.#oldSubscriptions.end(topic)
  }

  #connect(): void {
    const { network, clock, format, address, forwarder, webSocket, filters, logLine } =
      this.#options
    this.#state = 'connecting'
    const link = new PacketLink({
      clock,
      format,
      maxPacketBytes: MAX_PACKET_BYTES,
      readAheadBytes: MAX_WAITING_BYTES,
      received: (packet) => this.#onPacket(packet),
      // Before CONNACK, the broker may be speaking another version.
      malformed: ({ reasonCode, message }) =>
        this.#state === 'awaiting CONNACK' ? link.destroy(message) : this.#end(reasonCode, message),
      closed: (reason) =>
        this.#onConnectionLost(link, reason ?? 'the broker closed the connection'),
    })
    this.#link = link
    this.#pendingPings = 0
    this.#endCode = undefined
    this.#isRenewing = false
    this.#withheld = new WithheldMessages()
    this.#copies = new MessageCopies(filters, clock)
    this.#subscriber = new Subscriber({
      clock,
      link,
      isPacketIdInUse: (messageId) => this.#options.outbound?.usesPacketId(messageId) === true,
      subscribed: () => this.#onReady(),
      stalled: (rejection) => this.#options.log.cannotSubscribe(rejection),
      failed: (what) => this.#fail(what),
    })
    this.#oldSubscriptions = new OldSubscriptions({
      clock,
      link,
      filters,
      removedFilters: this.#options.removedFilters,
      isBusy: () => this.#isRenewing || forwarder.traffic().waiting > 0,
      drained: () => this.#options.imports.complete(),
      removed: (filter) => {
        this.#copies.unsubscribed(filter)
        logLine('info', `Unsubscribed from ${filter}, which no route needs`)
      },
    })
    this.#intake = new Intake(link, {
      forwarder,
      maxMessages: MAX_PARSED_MESSAGES,
      readsAhead: true,
    })
    this.#watchKeepAlive()
    const opened = (): void => {
      if (this.#state === 'connecting' && link === this.#link) this.#state = 'awaiting CONNACK'
    }
    const call = webSocket && new WebSocketClient(link, webSocket)
    this.#cancelConnect = network.connect(address, call ?? link, (result) => {
      if (isError(result)) link.closed(result)
      else if (call !== undefined) call.begin(result, opened)
      else {
        opened()
        link.attach(result)
      }
    })
    if (this.#versionChoice.version === 5) link.useMqtt5()
    this.#sendConnect(link)
  }

  #sendConnect(link: PacketLink): void {
    const { clientId, password } = this.#options
    // MQTT 3.1.1 allows a password only with a user name [MQTT-3.1.2-22].
    const needsName = password !== undefined && link.version === 4
    const username = this.#options.username ?? (needsName ? '' : undefined)
    link.send({
      cmd: 'connect',
      protocolId: 'MQTT',
      protocolVersion: link.version,
      clientId,
      clean: false,
      keepalive: KEEPALIVE_SECONDS,
      properties: {
        sessionExpiryInterval: NEVER_EXPIRES,
        receiveMaximum: MAX_BRIDGED_MESSAGES,
        topicAliasMaximum: MAX_TOPIC_ALIASES,
      },
      ...(username === undefined ? {} : { username }),
      ...(password === undefined ? {} : { password: Buffer.from(password) }),
    })
  }

  #onPacket(packet: ReceivedPacket): void {
    const { outbound } = this.#options
    const link = this.#link!
    switch (packet.cmd) {
      case 'publish':
        if (this.#options.probe !== undefined) break
        // In MQTT 3.1.1, the broker's window is too small to fill a socket.
        if (link.version === 5 && this.#canResend) this.#withheld.note(packet)
        if (this.#closing !== undefined && this.#canResend)
          this.#takeWhileClosing(packet, this.#closing)
        else if (this.#isRenewing || this.#withheld.hasGap) this.#renew()
        else this.#onPublish(packet)
        break
      case 'puback':
        outbound?.acknowledged(packet.messageId!, packet.reasonCode, packet.ofFive?.reasonString)
        break
      case 'pubrel':
        // The session can have QoS 2 messages if another client has created it.
        link.send({ cmd: 'pubcomp', messageId: packet.messageId!, reasonCode: REASONS.SUCCESS })
        break
      case 'connack':
        this.#onResponse(
          packet.returnCode ?? packet.reasonCode ?? 0,
          packet.sessionPresent,
          packet.ofFive,
        )
        break
      case 'pingresp':
        if (--this.#pendingPings === 0) this.#closing?.done()
        break
      case 'unsuback':
        this.#oldSubscriptions.responded(packet.granted)
        break
      case 'suback':
        this.#copies.isSubscribed = true
        this.#subscriber.responded(packet.messageId!, Number(packet.granted[0] ?? 0), packet.ofFive)
        break
      case 'disconnect':
        this.#onDisconnect(packet.reasonCode ?? REASONS.SUCCESS, packet.ofFive)
        break
      default:
    }
  }

  #onDisconnect(code: number, properties: Properties | undefined): void {
    const reason = disconnectText(code, properties)
    const filter = this.#subscriber.pendingFilter()
    if (filter !== undefined && rejectsFilter(code))
      this.#fail(`rejected the subscription to ${filter} with ${reason}.`)
    else this.#end(code, `the broker sent DISCONNECT with ${reason}`)
  }

  #end(code: number, reason: string): void {
    this.#endCode = code
    this.#link!.destroy(reason)
  }

  #onPublish(packet: Publish): void {
    const { echoFilter, imports } = this.#options
    const { version } = this.#link!
    const isRepeat = version === 4 && this.#retainedRepeats.isRepeat(packet)
    if (isRepeat || echoFilter.isEcho(packet, version)) return this.#intake!.pass(packet)
    if (this.#isImport(packet)) {
      const destinations = imports.destinationsOf(packet.topic)
      if (destinations.length === 0) return this.#intake!.pass(packet)
      imports.written(packet.topic)
      return this.#intake!.take(packet, undefined, destinations)
    }
    imports.written(packet.topic)
    const kind = this.#copies.classify(packet)
    if (kind === 'copy') this.#intake!.pass(packet)
    else this.#intake!.take(packet)
    if (!this.#isSessionInherited) return
    if (!this.#hasIds) {
      if (kind === 'repeat') this.#oldSubscriptions.repeated(packet.topic)
    } else if (this.#copies.hasOldId(packet)) this.#oldSubscriptions.end(packet.topic)
  }

  /** Returns true for a retained message that a subscription of this run has caused. */
  #isImport({ topic, retain, ofFive: { subscriptionIds = [] } }: Publish): boolean {
    // In MQTT 3.1.1, a live message never has the retain flag [MQTT-3.3.1-9].
    if (!retain || this.#link!.version === 4) return retain
    const topics = subscriptionIds.length === 1 && this.#importIds.get(subscriptionIds[0]!)
    // A second message on a topic is a live one from that moment.
    if (!topics || topics.has(topic)) return false
    if (topics.size < MAX_RETAINED_MESSAGES) topics.add(topic)
    return true
  }

  #onResponse(code: number, sessionPresent: boolean, properties: Properties = {}): void {
    const link = this.#link!
    const rejection = finalRejection(code, properties, this.#options)
    if (UNKNOWN_VERSION.includes(code)) {
      if (this.#versionChoice.rejected()) this.#reconnect()
      else
        this.#fail(
          `rejected the connection: it does not support MQTT ${VERSION_NAMES[link.version]}.`,
        )
    } else if (rejection !== undefined) this.#fail(rejection)
    else if (code !== 0)
      this.#end(code, `the broker rejected the connection with ${connackText(code, properties)}`)
    else if (!this.#versionChoice.accepted()) this.#reconnect()
    else {
      this.#state = 'subscribing'
      this.#acceptedAt = this.#options.clock.monotonic()
      if (this.#options.probe === undefined) this.#onAccepted(sessionPresent, properties)
      else this.#options.probe.connected()
    }
  }

  /** Acknowledges the messages so far, and reconnects without reporting a lost connection. */
  #renew(): void {
    if (this.#isRenewing || !this.#canResend) return
    this.#isRenewing = true
    const link = this.#link!
    this.#intake!.drain(() => {
      link.send({ cmd: 'disconnect', reasonCode: 0 })
      link.awaitClose(KEEPALIVE_SECONDS * 1000)
    })
  }

  /** Reconnects with another protocol version, without reporting a lost connection. */
  #reconnect(): void {
    this.#alarm?.cancel()
    this.#link!.destroy(null)
    this.#connect()
  }

  #onAccepted(sessionPresent: boolean, properties: Properties): void {
    const { filters, outbound, retains, hasRun, imports } = this.#options
    const link = this.#link!
    if (link.version === 5) link.useMqtt5(properties)
    this.#hasIds = link.version === 5 && properties.subscriptionIdsAvailable !== 0
    if (!this.#hasSubscribed) this.#isSessionInherited = sessionPresent
    // A reconnect writes the retained messages to Kafka again only if the whole session was lost.
    if (!sessionPresent) {
      if (this.#hasSubscribed ? this.#isSessionSubscribed : hasRun) this.#options.log.sessionLost()
      this.#isSessionSubscribed = false
      imports.sessionLost()
      outbound?.sessionLost()
      this.#retainedRepeats = new RetainedRepeats(filters)
    }
    this.#keepAliveSeconds = properties.serverKeepAliveSeconds || KEEPALIVE_SECONDS
    const { sessionExpirySeconds = NEVER_EXPIRES } = properties
    if (sessionExpirySeconds !== NEVER_EXPIRES)
      this.#options.log.sessionExpires(sessionExpirySeconds)
    this.#canResend = sessionExpirySeconds > 0 || filters.length === 0
    const missing = missingFeature(properties, {
      filters,
      retains,
      publishes: outbound !== undefined,
    })
    if (missing !== undefined) this.#fail(missing)
    else if (filters.length === 0) this.#onReady()
    else this.#subscribe()
  }

  /**
   * Subscribes on every connection. A session that is present may have lost its subscriptions in a
   * crash of the broker, or to another client with the same ID.
   */
  #subscribe(): void {
    const { filters, imports } = this.#options
    if (this.#isSessionSubscribed) this.#retainedRepeats.renewed()
    this.#copies.isSubscribed = this.#isSessionSubscribed
    for (const filter of filters) {
      const atFirst = imports.isMissing(withoutShare(filter)) ? ALL_RETAINED : RETAINED_IF_NEW
      const retainHandling = this.#isSessionSubscribed ? NO_RETAINED : atFirst
      const mayRepeat = retainHandling === ALL_RETAINED || imports.mayRepeat(filter)
      const id = this.#hasIds ? subscriptionIdOf(filter) : undefined
      if (mayRepeat && this.#hasIds && this.#isSessionInherited && !this.#isSessionSubscribed) {
        const importId = subscriptionIdOf(`\0${filter}`)
        this.#importIds.set(importId, new Set())
        const replacement = { filter, retainHandling: NO_RETAINED, id }
        this.#subscriber.subscribe({ filter, retainHandling, id: importId, replacement })
      } else this.#subscriber.subscribe({ filter, retainHandling, id })
    }
  }

  #onReady(): void {
    const { log, outbound } = this.#options
    const link = this.#link!
    if (!this.#hasSubscribed && !this.#hasIds) log.mayGetCopies(this.#options.filters)
    this.#hasSubscribed = true
    this.#isSessionSubscribed = true
    this.#copies.isSubscribed = true
    this.#oldSubscriptions.subscribed()
    this.#state = 'connected'
    this.#backoff.succeeded()
    log.connected(VERSION_NAMES[link.version])
    this.#watchKeepAlive()
    outbound?.connect(link)
  }

  /**
   * Sends PINGREQ regularly. Reports a broker that sends nothing, and later closes the connection,
   * unless reading is paused. A SUBACK may take long, because it follows the queued messages.
   */
  #watchKeepAlive(silentMs = 0): void {
    const { clock, log, outbound, forwarder } = this.#options
    const link = this.#link!
    const halfKeepAliveMs = this.#keepAliveSeconds * 500
    const isConnected = this.#state === 'connected'
    const intervalMs = Math.min(PING_MS, halfKeepAliveMs)
    const received = link.receivedBytes
    const wasPaused = this.#intake!.isPaused()
    // A PINGRESP must not hide a missing SUBACK.
    if (isConnected || wasPaused) this.#ping()
    this.#alarm?.cancel()
    this.#alarm = clock.at(clock.monotonic() + intervalMs, () => {
      // A new connection would repeat the outbound messages that are in flight.
      const isIdle = !this.#intake!.isPaused() && outbound?.hasUnacknowledged() !== true
      if (this.#withheld.mayHaveTail() && isIdle && forwarder.isIdle()) this.#renew()
      const isCurrent = link.receivedBytes > received && !wasPaused && !this.#intake!.isPaused()
      if (isCurrent && outbound?.isOverdue() === true) this.#renew()
      if (link.receivedBytes > received || wasPaused || this.#isRenewing) {
        if (silentMs > 0) log.responding()
        if (clock.monotonic() - this.#acceptedAt >= SHORT_CONNECTION_MS) log.stable()
        return this.#watchKeepAlive()
      }
      log.unreachable(NO_RESPONSE)
      const limitMs = isConnected ? SILENCE_TIMEOUT_MS : CONNECT_TIMEOUT_MS
      if (silentMs + intervalMs >= limitMs) link.destroy(NO_RESPONSE)
      else this.#watchKeepAlive(silentMs + intervalMs)
    })
  }

  #onConnectionLost(link: PacketLink, reason: string): void {
    if (link !== this.#link) return
    if (this.#cancelConnect) this.#cancelConnect()
    const { clock, outbound, log, probe } = this.#options
    const wasAccepted = this.#state === 'connected' || this.#state === 'subscribing'
    const code = this.#endCode
    this.#countShortConnections(wasAccepted)
    outbound?.disconnect(mayBlameMessage(code))
    if (this.#state === 'closed') return
    if (this.#closing !== undefined) return this.#closing.done()
    this.#alarm?.cancel()
    if (this.#isRenewing) return this.#connect()
    if (wasAccepted && probe !== undefined && mayBeTakeover(code)) {
      this.#state = 'waiting'
      this.#alarm = clock.at(clock.monotonic() + RECONNECT.initialMs, () => this.#connect())
      return probe.lost(true)
    }
    probe?.lost(false)
    const advice = code === undefined ? this.#certificateAdvice(reason) : undefined
    if (this.#state === 'awaiting CONNACK' && code === undefined)
      this.#versionChoice.receivedNoResponse()
    this.#state = 'waiting'
    // OpenSSL's messages also have a thread ID, a source file and a line break.
    const brief = /SSL routines:[^:]*:([^:]+)/.exec(reason)?.[1] ?? reason
    if (this.#takeovers >= ID_CONFLICT_CONNECTIONS) log.idConflict(brief)
    else log.unreachable(advice === undefined ? brief : `${brief}; ${advice}`)
    const isUnstable = this.#shortConnections >= ID_CONFLICT_CONNECTIONS
    const delay = isUnstable ? RECONNECT.maxMs : this.#backoff.failed()
    this.#alarm = clock.at(clock.monotonic() + delay, () => this.#connect())
  }

  #countShortConnections(wasAccepted: boolean): void {
    const { clock, outbound } = this.#options
    const isShort = wasAccepted && clock.monotonic() - this.#acceptedAt < SHORT_CONNECTION_MS
    if (!isShort || this.#isRenewing) {
      this.#shortConnections = 0
      this.#takeovers = 0
      return
    }
    // The cause may be a poison message, which the outbound publisher detects.
    if (outbound?.hasUnacknowledged() === true && mayBlameMessage(this.#endCode)) return
    this.#shortConnections++
    this.#takeovers = mayBeTakeover(this.#endCode) ? this.#takeovers + 1 : 0
  }

  /** In TLS 1.3, the client's handshake succeeds before the server checks the certificate. */
  #certificateAdvice(reason: string): string | undefined {
    const isEarly = this.#state === 'connecting' || this.#state === 'awaiting CONNACK'
    return isEarly && ENDED_BY_PEER.test(reason) ? this.#options.certificateAdvice : undefined
  }

  #fail(what: string): void {
    if (this.#state === 'closed') return
    const { host, port } = this.#options.address
    this.#state = 'closed'
    this.#alarm?.cancel()
    this.#link!.end()
    this.#options.failed(`The MQTT broker at ${host}:${port} ${what}`)
  }
}
