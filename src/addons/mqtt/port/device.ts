// The server side of one MQTT connection to the MQTT port, from a device or a subscriber. A
// published message is acknowledged once it is written to Kafka. Messages for the client's
// subscriptions are sent by its session.
import type { Clock } from '../../../../base/clock.ts'
import type { Deadline, Deadlines } from '../../../../base/deadlines.ts'
import { wasSuspended } from '../../../../base/suspension.ts'
import { copyUnpooled } from '../../../../base/unpooled.ts'
import type { CountedConnection } from '../../../net/connection-limiter.ts'
import type { Socket } from '../../../net/network.ts'
import { ANONYMOUS, type Principal } from '../../../net/session.ts'
import type { TopicMapper } from './topic-mapper.ts'
import type { Forwarder, MqttMessage } from '../forwarder.ts'
import { grantsOf } from './grants.ts'
import { ALL_PERMISSIONS, type Guard, type QuotaMeter, type TopicPermissions } from './guard.ts'
import { bytesOf, headersOf, PUBLISHER_HEADER } from '../headers.ts'
import { Intake } from '../intake.ts'
import {
  MAX_TOPIC_ALIASES,
  MAX_UNSENT_BYTES,
  MAX_UNREAD_RESPONSES,
  MAX_WAITING_MESSAGES,
} from '../limits.ts'
import { type LinkCounts, PacketLink } from '../protocol/packet-link.ts'
import type {
  ConnectPacket,
  PacketFormat,
  ReceivedPacket,
  SubscribePacket,
} from '../protocol/packets.ts'
import { NEVER_EXPIRES, NO_PROPERTIES, type Properties } from '../protocol/properties.ts'
import type { Publish } from '../protocol/publish.ts'
import { isFailure, type MalformedPacket, REASONS } from '../protocol/reasons.ts'
import type { RetainedMessages } from './retained.ts'
import type { Session } from './session.ts'
import type { OpenedSession, Sessions, SessionRequest, Will } from './sessions.ts'
import { violationOf } from './violations.ts'

/** The services that all connections of an MQTT port share. */
export interface ConnectionContext {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly format: PacketFormat
  readonly counts: LinkCounts
  /** Returns the packet size limit for a new connection. */
  readonly maxPacketBytes: () => number
  readonly forwarder: Forwarder
  readonly deadLetterCode: (topic: string) => number
  readonly sessions: Sessions
  readonly topicMapper: TopicMapper
  readonly retained: RetainedMessages
  /** Authenticates and authorizes clients. If undefined, any client may connect. */
  readonly guard: Guard | undefined
  /**
   * Opens the client's session and disconnects any other connection with the same client ID.
   * Returns undefined if the client ID belongs to another user. A disconnected session of the
   * anonymous user or of a removed user can be replaced.
   */
  readonly open: (
    device: Device,
    clientId: string,
    request: SessionRequest,
  ) => OpenedSession | undefined
  /** Called when the connection releases its client ID. */
  readonly left: (device: Device) => void
  readonly closed: (device: Device) => void
  /**
   * Logs an event about a client. `line` continues a sentence that starts with the client's ID and
   * address.
   */
  readonly note: (device: Device, line: string) => void
}

const CONNECT_TIMEOUT_MS = 10_000
/**
 * The maximum throttle time. A disconnect goes unnoticed while a device is throttled, so the limit
 * equals the default idle timeout of Kafka connections (connections.max.idle.ms).
 */
const MAX_THROTTLE_MS = 600_000
/** Maps MQTT 5 reason codes to the CONNACK return codes of MQTT 3.1.1. */
const RETURN_CODES: Readonly<Record<number, number>> = {
  [REASONS.UNSUPPORTED_PROTOCOL_VERSION]: 1,
  [REASONS.CLIENT_IDENTIFIER_NOT_VALID]: 2,
  [REASONS.BAD_USER_NAME_OR_PASSWORD]: 4,
  [REASONS.NOT_AUTHORIZED]: 5,
}
/** Delays a rejection so that guessing passwords is no faster here than on the other listeners. */
const REJECTION_DELAY_MS = 100
/** The limits that CONNACK announces to an MQTT 5 client. */
const LIMITS = {
  receiveMaximum: MAX_WAITING_MESSAGES,
  topicAliasMaximum: MAX_TOPIC_ALIASES,
}

export class Device implements CountedConnection {
  readonly remote: string
  readonly host: string
  clientId: string | null = null
  session: Session | null = null
  /** The authenticated user. */
  principal: Principal = ANONYMOUS
  permissions: TopicPermissions = ALL_PERMISSIONS
  /**
   * The monotonic time from which the keep-alive is measured. It is reset by each received packet,
   * and when a pause in reading must not count as idle time.
   */
  lastActiveMs: number
  readonly link: PacketLink
  readonly #context: ConnectionContext
  readonly #intake: Intake
  readonly #socket: Socket
  readonly #maxPacketBytes: number
  /**
   * In the state 'rejected', the rejection is sent after a delay. In the state 'gone', the
   * connection has released its session.
   */
  #state: 'new' | 'rejected' | 'connected' | 'gone' = 'new'
  #will: Will | undefined
  #isBridge = false
  #keepAliveMs = 0
  /**
   * The current timer: the CONNECT timeout, the delay before a rejection, or the keep-alive check.
   */
  #deadline: Deadline | undefined
  #authDeadline: Deadline | undefined
  #meter: QuotaMeter | undefined
  /** Set while a quota is exceeded. */
  #throttle: { readonly untilMs: number; readonly end: Deadline } | undefined
  /**
   * Kafka topics that do not exist yet and whose creation has already been charged to the quota.
   */
  readonly #creatingTopics = new Set<string>()
  /**
   * The number of packets requiring a response that the client has sent since the unsent output to
   * it reached MAX_UNSENT_BYTES.
   */
  #unreadResponses = 0
  readonly #elapsedMs = (): number => this.#context.clock.monotonic() - this.lastActiveMs

  /** `left` is called when the connection has closed. */
  constructor(socket: Socket, context: ConnectionContext, left: () => void) {
    this.#context = context
    this.#socket = socket
    this.#maxPacketBytes = context.maxPacketBytes()
    this.remote = `${socket.remote.host}:${socket.remote.port}`
    this.host = socket.remote.host
    this.link = new PacketLink({
      clock: context.clock,
      format: context.format,
      counts: context.counts,
      maxPacketBytes: this.#maxPacketBytes,
      received: (packet) => this.#onPacket(packet),
      malformed: (error) => this.#onMalformedPacket(error),
      closed: (reason) => {
        this.#onClosed(reason)
        left()
      },
      drained: () => this.session?.progress(),
    })
    this.#intake = new Intake(this.link, {
      forwarder: context.forwarder,
      maxMessages: MAX_WAITING_MESSAGES,
      deadLetterCode: context.deadLetterCode,
    })
    this.lastActiveMs = context.clock.monotonic()
    // The TLS handshake has its own timeout, so the CONNECT timeout starts after it.
    if (socket.whenSecured === undefined) this.#awaitConnect()
    else socket.whenSecured(() => this.#awaitConnect())
    this.link.attach(socket)
  }

  #awaitConnect(): void {
    const { clock, deadlines } = this.#context
    const late = (): void =>
      this.link.destroy(`no CONNECT packet was received within ${CONNECT_TIMEOUT_MS / 1000} s`)
    this.#deadline = deadlines.set(clock.monotonic() + CONNECT_TIMEOUT_MS, late)
  }

  #cancelDeadline(): void {
    if (this.#deadline !== undefined) this.#context.deadlines.cancel(this.#deadline)
  }

  isServing(): boolean {
    return !this.link.isClosed()
  }

  isPaused(): boolean {
    return this.#intake.isPaused()
  }

  reject(reason: string): void {
    this.#disconnect(REASONS.SERVER_BUSY, reason)
  }

  /** Disconnects the client because another connection has taken over its client ID. */
  replace(): void {
    this.#disconnect(REASONS.SESSION_TAKEN_OVER, 'another connection has the same client id')
  }

  /**
   * Closes the connection. The reason can be sent to the client only in MQTT 5, and only after
   * CONNACK.
   */
  #disconnect(reasonCode: number, reason: string): void {
    if (this.link.version === 5 && this.#state === 'connected' && !this.link.isClosed()) {
      this.link.endWith('disconnect', reasonCode, reason)
      this.#context.note(this, `was disconnected: ${reason}`)
    } else this.link.destroy(reason)
    this.#releaseSession()
  }

  #onMalformedPacket({ reasonCode, message }: MalformedPacket): void {
    const advice = reasonCode === REASONS.PACKET_TOO_LARGE ? ' (see message.max.bytes)' : ''
    if (this.#state !== 'new') return this.#disconnect(reasonCode, message + advice)
    if (reasonCode !== REASONS.UNSUPPORTED_PROTOCOL_VERSION) {
      return this.#disconnect(
        reasonCode,
        `the connection did not start with an MQTT CONNECT packet (${message})`,
      )
    }
    this.#context.note(this, `was rejected: ${message}`)
    this.#sendRejection(reasonCode, message)
  }

  /** Acknowledges the messages already received, closes the connection and publishes the will. */
  drain(): Promise<void> {
    return new Promise((resolve) =>
      this.#intake.drain(() => {
        if (this.link.version === 5 && this.#state === 'connected') {
          this.link.endWith(
            'disconnect',
            REASONS.SERVER_SHUTTING_DOWN,
            'the broker is shutting down',
          )
        } else this.link.end()
        this.#releaseSession()
        resolve()
      }),
    )
  }

  #onPacket(packet: ReceivedPacket): void {
    if (this.#state === 'rejected') return
    this.lastActiveMs = this.#context.clock.monotonic()
    const violation = violationOf(packet)
    if (violation !== undefined) {
      this.#disconnect(REASONS.PROTOCOL_ERROR, violation)
      return
    }
    if (this.session === null) {
      if (packet.cmd === 'connect') this.#connect(packet)
      else this.link.destroy(`the first packet is ${packet.cmd.toUpperCase()}, not CONNECT`)
      return
    }
    if (this.link.unsent() < MAX_UNSENT_BYTES) this.#unreadResponses = 0
    else if (needsResponse(packet) && ++this.#unreadResponses > MAX_UNREAD_RESPONSES) {
      this.link.destroy('the client keeps sending packets without reading the responses')
      return
    }
    this.#serve(packet, this.session)
    this.#throttleFor(this.#meter?.recordRequestTime(this.#elapsedMs))
  }

  /**
   * Stops reading from the connection for `ms`, up to MAX_THROTTLE_MS. MQTT has no other way to
   * throttle a client.
   */
  #throttleFor(ms = 0): void {
    if (ms === 0 || this.link.isClosed()) return
    const { clock, deadlines } = this.#context
    const untilMs = clock.monotonic() + Math.min(ms, MAX_THROTTLE_MS)
    if (this.#throttle !== undefined) {
      if (untilMs <= this.#throttle.untilMs) return
      deadlines.cancel(this.#throttle.end)
    }
    const end = deadlines.set(untilMs, () => {
      this.#throttle = undefined
      // The client's packets were waiting in the socket, so the pause does not count against the
      // keep-alive.
      this.lastActiveMs = clock.monotonic()
      this.#intake.throttle(false)
    })
    this.#throttle = { untilMs, end }
    this.#intake.throttle(true)
  }

  #serve(packet: ReceivedPacket, session: Session): void {
    switch (packet.cmd) {
      case 'publish':
        this.#publish(packet, session)
        break
      case 'puback':
        if (!session.acknowledged(packet.messageId!)) {
          this.#disconnect(REASONS.PROTOCOL_ERROR, 'the client sent PUBACK for a QoS 2 message')
        }
        break
      case 'pubrec':
        if (!session.received(packet.messageId!, packet.reasonCode ?? REASONS.SUCCESS)) {
          this.#disconnect(REASONS.PROTOCOL_ERROR, 'the client sent PUBREC for a QoS 1 message')
        }
        break
      case 'pubcomp':
        session.completed(packet.messageId!)
        break
      case 'pubrel': {
        const isKnown = session.unreleased.delete(packet.messageId!)
        const reasonCode = isKnown ? REASONS.SUCCESS : REASONS.PACKET_IDENTIFIER_NOT_FOUND
        this.link.send({ cmd: 'pubcomp', messageId: packet.messageId!, reasonCode })
        break
      }
      case 'subscribe':
        void this.#subscribe(packet, session)
        break
      case 'unsubscribe':
        void this.#unsubscribe(packet.messageId!, packet.unsubscriptions, session)
        break
      case 'pingreq':
        this.link.send({ cmd: 'pingresp' })
        break
      case 'disconnect':
        this.#handleDisconnect(session, packet.reasonCode, packet.ofFive?.sessionExpirySeconds)
        break
      default:
        this.#disconnect(
          REASONS.PROTOCOL_ERROR,
          `the client sent an unexpected ${packet.cmd.toUpperCase()} packet`,
        )
    }
  }

  #handleDisconnect(session: Session, reasonCode = 0, expirySeconds = session.expirySeconds): void {
    if (session.expirySeconds === 0 && expirySeconds > 0) {
      return this.#disconnect(
        REASONS.PROTOCOL_ERROR,
        'A DISCONNECT packet cannot set a non-zero Session Expiry Interval if the CONNECT ' +
          'packet set the interval to 0',
      )
    }
    session.expirySeconds = expirySeconds
    session.stored = undefined
    if (reasonCode === REASONS.SUCCESS) this.#will = undefined
    this.link.end()
    this.#releaseSession()
  }

  #connect(packet: ConnectPacket): void {
    const { clientId, ofFive } = packet
    const isClean = packet.clean === true
    this.clientId = clientId
    if (ofFive !== undefined) this.link.useMqtt5(ofFive)
    if (ofFive === undefined && clientId === '' && !isClean) {
      this.#context.note(this, 'was rejected: a persistent session requires a client id')
      return this.#sendRejection(REASONS.CLIENT_IDENTIFIER_NOT_VALID, '')
    }
    if (ofFive?.authenticationMethod !== undefined) {
      const why = 'enhanced authentication is not supported; use a user name and password'
      return this.#reject(REASONS.BAD_AUTHENTICATION_METHOD, why)
    }
    if (!this.#authenticate(packet)) return
    const expirySeconds = ofFive ? (ofFive.sessionExpirySeconds ?? 0) : isClean ? 0 : NEVER_EXPIRES
    const opened = this.#context.open(this, clientId, { isClean, expirySeconds })
    if (opened === undefined) {
      this.#reject(REASONS.CLIENT_IDENTIFIER_NOT_VALID, 'the client id belongs to another user')
    } else this.#accept(packet, opened)
  }

  #accept(packet: ConnectPacket, { session, isPresent }: OpenedSession): void {
    const { clientId } = packet
    this.#state = 'connected'
    this.session = session
    this.#will = this.#willOf(packet)
    this.#isBridge = packet.bridgeMode === true
    this.#cancelDeadline()
    this.#keepAliveMs = (packet.keepalive ?? 0) * 1500
    this.#watchKeepAlive()
    this.#nameIfNoLocal(session)
    const assigned = clientId === '' && { assignedClientIdentifier: session.clientId }
    const codes = { returnCode: 0, reasonCode: REASONS.SUCCESS, sessionPresent: isPresent }
    const properties = { ...LIMITS, maximumPacketSize: this.#maxPacketBytes, ...assigned }
    this.link.send({ cmd: 'connack', ...codes, properties })
    this.#meter = this.#context.guard?.meterOf?.(this.principal, clientId)
    session.connect(this.link, this.permissions, this.#meter)
    // Apply any throttle left from earlier connections, so that reconnecting does not bypass the
    // quota.
    this.#throttleFor(this.#meter?.produced(0))
  }

  #willOf({ will, willProperties = NO_PROPERTIES }: ConnectPacket): Will | undefined {
    if (will === undefined) return undefined
    const { topic, qos = 0, retain = false } = will
    // Copy the payload, because it is a view of the receive buffer.
    const payload = copyUnpooled(will.payload)
    const { mayCreate } = this.#intake
    const message = { topic, payload, qos, retain, headers: headersOf(willProperties), mayCreate }
    const publish = (): void => {
      const missing = this.#admit(message, willProperties)
      const { publisher } = this.#intake
      const named = publisher ? { ...message, headers: [...message.headers, publisher] } : message
      if (missing === undefined) this.#context.forwarder.forward(named, () => undefined)
      else
        this.#context.note(
          this,
          `has a will message that was not published: not authorized to ${missing} the Kafka ` +
            `topic for ${topic}`,
        )
    }
    return { delaySeconds: willProperties.willDelaySeconds ?? 0, publish }
  }

  /**
   * Adds the client ID as a header to this client's messages while it has a No Local subscription.
   * Messages pass through Kafka, so only a header can identify their publisher.
   */
  #nameIfNoLocal({ hasNoLocal, clientId }: Session): void {
    this.#intake.publisher = hasNoLocal
      ? { key: PUBLISHER_HEADER, value: copyUnpooled(clientId) }
      : undefined
  }

  /** Authenticates the client. Returns false if it was rejected. */
  #authenticate({ username, password, clientId }: ConnectPacket): boolean {
    const { guard } = this.#context
    if (guard === undefined) return true
    const { peerCertificate, remote } = this.#socket
    const login = { username, password: password?.toString(), peerCertificate }
    const principal = guard.identify(login)
    if (principal !== undefined) {
      this.principal = principal
      this.permissions = guard.permissionsOf(principal, remote.host)
      this.#intake.mayCreate =
        guard.creatorOf?.(principal, remote.host, clientId) ?? this.permissions.mayCreate
      if (guard.loginMs !== undefined) this.#setAuthDeadline(guard.loginMs)
      return true
    }
    // A user name without a password counts as a wrong password.
    if (username === undefined) this.#reject(REASONS.NOT_AUTHORIZED, 'authentication is required')
    else this.#reject(REASONS.BAD_USER_NAME_OR_PASSWORD, 'the user name or password is wrong')
    return false
  }

  #setAuthDeadline(ms: number): void {
    const { clock, deadlines } = this.#context
    this.#authDeadline = deadlines.set(clock.monotonic() + ms, () =>
      this.#disconnect(
        REASONS.MAXIMUM_CONNECT_TIME,
        `the client authenticated more than ${ms} ms ago (connections.max.reauth.ms)`,
      ),
    )
  }

  #reject(reasonCode: number, why: string): void {
    const { clock, deadlines, note } = this.#context
    this.#state = 'rejected'
    note(this, `was rejected: ${why}`)
    this.#cancelDeadline()
    const later = clock.monotonic() + REJECTION_DELAY_MS
    this.#deadline = deadlines.set(later, () => this.#sendRejection(reasonCode, why))
  }

  #sendRejection(reasonCode: number, why: string): void {
    if (this.link.version === 5) return this.link.endWith('connack', reasonCode, why)
    this.link.send({ cmd: 'connack', returnCode: RETURN_CODES[reasonCode]!, sessionPresent: false })
    this.link.end()
  }

  /** Closes a silent connection after one and a half times its keep-alive [MQTT-3.1.2-24]. */
  #watchKeepAlive(): void {
    if (this.#keepAliveMs === 0) return
    const { clock, deadlines } = this.#context
    const dueAt = this.lastActiveMs + this.#keepAliveMs
    this.#deadline = deadlines.set(dueAt, () => {
      // While reading is paused, the client's packets wait in the socket, so the client does not
      // count as idle. The same holds while this process is suspended.
      const now = clock.monotonic()
      if (this.#intake.isPaused() || wasSuspended(now - dueAt)) this.lastActiveMs = now
      if (now - this.lastActiveMs < this.#keepAliveMs) this.#watchKeepAlive()
      else this.#disconnect(REASONS.KEEP_ALIVE_TIMEOUT, 'the keep-alive timed out')
    })
  }

  #publish(packet: Publish, session: Session): void {
    const missing = this.#admit(packet, packet.ofFive)
    if (missing !== undefined) {
      const why = `not authorized to ${missing} the Kafka topic for ${packet.topic}`
      // MQTT 3.1.1 has no reason codes and QoS 0 has no acknowledgement, so the only way to report
      // the error is to disconnect [MQTT-3.3.5-2].
      if (this.link.version === 4 || packet.qos === 0)
        return this.#disconnect(REASONS.NOT_AUTHORIZED, why)
      this.#context.note(this, `published a message that was rejected: ${why}`)
      return this.#intake.pass(packet, REASONS.NOT_AUTHORIZED)
    }
    if (packet.qos === 2) this.#receiveQos2(packet, session)
    else this.#intake.take(packet)
  }

  /**
   * Receives a QoS 2 message and ignores its duplicates. Receive Maximum is not enforced: MQTT.js
   * ignores it, and after a disconnect it would publish everything again. `session.unreleased` is
   * still bounded, because there are only 65,535 packet identifiers.
   */
  #receiveQos2(packet: Publish, session: Session): void {
    const { messageId } = packet
    const repeat = (): void => this.link.acknowledge(messageId, 2)
    // A known identifier means that the device missed the PUBREC. The message is already in Kafka
    // or is being written.
    const known = session.unreleased.get(messageId)
    if (known === 'in Kafka') repeat()
    else if (known !== undefined) known.push(repeat)
    else {
      const repeats: (() => void)[] = []
      session.unreleased.set(messageId, repeats)
      this.#intake.take(packet, () => {
        session.unreleased.set(messageId, 'in Kafka')
        for (const run of repeats) run()
      })
    }
  }

  /**
   * Authorizes a message and charges it to the quotas. Returns the missing permission if the client
   * is not authorized.
   */
  #admit(
    message: Pick<MqttMessage, 'topic' | 'payload' | 'retain'>,
    properties: Properties,
  ): 'write to' | 'create' | undefined {
    const { guard, forwarder, retained } = this.#context
    if (guard === undefined) return undefined
    const topics = forwarder.destinations.topicsOf(message.topic)
    if (!topics.every((topic) => this.permissions.mayWrite(topic))) return 'write to'
    const replaced = message.retain ? retained.sourceOf(message.topic) : undefined
    const isOfRoute = replaced !== undefined && !forwarder.isDeadLetterTopic(replaced)
    if (isOfRoute && !this.permissions.mayWrite(replaced)) return 'write to'
    if (!topics.every((topic) => this.#admitCreation(topic))) return 'create'
    const bytes = message.topic.length + message.payload.length + bytesOf(headersOf(properties))
    this.#throttleFor(this.#meter?.produced(bytes * topics.length))
    return undefined
  }

  /**
   * Charges the creation of a missing topic to the quota. Returns false if the client may not
   * create it.
   */
  #admitCreation(topic: string): boolean {
    const { guard, forwarder } = this.#context
    // The MQTT server owns the dead-letter topic, so its creation is not charged to the client.
    const partitions = forwarder.isDeadLetterTopic(topic)
      ? 0
      : (guard?.partitionsToCreate?.(topic) ?? 0)
    if (partitions === 0) this.#creatingTopics.delete(topic)
    else if (!this.permissions.mayCreate(topic)) return false
    else if (!this.#creatingTopics.has(topic)) {
      if (this.#creatingTopics.size >= MAX_WAITING_MESSAGES) this.#creatingTopics.clear()
      this.#creatingTopics.add(topic)
      this.#throttleFor(this.#meter?.recordMutations(partitions))
    }
    return true
  }

  /**
   * Handles SUBSCRIBE. SUBACK is sent once no matching message can be missed, and retained messages
   * follow it. Never rejects.
   */
  async #subscribe(packet: SubscribePacket, session: Session): Promise<void> {
    const { topicMapper, sessions, note } = this.#context
    const { granted, codes } = grantsOf(packet, session, {
      topicMapper,
      isBridge: this.#isBridge,
      rejected: (filter, why) => note(this, `could not subscribe to ${filter}: ${why}`),
    })
    const subscribed = sessions.subscribe(session, granted)
    this.#nameIfNoLocal(session)
    await subscribed
    // MQTT 3.1.1 has a single return code for all failures.
    const returnCodes = codes.map((code) =>
      this.link.version === 4 && isFailure(code) ? 0x80 : code,
    )
    this.link.send({ cmd: 'suback', messageId: packet.messageId!, granted: returnCodes })
    session.progress(sessions.sharesOf(granted.keys()))
  }

  /** Handles UNSUBSCRIBE. Never rejects. */
  async #unsubscribe(messageId: number, filters: string[], session: Session): Promise<void> {
    const ended = new Set<string>()
    const granted = filters.map((filter) => {
      const isThere = session.subscriptions.has(filter) && !ended.has(filter)
      ended.add(filter)
      return isThere ? REASONS.SUCCESS : REASONS.NO_SUBSCRIPTION_EXISTED
    })
    await this.#context.sessions.unsubscribe(session, filters)
    this.#nameIfNoLocal(session)
    this.link.send({ cmd: 'unsuback', messageId, granted })
  }

  /**
   * Releases the session and the client ID without waiting for the socket to close. If the will
   * message waited for that, it could be published after the messages of the client's next
   * connection.
   */
  #releaseSession(): void {
    if (this.#state !== 'connected') return
    const session = this.session!
    this.#state = 'gone'
    this.session = null
    this.#context.left(this)
    this.#context.sessions.leave(session, this.#will)
  }

  #onClosed(reason: string | null): void {
    const { deadlines, closed, note } = this.#context
    for (const deadline of [this.#deadline, this.#authDeadline, this.#throttle?.end]) {
      if (deadline !== undefined) deadlines.cancel(deadline)
    }
    this.#releaseSession()
    // Do not log health checks, which connect and close without sending anything.
    if (reason !== null && !this.link.hasLeftSilently()) note(this, `was disconnected: ${reason}`)
    closed(this)
  }
}

function needsResponse(packet: ReceivedPacket): boolean {
  if (packet.cmd === 'publish') return packet.qos !== 0
  return packet.cmd !== 'puback' && packet.cmd !== 'pubcomp'
}
