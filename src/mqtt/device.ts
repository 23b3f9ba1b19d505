// One connection of a device or subscriber to our own MQTT port: the server's side of MQTT 3.1.1. A
// message is acknowledged when Kafka has it; what a client subscribes to comes by its session.
import type { Clock } from '../../base/clock.ts'
import type { Deadline, Deadlines } from '../../base/deadlines.ts'
import type { Occupant } from '../net/connection-count.ts'
import type { Socket } from '../net/network.ts'
import { ANONYMOUS, type Principal } from '../net/session.ts'
import type { Appearances } from './appearances.ts'
import type { Forwarder } from './forwarder.ts'
import { ALL_RIGHTS, type Guard, type Meter, type TopicRights } from './guard.ts'
import { Intake } from './intake.ts'
import {
  MAX_PACKET_BYTES,
  MAX_SUBSCRIPTIONS,
  MAX_UNSENT_BYTES,
  MAX_UNTAKEN_ANSWERS,
  MAX_WAITING_MESSAGES,
} from './limits.ts'
import { PacketLink } from './packet-link.ts'
import type {
  IConnectPacket,
  IPublishPacket,
  ISubscribePacket,
  Packet,
  PacketFormat,
} from './packets.ts'
import type { Session } from './session.ts'
import type { Opened, Sessions } from './sessions.ts'
import { invalidFilter } from './topic-filter.ts'
import { violationOf } from './violations.ts'

/** What the connections of a port share. */
export interface Surroundings {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly format: PacketFormat
  readonly forwarder: Forwarder
  readonly sessions: Sessions
  readonly appearances: Appearances
  /** undefined: everybody may connect. */
  readonly guard: Guard | undefined
  /** The session of a client, which any other connection with its id loses. undefined: the id
   * belongs to another user. */
  readonly open: (device: Device, clientId: string, isClean: boolean) => Opened | undefined
  readonly closed: (device: Device) => void
  /** Something about a client that its owner should know. */
  readonly note: (device: Device, line: string) => void
}

const CONNECT_TIMEOUT_MS = 10_000
/** A device that has left is not seen while it waits. A Kafka client is closed as idle by then. */
const LONGEST_WAIT_MS = 600_000
const ACCEPTED = 0
const IDENTIFIER_REJECTED = 2
const BAD_USER_NAME_OR_PASSWORD = 4
const NOT_AUTHORIZED = 5
/** Who tries passwords gets no further this way than at the other listeners. */
const REFUSAL_DELAY_MS = 100
const SUBSCRIPTION_REFUSED = 0x80
/** CONNACK of MQTT 5: unsupported protocol version. */
const NO_MQTT_5 = Buffer.of(0x20, 3, 0, 0x84, 0)

const NO_LOGIN = 'was refused: it has to log in'

export class Device implements Occupant {
  readonly remote: string
  clientId: string | null = null
  session: Session | null = null
  /** Who has logged in. */
  principal: Principal = ANONYMOUS
  rights: TopicRights = ALL_RIGHTS
  /** Monotonic time of its last packet. */
  lastActiveMs: number
  readonly link: PacketLink
  readonly #around: Surroundings
  readonly #intake: Intake
  readonly #socket: Socket
  /** It is told so after a while. */
  #isRefused = false
  #will: IConnectPacket['will'] | null = null
  #keepAliveMs = 0
  /** For CONNECT, for the answer to a refused one, or for the keep-alive. */
  #deadline: Deadline | undefined
  #loginEnd: Deadline | undefined
  #meter: Meter | undefined
  /** Set while a quota is exceeded. */
  #throttle: { readonly untilMs: number; readonly end: Deadline } | undefined
  /** Kafka topics whose creation was counted, until they are there. */
  readonly #creating = new Set<string>()
  /** Packets that it has sent since its socket is full, and that are answered. */
  #untaken = 0
  readonly #elapsedMs = (): number => this.#around.clock.monotonic() - this.lastActiveMs

  /** `left` is called when the connection has closed. */
  constructor(socket: Socket, around: Surroundings, left: () => void) {
    this.#around = around
    this.#socket = socket
    this.remote = `${socket.remote.host}:${socket.remote.port}`
    this.link = new PacketLink({
      clock: around.clock,
      format: around.format,
      maxPacketBytes: MAX_PACKET_BYTES,
      received: (packet, bytes) => this.#received(packet, bytes),
      closed: (reason) => {
        this.#closed(reason)
        left()
      },
      drained: () => this.session?.progress(),
    })
    this.#intake = new Intake(this.link, around.forwarder)
    this.lastActiveMs = around.clock.monotonic()
    // A TLS handshake has a time of its own.
    if (socket.whenSecured === undefined) this.#awaitConnect()
    else socket.whenSecured(() => this.#awaitConnect())
    this.link.attach(socket)
  }

  #awaitConnect(): void {
    const { clock, deadlines } = this.#around
    const late = (): void => this.link.destroy(`no CONNECT within ${CONNECT_TIMEOUT_MS / 1000} s`)
    this.#deadline = deadlines.set(clock.monotonic() + CONNECT_TIMEOUT_MS, late)
  }

  #cancelDeadline(): void {
    if (this.#deadline !== undefined) this.#around.deadlines.cancel(this.#deadline)
  }

  isServing(): boolean {
    return !this.link.isClosed()
  }

  refuse(reason: string): void {
    this.link.destroy(reason)
  }

  /** Another connection has taken the client id over. */
  replace(): void {
    this.link.destroy('another connection has the same client id')
  }

  /** Acknowledges what was read, then closes. */
  drain(): Promise<void> {
    // The device has not failed: its will is not due.
    this.#will = null
    return new Promise((resolve) =>
      this.#intake.drain(() => {
        this.link.end()
        resolve()
      }),
    )
  }

  #received(packet: Packet, bytes: Buffer): void {
    if (this.#isRefused) return
    this.lastActiveMs = this.#around.clock.monotonic()
    const violation = violationOf(packet, bytes)
    if (violation !== undefined) {
      this.link.destroy(violation)
      return
    }
    if (this.session === null) {
      if (packet.cmd === 'connect') this.#connect(packet)
      else this.link.destroy(`the first packet is ${packet.cmd.toUpperCase()}, not CONNECT`)
      return
    }
    if (this.link.unsent() < MAX_UNSENT_BYTES) this.#untaken = 0
    else if (isAnswered(packet) && ++this.#untaken > MAX_UNTAKEN_ANSWERS) {
      this.link.destroy('it does not take the answers to its packets')
      return
    }
    this.#serve(packet, this.session)
    this.#wait(this.#meter?.served(this.#elapsedMs))
  }

  /** Nothing more is read for so long: MQTT has no other way to slow a device down. */
  #wait(ms = 0): void {
    if (ms === 0 || this.link.isClosed()) return
    const { clock, deadlines } = this.#around
    const untilMs = clock.monotonic() + Math.min(ms, LONGEST_WAIT_MS)
    if (this.#throttle !== undefined) {
      if (untilMs <= this.#throttle.untilMs) return
      deadlines.cancel(this.#throttle.end)
    }
    const end = deadlines.set(untilMs, () => {
      this.#throttle = undefined
      // Its packets have waited in the socket.
      this.lastActiveMs = clock.monotonic()
      this.#intake.throttle(false)
    })
    this.#throttle = { untilMs, end }
    this.#intake.throttle(true)
  }

  #serve(packet: Packet, session: Session): void {
    switch (packet.cmd) {
      case 'publish':
        this.#publish(packet, session)
        break
      case 'puback':
        session.acknowledged(packet.messageId!)
        break
      case 'pubrel':
        session.unreleased.delete(packet.messageId!)
        this.link.send({ cmd: 'pubcomp', messageId: packet.messageId! })
        break
      case 'subscribe':
        void this.#subscribe(packet, session)
        break
      case 'unsubscribe':
        void this.#around.sessions.unsubscribe(session, packet.unsubscriptions).then(() => {
          this.link.send({ cmd: 'unsuback', messageId: packet.messageId!, granted: [] })
        })
        break
      case 'pingreq':
        this.link.send({ cmd: 'pingresp' })
        break
      case 'disconnect':
        this.#will = null
        this.link.end()
        break
      default:
        this.link.destroy(`a client does not send ${packet.cmd.toUpperCase()} here`)
    }
  }

  #connect(packet: IConnectPacket): void {
    const { around, clientId, isClean } = {
      around: this.#around,
      clientId: packet.clientId,
      isClean: packet.clean === true,
    }
    this.clientId = clientId
    if (packet.protocolVersion === 5) {
      this.link.sendBytes(NO_MQTT_5)
      this.link.end()
      around.note(this, 'speaks MQTT 5; MQTT 3.1.1 is served, which most clients have as a setting')
      return
    }
    if (clientId === '' && !isClean) {
      this.link.send({ cmd: 'connack', returnCode: IDENTIFIER_REJECTED, sessionPresent: false })
      this.link.end()
      around.note(this, 'wants its session kept, but has no client id')
      return
    }
    if (!this.#logIn(packet)) return
    const opened = around.open(this, clientId, isClean)
    if (opened === undefined) {
      this.#refuse(IDENTIFIER_REJECTED, 'was refused: its client id belongs to another user')
      return
    }
    this.#will = packet.will ?? null
    // The payload is a view of what arrived.
    if (this.#will !== null) this.#will.payload = Buffer.from(this.#will.payload)
    this.#cancelDeadline()
    this.#keepAliveMs = (packet.keepalive ?? 0) * 1500
    this.#watch()
    const { session, isPresent } = opened
    this.session = session
    this.link.send({ cmd: 'connack', returnCode: ACCEPTED, sessionPresent: isPresent })
    this.#meter = around.guard?.meterOf?.(this.principal, clientId)
    session.connect(this.link, this.rights, this.#meter)
    // A new connection is no way round what the ones before have used up.
    this.#wait(this.#meter?.produced(0))
  }

  /** False: it is refused. */
  #logIn({ username, password, clientId }: IConnectPacket): boolean {
    const { guard } = this.#around
    if (guard === undefined) return true
    const { peerCertificate, remote } = this.#socket
    const login = { username, password: password?.toString(), peerCertificate }
    const principal = guard.identify(login)
    if (principal !== undefined) {
      this.principal = principal
      this.rights = guard.rightsOf(principal, remote.host)
      this.#intake.mayCreate =
        guard.creatorOf?.(principal, remote.host, clientId) ?? this.rights.mayCreate
      if (guard.loginMs !== undefined) this.#limitLogin(guard.loginMs)
      return true
    }
    const isNamed = username !== undefined
    const code = isNamed ? BAD_USER_NAME_OR_PASSWORD : NOT_AUTHORIZED
    this.#refuse(code, isNamed ? 'was refused: its user name or password is wrong' : NO_LOGIN)
    return false
  }

  #limitLogin(ms: number): void {
    const { clock, deadlines } = this.#around
    this.#loginEnd = deadlines.set(clock.monotonic() + ms, () =>
      this.link.destroy(`its login is older than ${ms} ms (connections.max.reauth.ms)`),
    )
  }

  #refuse(returnCode: number, line: string): void {
    const { clock, deadlines, note } = this.#around
    this.#isRefused = true
    note(this, line)
    this.#cancelDeadline()
    this.#deadline = deadlines.set(clock.monotonic() + REFUSAL_DELAY_MS, () => {
      this.link.send({ cmd: 'connack', returnCode, sessionPresent: false })
      this.link.end()
    })
  }

  /** Closes a silent connection after one and a half times its keep-alive [MQTT-3.1.2-24]. */
  #watch(): void {
    if (this.#keepAliveMs === 0) return
    const { clock, deadlines } = this.#around
    this.#deadline = deadlines.set(this.lastActiveMs + this.#keepAliveMs, () => {
      // While it is not read its packets wait in the socket.
      if (this.#intake.isPaused()) this.lastActiveMs = clock.monotonic()
      if (clock.monotonic() - this.lastActiveMs < this.#keepAliveMs) this.#watch()
      else this.link.destroy('it was silent for longer than its keep-alive')
    })
  }

  #publish(packet: IPublishPacket, session: Session): void {
    const missing = this.#admit(packet)
    if (missing !== undefined) {
      // Otherwise MQTT 3.1.1 leaves only a false acknowledgement [MQTT-3.3.5-2].
      this.link.destroy(`it may not ${missing} the topic behind ${packet.topic}`)
      return
    }
    if (packet.qos !== 2) {
      this.#intake.take(packet)
      return
    }
    const messageId = packet.messageId!
    const repeat = (): void => this.link.acknowledge(messageId, 2)
    // The device has not seen PUBREC: the message is in Kafka already, or on its way.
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

  /** Counts a message against the quotas, or returns the right that is missing for it. */
  #admit(message: Pick<IPublishPacket, 'topic' | 'payload'>): 'write to' | 'create' | undefined {
    const { guard, forwarder } = this.#around
    if (guard === undefined) return undefined
    const topic = forwarder.topicOf(message.topic)
    if (!this.rights.mayWrite(topic)) return 'write to'
    // The topic of dead letters is the port's own.
    const partitions = forwarder.isOfDeadLetters(topic)
      ? 0
      : (guard.partitionsToCreate?.(topic) ?? 0)
    if (partitions === 0) this.#creating.delete(topic)
    else if (!this.rights.mayCreate(topic)) return 'create'
    else if (!this.#creating.has(topic)) {
      if (this.#creating.size >= MAX_WAITING_MESSAGES) this.#creating.clear()
      this.#creating.add(topic)
      this.#wait(this.#meter?.created(partitions))
    }
    this.#wait(this.#meter?.produced(message.topic.length + message.payload.length))
    return undefined
  }

  /** Never rejects. SUBACK comes when nothing more is missed; retained messages follow it. */
  async #subscribe(packet: ISubscribePacket, session: Session): Promise<void> {
    const filters = new Map<string, 0 | 1>()
    const granted = packet.subscriptions.map(({ topic, qos }) => {
      const isKnown = session.subscriptions.has(topic) || filters.has(topic)
      const count = session.subscriptions.size + filters.size
      const isShared = topic.startsWith('$share/')
      if (
        invalidFilter(topic) !== undefined ||
        isShared ||
        (!isKnown && count >= MAX_SUBSCRIPTIONS)
      ) {
        this.#around.note(this, `was refused the subscription to ${topic}`)
        return SUBSCRIPTION_REFUSED
      }
      // With a wildcard each record is looked at when it comes.
      const isWide = /[+#]/.test(topic)
      const behind = isWide ? [] : this.#around.appearances.topicsBehind(topic)
      if (!isWide && !behind.some((kafkaTopic) => this.rights.mayRead(kafkaTopic))) {
        this.#around.note(this, `was refused the subscription to ${topic}: it may not read it`)
        return SUBSCRIPTION_REFUSED
      }
      const own = qos === 0 ? 0 : 1
      filters.set(topic, own)
      return own
    })
    await this.#around.sessions.subscribe(session, filters)
    this.link.send({ cmd: 'suback', messageId: packet.messageId!, granted })
    session.progress()
  }

  #closed(reason: string | null): void {
    const { deadlines, forwarder, closed, note } = this.#around
    for (const deadline of [this.#deadline, this.#loginEnd, this.#throttle?.end]) {
      if (deadline !== undefined) deadlines.cancel(deadline)
    }
    const will = this.#will
    this.#will = null
    if (will !== null && will !== undefined) {
      const { topic, qos = 0, retain = false } = will
      const payload = will.payload as Buffer
      const { mayCreate } = this.#intake
      const missing = this.#admit(will)
      if (missing === undefined) {
        forwarder.forward({ topic, payload, qos, retain, mayCreate }, () => undefined)
      } else note(this, `left a will, but may not ${missing} the topic behind ${topic}`)
    }
    // A health check connects and leaves.
    if (reason !== null && !this.link.hasLeftSilently()) note(this, `was disconnected: ${reason}`)
    closed(this)
  }
}

function isAnswered(packet: Packet): boolean {
  return packet.cmd !== 'puback' && (packet.cmd !== 'publish' || packet.qos !== 0)
}
