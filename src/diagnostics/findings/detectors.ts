// Detects probable bugs in applications from their requests (docs/reference/findings.md). This file
// routes the requests; each detector has its own file. All brokers of a cluster must share one
// instance, because a consumer fetches from one broker and commits on another.
//
// The detectors track 10,000 partitions with 50,000 readers, 10,000 group members, 1,000 topic
// names, 1,000 pairs of a group and a topic, and 200 pairs of a producer connection and a topic.
// Old entries give way to new ones. Entries of open connections stay, so further ones are not
// checked.
import type { Clock } from '../../../base/clock.ts'
import { awakeClock } from '../../../base/suspension.ts'
import type { Fetch } from '../../../protocol/api/01-fetch.ts'
import type { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import type { Metadata } from '../../../protocol/api/03-metadata.ts'
import type { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import type { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import type { CreatePartitions } from '../../../protocol/api/37-create-partitions.ts'
import { errors } from '../../../protocol/errors.ts'
import { BatchView } from '../../../protocol/records/index.ts'
import type { Api, RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import type { Connection } from '../../net/connection.ts'
import {
  distinctFindings,
  type Finding,
  MAX_FINDINGS,
  type Warning,
} from '../../telemetry/finding.ts'
import { FIXTURE_CLIENT_ID } from '../../telemetry/own-clients.ts'
import {
  type MetadataImage,
  type TopicImage,
  topicByNameOrId,
} from '../../broker/controller/image.ts'
import type {
  AppendedBatch,
  Exchange,
  RequestObserver,
} from '../../broker/handlers/dispatch/observer.ts'
import type { Peer } from '../consumers/peer.ts'
import { ConsumerTracker, isFollowerFetch } from '../consumers/tracker.ts'
import { Consumers } from './consumers.ts'
import { Evidence } from './evidence.ts'
import { ignoredBy } from '../../telemetry/ignored.ts'
import { MistypedTopic } from './mistyped-topic.ts'
import { TooSlow } from './too-slow.ts'
import { TwoPartitioners } from './two-partitioners.ts'
import type { BrokerFaults, Forgotten, Problem, Subscription } from '../../telemetry/problem.ts'

export class FindingDetectors implements RequestObserver {
  readonly tracker: ConsumerTracker
  readonly tooSlow: TooSlow
  readonly #evidence: Evidence
  readonly #topics: MistypedTopic
  readonly #partitioners: TwoPartitioners
  readonly #consumers: Consumers
  /** The IDs of the brokers that share this instance. */
  readonly #brokers = new Set<number>()
  /** Whether a test may have closed connections since the last reset. */
  #wasDisturbed = false
  #findingsBeforeReset: readonly Finding[] = []
  #warningsBeforeReset: readonly Warning[] = []
  /** The value of `samsa.findings.ignore` that is in effect. */
  #ignoreRules: readonly string[] | undefined

  /**
   * `machine` must be the real clock even if a test advances the broker's clock, because clients
   * keep running in real time.
   */
  constructor(machine: Clock) {
    const clock = awakeClock(machine)
    const evidence = (this.#evidence = new Evidence(clock))
    const topics = (this.#topics = new MistypedTopic(clock))
    this.#partitioners = new TwoPartitioners(clock)
    this.#consumers = new Consumers(evidence)
    this.tracker = new ConsumerTracker(clock)
    this.tooSlow = new TooSlow(evidence)
    this.tracker.listeners.push(this.#consumers, this.tooSlow, {
      onSubscribe(peer, names) {
        if (!peer.isTool) for (const name of names) topics.read(peer, name, false)
      },
      disconnected: (peer) => this.#partitioners.closed(peer),
    })
  }

  /** Returns the findings since the last reset. Later requests may disprove and remove some. */
  findings(): readonly Finding[] {
    this.#consumers.review()
    const found = [
      ...this.#evidence.reported(),
      ...this.#partitioners.findings(),
      ...this.#topics.findings(),
    ]
    return this.#withoutIgnored(found)
  }

  /** Whether a client has created the topic explicitly since the broker started. */
  readonly wasCreated = (topic: string): boolean => this.#topics.wasCreated(topic)

  /** Returns the time of a finding's latest occurrence. */
  readonly lastTimeOf = (finding: Finding): number =>
    this.#evidence.repeatedAt.get(finding) ?? finding.timestamp

  /** Returns the part of `ProblemsReport.forgotten` that covers the findings. */
  readonly forgotten = (): Forgotten => ({
    all: this.#evidence.forgotten,
    'mistyped-topic': this.#topics.forgotten,
    'two-partitioners': this.#partitioners.forgotten,
  })

  groupOf(connection: Connection, topic: string, partition: number): string | undefined {
    return this.tracker.readerOf(connection, topic, partition)?.group
  }

  /** Returns the subscriptions in the consumer protocol, for which clients need no metadata. */
  subscriptions(): readonly Subscription[] {
    const now = this.#evidence.clock.monotonic()
    return [...this.tracker.members.byId.values()]
      .filter(({ protocol, peer }) => protocol === 'consumer' && peer.isOpen && !peer.isTool)
      .map(({ peer: { clientId }, topics, joinedAt }) => ({
        clientId,
        topics,
        ageMs: now - joinedAt,
      }))
  }

  async recordedProblems(node: Exchange['node'], faults: BrokerFaults): Promise<Problem[]> {
    return (await import('./problems.ts')).problemsOfNode(node, { faults })
  }

  /** Like `findings`, but includes those that existed at each reset. */
  findingsSinceStart(): readonly Finding[] {
    return distinctFindings([...this.#findingsBeforeReset, ...this.findings()])
  }

  /** Returns the current warnings, and those that existed at each reset. */
  warningsSinceStart(): readonly Warning[] {
    const current = this.#withoutIgnored([
      ...this.#consumers.warnings(),
      ...this.#partitioners.warnings(),
    ])
    return distinctFindings([...this.#warningsBeforeReset, ...current])
  }

  /** Keeps the current findings and warnings. Call it before a reset changes anything. */
  keepFindings(): void {
    this.#findingsBeforeReset = this.findingsSinceStart()
    this.#warningsBeforeReset = this.warningsSinceStart()
    this.#partitioners.clear()
  }

  /** Forgets the findings and the traffic so far, because the topics were emptied or seeded. */
  clear(): void {
    this.#evidence.clear()
    this.tracker.partitions.restart(this.#wasDisturbed)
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
      if (peer === null) return false
      const isTracked = this.tracker.arrived(exchange, api, request)
      return this.#onRequest(peer, exchange.node.metadata.image(), api, request) || isTracked
    } catch (error) {
      exchange.node.unexpected(error)
      return false
    }
  }

  responded(exchange: Exchange, api: Api, request: unknown, response: unknown): void {
    try {
      const peer = this.#peerOf(exchange)
      if (peer === null) return
      const image = exchange.node.metadata.image()
      this.tracker.responded(exchange, api, request, response)
      if (api.name === 'Fetch') this.#onFetchResponse(peer, image, response as never)
      else this.#onResponse(peer, api, request, response)
    } catch (error) {
      exchange.node.unexpected(error)
    }
  }

  appended(exchange: Exchange, batch: AppendedBatch): void {
    try {
      const now = this.#evidence.clock.monotonic()
      const peer = this.#peerOf(exchange)
      const image = exchange.node.metadata.image()
      const topic = image.topicsByName.get(batch.topic)
      if (peer === null || topic === undefined) return
      if (!peer.isUnchecked) {
        this.#topics.written(peer, topic.name)
        this.#partitioners.appended(peer, topic, batch, now)
      }
      const partition = this.tracker.partitions.get(image, topic, batch.partition)
      if (partition === undefined) return
      peer.activeAt = now
      this.wrote?.(peer, image, topic, batch)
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

  /** Called for each batch that is appended to a tracked partition. */
  protected wrote?(peer: Peer, image: MetadataImage, topic: TopicImage, batch: AppendedBatch): void

  sentRemovedVersion(exchange: Exchange, { name }: Api, version: number): void {
    const peer = this.#peerOf(exchange)
    if (peer === null) return
    const message =
      `Client ${peer.name} sent version ${version} of ${name}, which Apache Kafka 4.0 removed, ` +
      'so the broker closed its connection.'
    this.#evidence.warn('removed-version', peer, { message })
  }

  #withoutIgnored<Found extends Finding | Warning>(found: readonly Found[]): Found[] {
    const shown = found.filter((one) => !this.#evidence.isIgnored(one))
    shown.sort((one, other) => one.timestamp - other.timestamp)
    const distinct = distinctFindings(shown, Infinity)
    if (distinct.length > MAX_FINDINGS) this.#evidence.forgotten++
    return distinct.slice(-MAX_FINDINGS)
  }

  #peerOf(exchange: Exchange): Peer | null {
    const { node } = exchange
    // Ignore all clients if some brokers run in other processes. Requests to those brokers are not
    // seen here, which would cause false findings.
    if (node.metadata.image().brokers.size > Math.max(1, this.#brokers.size)) return null
    if (this.#ignoreRules === undefined) {
      this.#ignoreRules = node.config.get('samsa.findings.ignore')
      this.#evidence.isIgnored = ignoredBy(this.#ignoreRules)
    }
    return this.tracker.peerOf(exchange)
  }

  #onRequest(peer: Peer, image: MetadataImage, { name }: Api, request: unknown): boolean {
    if (name === 'CreateTopics' || name === 'DeleteTopics') return true
    if (name === 'Fetch') return !isFollowerFetch(request as never)
    if (name === 'CreatePartitions') {
      for (const requested of (request as RequestOf<typeof CreatePartitions>).topics) {
        const topic = image.topicsByName.get(requested.name)
        if (topic !== undefined && requested.count > topic.partitions.length)
          this.#partitioners.grows(topic)
      }
      return false
    }
    if (!isFixture(peer)) return false
    if (name === 'Metadata') this.#trackMissingTopics(peer, image, request as never)
    return name === 'ListOffsets'
  }

  /**
   * Counts a Metadata request for a missing topic as an attempt to read it, because a test that
   * waits for the topic sends no other requests for it.
   */
  #trackMissingTopics(peer: Peer, image: MetadataImage, request: RequestOf<typeof Metadata>): void {
    if (request.allowAutoTopicCreation) return
    for (const { name } of request.topics ?? []) {
      if (name && !image.topicsByName.has(name)) this.#topics.read(peer, name, false)
    }
  }

  #onFetchResponse(
    peer: Peer,
    image: MetadataImage,
    { responses }: ResponseDraft<typeof Fetch>,
  ): void {
    for (const { topic, topicId, partitions } of responses) {
      const name = topicByNameOrId(image, topic, topicId)?.name
      if (name === undefined || !partitions.some((one) => one.errorCode === errors.NONE)) continue
      const hasRecords = partitions.some(({ highWatermark }) => highWatermark > 0)
      this.#topics.read(peer, name, hasRecords)
    }
  }

  #onResponse(peer: Peer, { name }: Api, request: unknown, response: unknown): void {
    switch (name) {
      case 'ListOffsets':
        // This counts as a read, because the fixture does not fetch from a topic that is empty.
        if (!isFixture(peer)) return
        for (const { name, partitions } of (response as ResponseDraft<typeof ListOffsets>).topics) {
          for (const { errorCode, offset = -1 } of partitions) {
            if (errorCode === errors.NONE) this.#topics.read(peer, name, offset > 0)
          }
        }
        return
      case 'CreateTopics':
        if ((request as RequestOf<typeof CreateTopics>).validateOnly) return
        for (const { name, errorCode } of (response as ResponseDraft<typeof CreateTopics>).topics) {
          const exists = errorCode === errors.NONE || errorCode === errors.TOPIC_ALREADY_EXISTS
          if (exists) this.#topics.created(name)
        }
        return
      case 'DeleteTopics':
        for (const { name, errorCode } of (response as ResponseDraft<typeof DeleteTopics>)
          .responses) {
          if (errorCode === errors.NONE && name) this.#topics.deleted(name)
        }
    }
  }
}

function isFixture({ isTool, clientId }: Peer): boolean {
  return isTool && clientId === FIXTURE_CLIENT_ID
}
