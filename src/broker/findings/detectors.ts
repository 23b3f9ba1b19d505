// Detects probable bugs in applications from their requests (docs/reference/findings.md). This file
// routes the requests; each detector has its own file. All brokers of a cluster must share one
// instance, because a consumer fetches from one broker and commits on another.
import type { Clock } from '../../../base/clock.ts'
import type { Fetch } from '../../../protocol/api/01-fetch.ts'
import type { Metadata } from '../../../protocol/api/03-metadata.ts'
import type { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import type { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import type { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import type { CreatePartitions } from '../../../protocol/api/37-create-partitions.ts'
import type { ShareGroupHeartbeat } from '../../../protocol/api/76-share-group-heartbeat.ts'
import { errors } from '../../../protocol/errors.ts'
import { BatchView } from '../../../protocol/records/index.ts'
import type { Api, RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import type { Connection } from '../../net/connection.ts'
import { distinctFindings, type Finding, type Warning } from '../../telemetry/finding.ts'
import { FIXTURE_CLIENT_ID, isOfNode } from '../../telemetry/own-clients.ts'
import type { MetadataImage } from '../controller/image.ts'
import type { AppendedBatch, Exchange, RequestObserver } from '../handlers/observer.ts'
import { type CommitRequest, Consumers } from './consumers.ts'
import { Evidence } from './evidence.ts'
import { Groups } from './groups.ts'
import { ignoredBy } from './ignored.ts'
import { Members } from './members.ts'
import { MistypedTopic } from './mistyped-topic.ts'
import { TrackedPartitions } from './partitions.ts'
import { MAX_NAME_LENGTH, Peer } from './peer.ts'
import { TwoPartitioners } from './two-partitioners.ts'
import type { Subscription } from '../../telemetry/problem.ts'

export class FindingDetectors implements RequestObserver {
  readonly #evidence: Evidence
  readonly #partitions = new TrackedPartitions()
  readonly #members = new Members()
  readonly #topics: MistypedTopic
  readonly #partitioners: TwoPartitioners
  readonly #consumers: Consumers
  readonly #groups: Groups
  /** Null for a connection that is ignored. */
  readonly #peers = new WeakMap<Connection, Peer | null>()
  /** The IDs of the brokers that share this instance. */
  readonly #brokers = new Set<number>()
  /** Whether a test may have closed connections since the last reset. */
  #wasDisturbed = false
  #beforeReset: readonly Finding[] = []
  #warningsBeforeReset: readonly Warning[] = []
  /** The value of `samsa.findings.ignore` that is in effect. */
  #ignoreRules: readonly string[] | undefined

  /**
   * `clock` must be the real clock even if a test advances the broker's clock, because clients keep
   * running in real time.
   */
  constructor(clock: Clock) {
    const evidence = (this.#evidence = new Evidence(clock))
    const topics = (this.#topics = new MistypedTopic(clock))
    this.#partitioners = new TwoPartitioners(clock)
    const shared = { evidence, topics, partitions: this.#partitions, members: this.#members }
    this.#consumers = new Consumers(shared)
    this.#groups = new Groups(shared)
  }

  /** Returns the findings since the last reset. Later requests may disprove and remove some. */
  findings(): readonly Finding[] {
    const found = [
      ...this.#evidence.reported(),
      ...this.#partitioners.findings(),
      ...this.#topics.findings(),
    ]
    return this.#listed(found)
  }

  /** Whether a client has created the topic explicitly since the broker started. */
  readonly wasCreated = (topic: string): boolean => this.#topics.wasCreated(topic)

  subscriptions(): readonly Subscription[] {
    return this.#members.subscriptions(this.#evidence.clock.monotonic())
  }

  /** Like `findings`, but includes those that existed at each reset. */
  findingsSinceStart(): readonly Finding[] {
    return distinctFindings([...this.#beforeReset, ...this.findings()])
  }

  /** Returns the current warnings, and those that existed at each reset. */
  warningsSinceStart(): readonly Warning[] {
    const current = this.#listed([...this.#consumers.warnings(), ...this.#partitioners.warnings()])
    return distinctFindings([...this.#warningsBeforeReset, ...current])
  }

  /** Keeps the current findings and warnings. Call it before a reset changes anything. */
  keepFindings(): void {
    this.#beforeReset = this.findingsSinceStart()
    this.#warningsBeforeReset = this.warningsSinceStart()
    this.#partitioners.clear()
  }

  /** Forgets the findings and the traffic so far, because the topics were emptied or seeded. */
  clear(): void {
    this.#evidence.clear()
    this.#partitions.restart(this.#wasDisturbed)
    this.#topics.clear()
    this.#partitioners.keepOnlySeed()
    this.#consumers.clear()
    this.#wasDisturbed = false
  }

  /**
   * Tells the detectors that a test interferes with the clients, for example with a fault. The
   * retries and delays that may follow are not the application's bugs.
   */
  disturb(): void {
    this.#wasDisturbed = true
    this.#evidence.disturb()
  }

  brokerStarted(id: number): void {
    this.#brokers.add(id)
    if (this.#evidence.stoppedBrokers.delete(id)) this.disturb()
  }

  brokerStopped(id: number): void {
    this.#evidence.stoppedBrokers.add(id)
  }

  arrived(exchange: Exchange, api: Api, request: unknown): boolean {
    if (api.name === 'ApiVersions' || api.name === 'Produce') return false
    try {
      const peer = this.#peerOf(exchange)
      return peer !== null && this.#arrived(peer, exchange.node.metadata.image(), api, request)
    } catch (error) {
      exchange.node.unexpected(error)
      return false
    }
  }

  answered(exchange: Exchange, api: Api, request: unknown, reply: unknown): void {
    try {
      const peer = this.#peerOf(exchange)
      if (peer === null) return
      const image = exchange.node.metadata.image()
      if (api.name === 'Fetch') this.#consumers.fetched(peer, image, reply as never)
      else this.#answered(peer, image, api, { request, reply })
    } catch (error) {
      exchange.node.unexpected(error)
    }
  }

  appended(exchange: Exchange, batch: AppendedBatch, now = this.#evidence.clock.monotonic()): void {
    try {
      const peer = this.#peerOf(exchange)
      const image = exchange.node.metadata.image()
      const topic = image.topicsByName.get(batch.topic)
      if (peer === null || topic === undefined) return
      this.#topics.written(peer, topic.name)
      this.#partitioners.appended(peer, topic, batch, now)
      const partition = this.#partitions.get(image, topic, batch.partition)
      if (partition === undefined) return
      const { lastOffsetDelta, isTransactional } = new BatchView(batch.bytes)
      partition.lastRecordOffset = batch.baseOffset + lastOffsetDelta
      partition.isLastInTransaction = isTransactional
      if (peer.isBystander) return
      partition.appendedAt = now
      partition.appendedOffset = batch.baseOffset
    } catch (error) {
      exchange.node.unexpected(error)
    }
  }

  sentRemovedVersion(exchange: Exchange, { name }: Api, version: number): void {
    const peer = this.#peerOf(exchange)
    if (peer === null) return
    const message =
      `Client ${peer.name} sent version ${version} of ${name}, which Apache Kafka 4.0 removed, ` +
      'so the broker closed its connection.'
    this.#evidence.warn('removed-version', peer, { message })
  }

  #listed<Found extends Finding | Warning>(found: readonly Found[]): Found[] {
    const shown = found.filter((one) => !this.#evidence.isIgnored(one))
    return distinctFindings(shown.sort((one, other) => one.timestamp - other.timestamp))
  }

  #peerOf(exchange: Exchange): Peer | null {
    const { connection, clientId, node } = exchange
    // Ignore all clients if some brokers run in other processes. Requests to those brokers are not
    // seen here, which would cause false findings.
    if (node.metadata.image().brokers.size > Math.max(1, this.#brokers.size)) return null
    const known = this.#peers.get(connection)
    if (known !== undefined) return known
    if (this.#ignoreRules === undefined) {
      this.#ignoreRules = node.config.get('samsa.findings.ignore')
      this.#evidence.isIgnored = ignoredBy(this.#ignoreRules)
    }
    const isIgnored = isOfNode(clientId) || (clientId?.length ?? 0) > MAX_NAME_LENGTH
    const peer = isIgnored ? null : new Peer(exchange)
    this.#peers.set(connection, peer)
    if (peer !== null) this.#watch(connection, peer)
    return peer
  }

  #watch(connection: Connection, peer: Peer): void {
    this.#consumers.connected(peer, connection)
    connection.whenClosed(() => {
      peer.closedAt = this.#evidence.clock.monotonic()
      this.#members.closed(peer)
      this.#partitioners.closed(peer)
    })
  }

  #arrived(peer: Peer, image: MetadataImage, { name }: Api, request: unknown): boolean {
    if (name === 'CreateTopics' || name === 'DeleteTopics') return true
    if (name === 'Fetch') {
      const fetch = request as RequestOf<typeof Fetch>
      if (fetch.replicaId >= 0 || fetch.replicaState.replicaId >= 0) return false
      if (!peer.isTool) this.#consumers.fetches(peer, image, fetch)
      return true
    }
    if (name === 'CreatePartitions') {
      for (const asked of (request as RequestOf<typeof CreatePartitions>).topics) {
        const topic = image.topicsByName.get(asked.name)
        if (topic !== undefined && asked.count > topic.partitions.length)
          this.#partitioners.grows(topic)
      }
      return false
    }
    if (peer.isTool) {
      if (peer.clientId !== FIXTURE_CLIENT_ID) return false
      if (name === 'Metadata') this.#awaits(peer, image, request as never)
      return name === 'ListOffsets'
    }
    switch (name) {
      case 'OffsetCommit':
      case 'TxnOffsetCommit': {
        const commit = request as CommitRequest
        const { groupId: group, memberId } = commit
        if (memberId === '' || group.length > MAX_NAME_LENGTH) return true
        const isTransactional = name === 'TxnOffsetCommit'
        this.#consumers.commits({ peer, group, isTransactional }, image, commit)
        return true
      }
      case 'JoinGroup':
        this.#groups.joins(peer, request as never)
        return true
      case 'LeaveGroup':
        this.#groups.leaves(peer, request as never)
        return false
      case 'ConsumerGroupHeartbeat':
        this.#groups.heartbeats(peer, request as never)
        return true
      case 'ShareGroupHeartbeat': {
        const { subscribedTopicNames } = request as RequestOf<typeof ShareGroupHeartbeat>
        this.#groups.subscribes(peer, subscribedTopicNames)
        return false
      }
      default:
        return ANSWERS_ONLY.has(name)
    }
  }

  /**
   * Counts a Metadata request for a missing topic as an attempt to read it, because a test that
   * waits for the topic sends no other requests for it.
   */
  #awaits(peer: Peer, image: MetadataImage, request: RequestOf<typeof Metadata>): void {
    if (request.allowAutoTopicCreation) return
    for (const { name } of request.topics ?? []) {
      if (name && !image.topicsByName.has(name)) this.#topics.read(peer, name, false)
    }
  }

  #answered(peer: Peer, image: MetadataImage, { name }: Api, { request, reply }: Answered): void {
    switch (name) {
      case 'ListOffsets':
        return this.#consumers.listedOffsets(peer, image, request as never, reply as never)
      case 'OffsetFetch':
        return this.#consumers.fetchedOffsets(peer, image, request as never, reply as never)
      case 'OffsetCommit':
      case 'TxnOffsetCommit': {
        const commit = request as CommitRequest
        const errorCode = firstError(reply as ResponseDraft<typeof OffsetCommit>)
        this.#groups.answered(peer, commit.groupId, errorCode)
        if (errorCode !== errors.NONE) return
        const isOfConsumer = name === 'OffsetCommit' && commit.memberId !== ''
        return this.#consumers.committed(isOfConsumer ? peer : undefined, image, commit)
      }
      case 'CreateTopics':
        if ((request as RequestOf<typeof CreateTopics>).validateOnly) return
        for (const { name, errorCode } of (reply as ResponseDraft<typeof CreateTopics>).topics) {
          const exists = errorCode === errors.NONE || errorCode === errors.TOPIC_ALREADY_EXISTS
          if (exists) this.#topics.created(name)
        }
        return
      case 'DeleteTopics':
        for (const { name, errorCode } of (reply as ResponseDraft<typeof DeleteTopics>).responses) {
          if (errorCode === errors.NONE && name) this.#topics.deleted(name)
        }
        return
      default: {
        const { groupId } = request as { readonly groupId: string }
        const { errorCode, heartbeatIntervalMs } = reply as MemberReply
        this.#groups.answered(peer, groupId, errorCode, heartbeatIntervalMs)
      }
    }
  }
}

interface Answered {
  readonly request: unknown
  readonly reply: unknown
}

interface MemberReply {
  readonly errorCode: number
  /** Only in the consumer protocol. */
  readonly heartbeatIntervalMs?: number
}

/**
 * The APIs that need no handling when the request arrives, but whose responses the detectors need.
 */
const ANSWERS_ONLY: ReadonlySet<string> = new Set([
  'ListOffsets',
  'OffsetFetch',
  'Heartbeat',
  'SyncGroup',
])

function firstError({ topics }: ResponseDraft<typeof OffsetCommit>): number {
  for (const { partitions } of topics) {
    for (const { errorCode } of partitions) if (errorCode !== errors.NONE) return errorCode
  }
  return errors.NONE
}
