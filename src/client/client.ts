// A small client: finds brokers, speaks the versions they have, and knows who leads what. For the
// command line, tests and tools. Consumer and Producer are built on it.
import { isError } from '../../base/built-in-types.ts'
import type { Clock } from '../../base/clock.ts'
import { Deadlines } from '../../base/deadlines.ts'
import { Metadata } from '../../protocol/api/03-metadata.ts'
import { DescribeCluster } from '../../protocol/api/60-describe-cluster.ts'
import type { DraftOf, Read, Shape } from '../../protocol/schema/field.ts'
import type { Api, ResponseOf } from '../../protocol/schema/message.ts'
import { BufferPool } from '../net/buffer-pool.ts'
import type { Address, Network } from '../net/network.ts'
import { LoginRefused, LoginUnanswered } from '../net/session.ts'
import { type Peer, PeerError } from '../net/peer.ts'
import { ClientError, KafkaError } from './errors.ts'
import { Link } from './link.ts'
import { errors } from '../../protocol/errors.ts'

export interface ClientOptions {
  readonly network: Network
  readonly clock: Clock
  readonly bootstrap: readonly Address[]
  /** Requests that any broker answers go to a bootstrap address while one answers. */
  readonly prefersBootstrap?: boolean | undefined
  /** Default 'samsa'. */
  readonly clientId?: string
  /** Default 30,000. */
  readonly requestTimeoutMs?: number
  /** Time for a new connection to learn the broker's versions. Default: the request timeout. */
  readonly setupTimeoutMs?: number
}

export interface SendOptions {
  /** Default: the highest that both sides know. */
  readonly version?: number
  /** Limits the negotiated version, for a request that later versions cannot express. */
  readonly maxVersion?: number
  /** Node id, 'controller', or 'any' (default). */
  readonly to?: number | 'any' | 'controller'
  readonly timeoutMs?: number
}

export type TopicMetadata = ResponseOf<typeof Metadata>['topics'][number]
export type ClusterMetadata = ResponseOf<typeof Metadata>

/** What a client and its forks know of the cluster. */
interface Known {
  brokers: Map<number, Address>
  controllerId: number
  /** The bootstrap address that told of the brokers. */
  answered: Address | undefined
  /** Addresses that have led to a broker: one that stops answering later is down. */
  readonly reached: Set<string>
  /** Addresses that have failed, the latest last: all others are asked before them. */
  readonly failed: Set<string>
  readonly topics: Map<string, TopicMetadata>
}

/** Replies are at most this long: fetch.max.bytes and what stands around it. */
const MAX_REPLY_BYTES = 256 * 1024 * 1024
const RETRY_MS = 50
/** DescribeCluster's endpoint type. */
const CONTROLLERS = 2

/** Connects to the first bootstrap address that answers. Rejects with ClientError NO_BROKER, which
 * has a cause where something listens and ended the connection. */
export async function connectClient(options: ClientOptions): Promise<Client> {
  const client = new Client(options)
  await client.bootstrap()
  return client
}

export class Client {
  readonly clock: Clock
  readonly requestTimeoutMs: number
  readonly #options: ClientOptions
  readonly #deadlines: Deadlines
  readonly #pool = new BufferPool(1024 * 1024)
  readonly #links = new Map<string, Promise<Link>>()
  /** Connections that are not closed, also those whose broker has not answered yet. */
  readonly #peers = new Set<Peer>()
  readonly #forks = new Set<Client>()
  #parent: Client | undefined
  #known: Known = {
    brokers: new Map(),
    controllerId: -1,
    answered: undefined,
    reached: new Set(),
    failed: new Set(),
    topics: new Map(),
  }
  #isClosed = false

  constructor(options: ClientOptions) {
    this.#options = options
    this.clock = options.clock
    this.requestTimeoutMs = options.requestTimeoutMs ?? 30_000
    this.#deadlines = new Deadlines(options.clock)
  }

  /** A client of the same cluster with connections of its own, for requests that wait: a
   * connection answers in order. It is closed with this one at the latest. */
  fork(): Client {
    const fork = new Client(this.#options)
    fork.#known = this.#known
    fork.#parent = this
    fork.#isClosed = this.#isClosed
    this.#forks.add(fork)
    return fork
  }

  async bootstrap(): Promise<Link> {
    if (this.#isClosed) throw new ClientError('CLOSED', 'the client is closed')
    const failures: string[] = []
    let turnedAway: unknown
    let refusal: ClientError | undefined
    for (const address of this.#addresses()) {
      try {
        const link = await this.#link(address)
        this.#known.answered ??= address
        return link
      } catch (error) {
        if (error instanceof ClientError) throw error
        if (error instanceof PeerError && error.cause instanceof LoginRefused) {
          const what = `Authentication with ${textOf(address)} failed: ${error.cause.message}`
          refusal = new ClientError('LOGIN_REFUSED', what, error)
          if (!(error.cause instanceof LoginUnanswered)) break
        }
        if (isTurnedAway(error)) turnedAway ??= error
        failures.push(isError(error) ? error.message : String(error))
      }
    }
    if (refusal !== undefined) throw refusal
    throw new ClientError('NO_BROKER', `no broker answers (${failures.join('; ')})`, turnedAway)
  }

  /** In the order in which they are tried for a request that any broker answers. */
  #addresses(): Address[] {
    const { bootstrap, prefersBootstrap = false } = this.#options
    const brokers = this.#known.brokers.values()
    const known = prefersBootstrap ? [...bootstrap, ...brokers] : [...brokers, ...bootstrap]
    const failed = [...this.#known.failed]
    const rank = (address: Address): number => failed.indexOf(textOf(address))
    return known.toSorted((one, other) => rank(one) - rank(other))
  }

  /** Requests that any broker answers go to another one from now on. A broker that is cut off from
   * its controller keeps naming the leaders and coordinators that it knew. */
  askAnother(): void {
    if (this.#known.brokers.size < 2 || this.#options.prefersBootstrap === true) return
    this.#putLast(textOf(this.#addresses()[0]!))
  }

  #putLast(address: string): void {
    if (this.#isClosed) return
    this.#known.failed.delete(address)
    this.#known.failed.add(address)
  }

  /** One request and its reply. Error codes inside the reply are the caller's affair. Rejects with
   * PeerError or ClientError. */
  async send<Q extends Shape, R extends Shape>(
    api: Api<Q, R>,
    draft: DraftOf<Q>,
    options: SendOptions = {},
  ): Promise<Read<R>> {
    const link = await this.link(options.to)
    const { version, maxVersion, timeoutMs } = options
    return link.call({
      api,
      draft,
      ...(version === undefined ? {} : { version }),
      ...(maxVersion === undefined ? {} : { maxVersion }),
      ...(timeoutMs === undefined ? {} : { timeoutMs }),
    })
  }

  /** The connection to a node; made if it is not there. */
  async link(to: SendOptions['to'] = 'any'): Promise<Link> {
    if (to === 'any') return this.bootstrap()
    if (!this.#known.brokers.has(to === 'controller' ? this.#known.controllerId : to))
      await this.#findNodes()
    const nodeId = to === 'controller' ? this.#known.controllerId : to
    const address = this.#known.brokers.get(nodeId)
    if (address === undefined) {
      this.#forgetLeader(nodeId)
      const isLeaderless = to === -1
      const why = isLeaderless ? 'the partition has no leader' : `no broker has node id ${nodeId}`
      throw new ClientError('NO_BROKER', why)
    }
    try {
      return await this.#link(address)
    } catch (error) {
      this.#forgetLeader(nodeId)
      throw this.#unreachable(address, error)
    }
  }

  /** Notes where a broker is now. One that leads no partition of this client may move without any
   * metadata being asked for. */
  relocate(nodeId: number, address: Address): void {
    if (this.#known.brokers.has(nodeId)) this.#known.brokers.set(nodeId, address)
  }

  /** Some broker was reached at the address that the cluster names for it. */
  get hasReachedAdvertised(): boolean {
    const { brokers, reached } = this.#known
    return [...brokers.values()].some((address) => reached.has(textOf(address)))
  }

  /** The bootstrap address is that of a controller, which serves no Metadata (KIP-919). */
  async isAtControllers(): Promise<boolean> {
    return (await this.bootstrap()).range(Metadata) === undefined
  }

  async #findNodes(): Promise<void> {
    if (!(await this.isAtControllers())) return void (await this.metadata([]))
    const draft = { includeClusterAuthorizedOperations: false, endpointType: CONTROLLERS }
    const { errorCode, brokers, controllerId } = await this.send(DescribeCluster, draft)
    if (errorCode !== errors.NONE) throw new KafkaError(errorCode, 'DescribeCluster')
    this.#known.brokers = new Map(
      brokers.map(({ brokerId, host, port }) => [brokerId, { host, port }]),
    )
    this.#known.controllerId = controllerId
  }

  /** A broker that is down never answers NOT_LEADER_OR_FOLLOWER: its topics are asked for anew. */
  #forgetLeader(nodeId: number): void {
    for (const [name, { partitions }] of this.#known.topics) {
      if (partitions.some(({ leaderId }) => leaderId === nodeId)) this.forget(name)
    }
  }

  /** A broker that answers where it was asked and names an address that does not lead to it. */
  #unreachable(address: Address, error: unknown): unknown {
    const answered = this.#known.answered
    const isConnecting = error instanceof PeerError && error.code === 'CONNECT_FAILED'
    if (answered === undefined || !isConnecting || this.#known.reached.has(textOf(address)))
      return error
    const message =
      `${textOf(answered)} answered, but sends clients to ${textOf(address)} ` +
      `(advertised.listeners), where they find nobody`
    return new ClientError('UNREACHABLE', message, error)
  }

  /** Asks for metadata of these topics (null: all, []: none) and remembers it. */
  async metadata(
    topics: readonly string[] | null,
    allowAutoTopicCreation = false,
  ): Promise<ClusterMetadata> {
    const named = topics?.map((name) => ({ name })) ?? null
    const reply = await this.send(Metadata, { topics: named, allowAutoTopicCreation })
    this.#known.brokers = new Map(
      reply.brokers.map(({ nodeId, host, port }) => [nodeId, { host, port }]),
    )
    this.#known.controllerId = reply.controllerId
    for (const topic of reply.topics) {
      if (topic.name === null) continue
      if (topic.errorCode === errors.NONE) this.#known.topics.set(topic.name, topic)
      else this.#known.topics.delete(topic.name)
    }
    return reply
  }

  /** A topic whose partitions all have a leader; asks again until the request timeout. Rejects with
   * KafkaError. */
  topic(name: string, allowAutoTopicCreation = false): Promise<TopicMetadata> {
    return this.#topic(name, allowAutoTopicCreation, 'every')
  }

  /** The same with one leader at least, for those who go on with the partitions that have one. */
  topicInService(name: string, allowAutoTopicCreation = false): Promise<TopicMetadata> {
    return this.#topic(name, allowAutoTopicCreation, 'some')
  }

  async #topic(name: string, allowAutoTopicCreation: boolean, led: Led): Promise<TopicMetadata> {
    const known = this.#known.topics.get(name)
    if (known !== undefined) return known
    const deadline = this.clock.monotonic() + this.requestTimeoutMs
    for (;;) {
      const reply = await this.metadata([name], allowAutoTopicCreation)
      const found = reply.topics.find((topic) => topic.name === name)
      const code = found === undefined ? errors.UNKNOWN_TOPIC_OR_PARTITION : problemOf(found, led)
      if (found !== undefined && code === errors.NONE) return found
      this.forget(name)
      const error = new KafkaError(code, `topic ${name}`)
      const isHopeless = !error.isRetriable || (isUnknown(code) && !allowAutoTopicCreation)
      if (isHopeless || this.clock.monotonic() > deadline) throw error
      await this.sleep(RETRY_MS)
    }
  }

  /** Returns the cached metadata of a topic without sending a request. */
  cachedTopic(name: string): TopicMetadata | undefined {
    return this.#known.topics.get(name)
  }

  /** What is remembered of a topic was wrong; the next use asks again. */
  forget(topic: string): void {
    this.#known.topics.delete(topic)
  }

  /** Others have their turn: for long work. */
  pause(): Promise<void> {
    return new Promise((resolve) => this.clock.endOfTurn(resolve))
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.clock.at(this.clock.monotonic() + ms, resolve))
  }

  /** Closes every connection; requests without a reply fail with CLOSED. */
  async close(): Promise<void> {
    this.#isClosed = true
    if (this.#parent !== undefined) this.#parent.#forks.delete(this)
    for (const peer of this.#peers) peer.close()
    const forks = Array.from(this.#forks, (fork) => fork.close())
    await Promise.allSettled([...this.#links.values(), ...forks])
    this.#links.clear()
    this.#deadlines.stop()
  }

  #link(address: Address): Promise<Link> {
    if (this.#isClosed) return Promise.reject(new ClientError('CLOSED', 'the client is closed'))
    const key = textOf(address)
    const known = this.#links.get(key)
    if (known !== undefined) return known
    const options = {
      network: this.#options.network,
      clock: this.clock,
      deadlines: this.#deadlines,
      pool: this.#pool,
      address,
      clientId: this.#options.clientId ?? 'samsa',
      requestTimeoutMs: this.requestTimeoutMs,
      setupTimeoutMs: this.#options.setupTimeoutMs,
      maxFrameBytes: MAX_REPLY_BYTES,
      maxInFlight: 1000,
    }
    const opened = Link.open(options, (peer) => {
      this.#peers.add(peer)
      peer.whenClosed(() => this.#peers.delete(peer))
    })
    this.#links.set(key, opened)
    opened.then(
      (link) => {
        this.#known.reached.add(key)
        this.#known.failed.delete(key)
        link.peer.whenClosed(() => {
          this.#links.delete(key)
          this.#putLast(key)
        })
      },
      () => {
        this.#links.delete(key)
        this.#putLast(key)
      },
    )
    return opened
  }
}

function textOf({ host, port }: Address): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`
}

/** Something listens there. A listener without TLS resets the connection during the handshake. */
function isTurnedAway(error: unknown): boolean {
  if (!(error instanceof PeerError)) return false
  const { code } = (error.cause ?? {}) as { readonly code?: string }
  return ['CONNECTION_LOST', 'MALFORMED_REPLY'].includes(error.code) || code === 'ECONNRESET'
}

/** Which partitions of a topic need a leader. */
type Led = 'every' | 'some'

function problemOf(topic: TopicMetadata, led: Led): number {
  if (topic.errorCode !== errors.NONE) return topic.errorCode
  const isLed = topic.partitions[led](({ leaderId }) => leaderId >= 0)
  return isLed && topic.partitions.length > 0 ? errors.NONE : errors.LEADER_NOT_AVAILABLE
}

function isUnknown(code: number): boolean {
  return code === errors.UNKNOWN_TOPIC_OR_PARTITION || code === errors.UNKNOWN_TOPIC_ID
}
