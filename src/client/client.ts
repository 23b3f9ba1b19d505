// A small Kafka client that discovers brokers, negotiates API versions and caches partition
// leaders, like NetworkClient and Metadata in the Java client. The command line, tests and tools
// use it, and Consumer and Producer are built on it.
import { type Clock, yieldToEventLoop } from '../../base/clock.ts'
import { Deadlines } from '../../base/deadlines.ts'
import { Backoff, retry, type RetryOptions } from '../../base/retry.ts'
import { Metadata } from '../../protocol/api/03-metadata.ts'
import { SaslHandshake } from '../../protocol/api/17-sasl-handshake.ts'
import { DescribeCluster } from '../../protocol/api/60-describe-cluster.ts'
import { ENDPOINT_TYPE } from '../../protocol/codes.ts'
import type { DraftOf, Read, Shape } from '../../protocol/schema/field.ts'
import type { Api, ResponseOf } from '../../protocol/schema/message.ts'
import type { Address, Network } from '../net/network.ts'
import { type OnSilence, reportingSilence } from '../net/silence.ts'
import { type Peer, PeerError } from '../net/peer.ts'
import { ClientError, hasRetriableCode, isRetriableError, KafkaError } from './errors.ts'
import { firstLink } from './connection/first-link.ts'
import { Link } from './connection/link.ts'
import { errors } from '../../protocol/errors.ts'
import { type CommandTarget, formatAddress } from './printed-command.ts'

export interface ClientOptions {
  readonly network: Network
  readonly clock: Clock
  readonly bootstrap: readonly Address[]
  /**
   * Send requests that any broker can handle to a bootstrap address, as long as one is reachable.
   * Default: false.
   */
  readonly prefersBootstrap?: boolean | undefined
  /** How the commands in messages reach this cluster. Default: through `bootstrap`. */
  readonly target?: CommandTarget | undefined
  /** The client.id sent with every request. Default: 'samsa'. */
  readonly clientId?: string
  /** How long to wait for a response, in milliseconds (request.timeout.ms). Default: 30,000. */
  readonly requestTimeoutMs?: number | undefined
  /** How long admin requests are retried, in milliseconds. Default: the request timeout. */
  readonly patienceMs?: number
  /** For a service that retries and reports outages itself: a lost connection is not retried. */
  readonly hasOwnRetries?: boolean
  /** Called once if a request has been retried for several seconds. */
  readonly onOutage?: ((error: Error) => void) | undefined
  /** Called for each request or new connection that gets no response for several seconds. */
  readonly onSilence?: OnSilence | undefined
  /**
   * How long a new connection may take to connect and negotiate API versions, in milliseconds. By
   * default, each step is limited only by the request timeout.
   */
  readonly setupTimeoutMs?: number
}

export interface SendOptions {
  /**
   * The API version to use. Default: the highest version that both the client and the broker
   * support.
   */
  readonly version?: number
  /** Caps the negotiated version, for a request that later versions cannot express. */
  readonly maxVersion?: number
  /** Where to send the request: a node id, 'controller' or 'any'. Default: 'any'. */
  readonly to?: number | 'any' | 'controller'
  readonly timeoutMs?: number
}

export type TopicMetadata = ResponseOf<typeof Metadata>['topics'][number]
export type ClusterMetadata = ResponseOf<typeof Metadata>

/** Cached cluster state, shared between a client and its forks. */
interface ClusterCache {
  brokers: Map<number, Address>
  controllerId: number
  closedConnections: number
  /** Whether the listener needs SASL, which the client does not use. */
  needsLogin?: boolean
  /** The first address at which the client reached the cluster. */
  lastResponder: Address | undefined
  /**
   * Addresses that have been reached at least once. If such an address fails later, the broker is
   * down rather than misconfigured.
   */
  readonly reached: Set<string>
  /**
   * Addresses that have failed, with the most recent failure last. They are tried after all other
   * addresses.
   */
  readonly failed: Set<string>
  readonly topics: Map<string, { readonly found: TopicMetadata; readonly expiresAt: number }>
}

interface CachedLink {
  readonly opened: Promise<Link>
  /** Set when `opened` has resolved. */
  link?: Link
}

/** The maximum response size. It leaves room for fetch.max.bytes plus protocol overhead. */
const MAX_RESPONSE_BYTES = 256 * 1024 * 1024
/** `topic` requests older metadata again, because added partitions cause no error. */
const METADATA_MAX_AGE_MS = 5000
const REPORT_OUTAGE_MS = 3000
const CLOSES_BEFORE_SASL_CHECK = 2

/**
 * Creates a client and connects to the first reachable bootstrap address. Rejects with the
 * ClientError LOGIN_REFUSED if TLS or SASL fails, and with NO_BROKER if no address is reachable.
 * NO_BROKER has a `cause` if a server accepted the connection but then closed it or sent an invalid
 * response.
 */
export async function connectClient(options: ClientOptions): Promise<Client> {
  const client = new Client(options)
  await client.bootstrap()
  return client
}

export class Client {
  readonly clock: Clock
  readonly requestTimeoutMs: number
  readonly patienceMs: number
  readonly hasOwnRetries: boolean
  /** The monotonic time of the latest Metadata request that failed. */
  metadataFailedAt = -Infinity
  readonly #options: ClientOptions
  readonly #deadlines: Deadlines
  readonly #links = new Map<string, CachedLink>()
  /** All connections that are not closed, including those that are still being established. */
  readonly #peers = new Set<Peer>()
  readonly #forks = new Set<Client>()
  #parent: Client | undefined
  #cache: ClusterCache = {
    brokers: new Map(),
    controllerId: -1,
    closedConnections: 0,
    lastResponder: undefined,
    reached: new Set(),
    failed: new Set(),
    topics: new Map(),
  }
  #isClosed = false

  constructor(options: ClientOptions) {
    this.#options = options
    this.clock = options.clock
    this.requestTimeoutMs = options.requestTimeoutMs ?? 30_000
    this.patienceMs = options.patienceMs ?? this.requestTimeoutMs
    this.hasOwnRetries = options.hasOwnRetries ?? false
    this.#deadlines = new Deadlines(options.clock)
  }

  /**
   * Returns a client for the same cluster that has its own connections. Use it for long-running
   * requests, which would otherwise delay later requests because a connection returns responses in
   * order. Closing this client also closes its forks.
   */
  fork(): Client {
    const fork = new Client(this.#options)
    fork.#cache = this.#cache
    fork.#parent = this
    fork.#isClosed = this.#isClosed
    this.#forks.add(fork)
    return fork
  }

  async bootstrap(): Promise<Link> {
    if (this.#isClosed) throw new ClientError('CLOSED', 'The client is closed')
    const addresses = this.#addresses()
    const link = await (this.#ifOpen(addresses[0]) ??
      firstLink(addresses, {
        clock: this.clock,
        onSilence: this.#options.onSilence,
        open: (address) => this.#link(address),
        onSlow: (address) => this.#markFailed(formatAddress(address)),
      }))
    this.#cache.lastResponder ??= link.peer.address
    return link
  }

  /** Spares the requests on an open connection the alarms that a new one needs. */
  #ifOpen(address: Address | undefined): Promise<Link> | undefined {
    const known = address && this.#links.get(formatAddress(address))
    return known?.link?.isOpen() ? known.opened : undefined
  }

  /**
   * Returns the addresses in the order in which they are tried for a request that any broker can
   * handle.
   */
  #addresses(): Address[] {
    const { bootstrap, prefersBootstrap = false } = this.#options
    const brokers = this.#cache.brokers.values()
    const known = prefersBootstrap ? [...bootstrap, ...brokers] : [...brokers, ...bootstrap]
    const failed = [...this.#cache.failed]
    const rank = (address: Address): number => failed.indexOf(formatAddress(address))
    return known.toSorted((one, other) => rank(one) - rank(other))
  }

  /**
   * Switches to a different broker for requests that any broker can handle. This helps when a
   * broker is cut off from the controller and keeps returning stale leaders and coordinators.
   */
  rotateBroker(): void {
    if (this.#cache.brokers.size < 2 || this.#options.prefersBootstrap === true) return
    this.#markFailed(formatAddress(this.#addresses()[0]!))
  }

  #markFailed(address: string): void {
    if (this.#isClosed) return
    this.#cache.failed.delete(address)
    this.#cache.failed.add(address)
  }

  /**
   * Sends a request and returns the response. The caller must check the error codes in the
   * response. Rejects with PeerError or ClientError.
   */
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

  /** Returns the connection to a node, opening it if necessary. */
  async link(to: SendOptions['to'] = 'any'): Promise<Link> {
    if (to === 'any') return this.bootstrap()
    if (!this.#cache.brokers.has(to === 'controller' ? this.#cache.controllerId : to))
      await this.findNodes()
    const nodeId = to === 'controller' ? this.#cache.controllerId : to
    const address = this.#cache.brokers.get(nodeId)
    if (address === undefined) {
      this.#forgetLeader(nodeId)
      const isLeaderless = to === -1
      const why = isLeaderless
        ? 'The partition has no leader'
        : `The cluster has no available broker with node id ${nodeId}`
      throw new ClientError('NO_NODE', why)
    }
    try {
      return await (this.#ifOpen(address) ??
        reportingSilence(this.#options, () => formatAddress(address), this.#link(address)))
    } catch (error) {
      this.#forgetLeader(nodeId)
      throw this.#toUnreachableError(address, error)
    }
  }

  /**
   * Updates the address of a known broker. This is needed for coordinators, because nothing
   * triggers a metadata refresh if a broker that leads none of this client's partitions changes its
   * address.
   */
  updateAddress(nodeId: number, address: Address): void {
    if (this.#cache.brokers.has(nodeId)) this.#cache.brokers.set(nodeId, address)
  }

  /** Whether the error suggests wrong advertised.listeners, because none has ever worked. */
  isMisadvertised(error: Error): boolean {
    if (!(error instanceof ClientError) || error.code !== 'UNREACHABLE') return false
    const { brokers, reached } = this.#cache
    return ![...brokers.values()].some((address) => reached.has(formatAddress(address)))
  }

  /**
   * Asks one address for its cluster ID and brokers, by default the first that has responded. It
   * does not cache them. Resolves with undefined after an error or `timeoutMs`, or if the broker
   * is older than Apache Kafka 2.8. It sends DescribeCluster, because an extra Metadata request
   * would use up a fault rule that a test has added for the command's or its application's lookups.
   */
  identify(
    timeoutMs: number,
    address = this.#cache.lastResponder!,
  ): Promise<ResponseOf<typeof DescribeCluster> | undefined> {
    const draft = { includeClusterAuthorizedOperations: false }
    return new Promise((resolve) => {
      const alarm = this.clock.at(this.clock.monotonic() + timeoutMs, () => resolve(undefined))
      void this.#link(address)
        .then((link) => link.call({ api: DescribeCluster, draft }))
        .then(resolve, () => resolve(undefined))
        .finally(() => alarm.cancel())
    })
  }

  /**
   * Returns whether the bootstrap address belongs to a controller, which does not serve Metadata
   * requests (KIP-919).
   */
  async isControllerBootstrap(): Promise<boolean> {
    return (await this.bootstrap()).range(Metadata) === undefined
  }

  /** Looks up the nodes and the active controller again. */
  async findNodes(): Promise<void> {
    if (!(await this.isControllerBootstrap())) {
      await this.metadata([])
      return
    }
    const draft = {
      includeClusterAuthorizedOperations: false,
      endpointType: ENDPOINT_TYPE.controllers,
    }
    const { errorCode, brokers, controllerId } = await this.send(DescribeCluster, draft)
    if (errorCode !== errors.NONE) throw new KafkaError(errorCode, 'DescribeCluster')
    this.#cache.brokers = new Map(
      brokers.map(({ brokerId, host, port }) => [brokerId, { host, port }]),
    )
    this.#cache.controllerId = controllerId
  }

  /**
   * Drops the cached metadata of the topics in which this broker leads a partition. This is needed
   * because a broker that is down cannot trigger a refresh by returning NOT_LEADER_OR_FOLLOWER.
   */
  #forgetLeader(nodeId: number): void {
    for (const [name, { found }] of this.#cache.topics) {
      if (found.partitions.some(({ leaderId }) => leaderId === nodeId)) this.invalidateTopic(name)
    }
  }

  /**
   * Turns a connection failure into an UNREACHABLE error if the cluster was reached but this
   * advertised address never was. Returns other errors unchanged.
   */
  #toUnreachableError(address: Address, error: unknown): unknown {
    const lastResponder = this.#cache.lastResponder
    const isConnecting = error instanceof PeerError && error.code === 'CONNECT_FAILED'
    if (
      lastResponder === undefined ||
      !isConnecting ||
      this.#cache.reached.has(formatAddress(address))
    )
      return error
    const message =
      `Connected to ${formatAddress(lastResponder)}, but the cluster advertises ${formatAddress(address)}, ` +
      'which is unreachable. That broker may be down. If it is running, check its advertised.listeners'
    return new ClientError('UNREACHABLE', message, error)
  }

  /**
   * Fetches and caches the metadata of the given topics. Pass null for all topics, or an empty
   * array for brokers only.
   */
  async metadata(
    topics: readonly string[] | null,
    allowAutoTopicCreation = false,
  ): Promise<ClusterMetadata> {
    const named = topics?.map((name) => ({ name })) ?? null
    let response: ClusterMetadata
    try {
      response = await this.send(Metadata, { topics: named, allowAutoTopicCreation })
      // Until a restarted broker in ZooKeeper mode has heard from the controller, it knows nothing.
      if (response.brokers.length === 0 && response.topics.every((one) => one.errorCode !== 0)) {
        throw new KafkaError(errors.BROKER_NOT_AVAILABLE, 'The broker is not ready yet')
      }
    } catch (error) {
      this.metadataFailedAt = this.clock.monotonic()
      throw error
    }
    const expiresAt = this.clock.monotonic() + METADATA_MAX_AGE_MS
    this.#cache.brokers = new Map(
      response.brokers.map(({ nodeId, host, port }) => [nodeId, { host, port }]),
    )
    this.#cache.controllerId = response.controllerId
    for (const found of response.topics) {
      if (found.name === null) continue
      if (found.errorCode === errors.NONE) this.#cache.topics.set(found.name, { found, expiresAt })
      else this.#cache.topics.delete(found.name)
    }
    return response
  }

  /**
   * Returns a topic's metadata. If it is not cached, retries until some partition has a leader or
   * the request timeout expires. A missing topic is retried only with `allowAutoTopicCreation`.
   * Rejects with KafkaError, PeerError or ClientError.
   */
  async topic(name: string, allowAutoTopicCreation = false): Promise<TopicMetadata> {
    if (this.hasCurrentTopic(name)) return this.cachedTopic(name)!
    const attempt = async (): Promise<TopicMetadata> => {
      const response = await this.metadata([name], allowAutoTopicCreation)
      const found = response.topics.find((topic) => topic.name === name)
      const code = found?.errorCode ?? errors.UNKNOWN_TOPIC_OR_PARTITION
      if (code === errors.NONE && found!.partitions.some((one) => one.leaderId >= 0)) return found!
      this.invalidateTopic(name)
      throw new KafkaError(code || errors.LEADER_NOT_AVAILABLE, `topic ${name}`)
    }
    const isRetriable = (error: unknown): boolean =>
      hasRetriableCode(error) && (allowAutoTopicCreation || !isUnknown(error.errorCode))
    return this.retry(attempt, { isRetriable })
  }

  get target(): CommandTarget {
    return this.#options.target ?? { bootstrap: this.#options.bootstrap }
  }

  /** Whether `topic` would return cached metadata. */
  hasCurrentTopic(name: string): boolean {
    return this.clock.monotonic() < (this.#cache.topics.get(name)?.expiresAt ?? -Infinity)
  }

  /** Returns the cached metadata of a topic without sending a request. */
  cachedTopic(name: string): TopicMetadata | undefined {
    return this.#cache.topics.get(name)?.found
  }

  /** Drops a topic's cached metadata, so that the next use fetches it again. */
  invalidateTopic(topic: string): void {
    this.#cache.topics.delete(topic)
  }

  /** Yields to the event loop. Call it during long computations so that other work can run. */
  yieldToEventLoop(): Promise<void> {
    return yieldToEventLoop(this.clock)
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.clock.at(this.clock.monotonic() + ms, resolve))
  }

  /** Retries `attempt`, by default on retriable error codes and for the request timeout. */
  retry<Result>(attempt: () => Promise<Result>, options: RetryOptions = {}): Promise<Result> {
    const defaults = { timeoutMs: this.requestTimeoutMs, isRetriable: hasRetriableCode }
    return retry(this.clock, attempt, { ...defaults, ...this.outageReport, ...options })
  }

  /** The options with which a backoff notifies this client's `onOutage`. */
  get outageReport(): RetryOptions {
    return { onOutage: this.#options.onOutage, outageMs: REPORT_OUTAGE_MS }
  }

  /**
   * Returns whether an operation with a deadline should retry. It waits for a failover, but not for
   * a cluster that is down, or whose advertised addresses have never worked.
   */
  isTransient(error: unknown): boolean {
    if (this.#cache.needsLogin && this.#cache.brokers.size === 0) return false
    return isRetriableError(error) && error.code !== 'NO_BROKER' && !this.isMisadvertised(error)
  }

  /**
   * Returns a backoff without a deadline, which switches to another broker if a retry fails too.
   * `onOutage` is called once for each outage that lasts about a second or longer.
   */
  backoff(onOutage?: (error: Error) => void): Backoff {
    const onRetry = (_: Error, failures: number): void => {
      if (failures > 1) this.rotateBroker()
    }
    return new Backoff(this.clock, { onRetry, onOutage })
  }

  /** Closes all connections. Pending requests fail with CLOSED. */
  async close(): Promise<void> {
    this.#isClosed = true
    if (this.#parent !== undefined) this.#parent.#forks.delete(this)
    for (const peer of this.#peers) peer.close()
    const forks = Array.from(this.#forks, (fork) => fork.close())
    const links = Array.from(this.#links.values(), ({ opened }) => opened)
    await Promise.allSettled([...links, ...forks])
    this.#links.clear()
    this.#deadlines.stop()
  }

  /** A SASL listener closes a connection at its first request, which looks like an outage. */
  async #checkForSasl(address: Address): Promise<void> {
    if (this.#cache.brokers.size > 0) return
    const link = await this.#link(address)
    const { errorCode } = await link.call({ api: SaslHandshake, draft: { mechanism: '' } })
    this.#cache.needsLogin = errorCode === errors.UNSUPPORTED_SASL_MECHANISM
  }

  #link(address: Address): Promise<Link> {
    if (this.#isClosed) return Promise.reject(new ClientError('CLOSED', 'The client is closed'))
    const key = formatAddress(address)
    const known = this.#links.get(key)
    // A closed connection stays in the cache until the end of the tick.
    if (known !== undefined && known.link?.isOpen() !== false) return known.opened
    const options = {
      network: this.#options.network,
      clock: this.clock,
      deadlines: this.#deadlines,
      pool: null,
      address,
      clientId: this.#options.clientId ?? 'samsa',
      requestTimeoutMs: this.requestTimeoutMs,
      setupTimeoutMs: this.#options.setupTimeoutMs,
      onSilence: this.#options.onSilence,
      maxFrameBytes: MAX_RESPONSE_BYTES,
      maxInFlight: 1000,
    }
    const opened = Link.open(options, (peer) => {
      this.#peers.add(peer)
      peer.whenClosed(() => this.#peers.delete(peer))
    })
    const cached: CachedLink = { opened }
    this.#links.set(key, cached)
    opened.then(
      (link) => {
        cached.link = link
        this.#cache.reached.add(key)
        this.#cache.failed.delete(key)
        link.peer.whenClosed(() => {
          if (this.#links.get(key) === cached) this.#links.delete(key)
          this.#markFailed(key)
          // With acks=0, a closed connection is the only sign that a leader has moved.
          if (link.hasSentWithoutAcks && !this.#isClosed) this.#cache.topics.clear()
          if (++this.#cache.closedConnections === CLOSES_BEFORE_SASL_CHECK)
            this.#checkForSasl(address).catch(() => undefined)
        })
      },
      () => {
        this.#links.delete(key)
        this.#markFailed(key)
      },
    )
    return opened
  }
}

function isUnknown(code: number): boolean {
  return code === errors.UNKNOWN_TOPIC_OR_PARTITION || code === errors.UNKNOWN_TOPIC_ID
}
