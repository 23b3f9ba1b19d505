// Runs a mixed workload, crashes the broker at a random point and checks its guarantees after the
// restart. Acknowledged records must be present exactly once and in order, deleted topics must stay
// deleted, and committed offsets must never go backwards.
import { expect } from 'vitest'
import { randomBelow, type Random, seededRandom } from '../../base/random.ts'
import { Produce } from '../../protocol/api/00-produce.ts'
import { Metadata } from '../../protocol/api/03-metadata.ts'
import { OffsetCommit } from '../../protocol/api/08-offset-commit.ts'
import { OffsetFetch } from '../../protocol/api/09-offset-fetch.ts'
import { FindCoordinator } from '../../protocol/api/10-find-coordinator.ts'
import { CreateTopics } from '../../protocol/api/19-create-topics.ts'
import { DeleteTopics } from '../../protocol/api/20-delete-topics.ts'
import { InitProducerId } from '../../protocol/api/22-init-producer-id.ts'
import { errors } from '../../protocol/errors.ts'
import { batchOf } from './batches.ts'
import type { Survival } from '../../storage/fs/memory-fs.ts'
import { BrokerHarness } from './broker-harness.ts'
import type { RawLink, Sent } from './raw-link.ts'
import { append, createTopic, newTopic, produceDraft, produced, readAll } from './requests.ts'

const STABLE = 'stable'
const PARTITIONS = 2
const NAMES = ['x0', 'x1', 'x2']
/** The maximum number of unacknowledged batches per partition. */
const MAX_IN_FLIGHT = 5

interface Batch {
  readonly sequence: number
  readonly values: readonly string[]
  readonly acks: number
}

/**
 * A kill preserves everything that was written. A power failure preserves synced data and an
 * arbitrary part of the rest.
 */
type End = 'kill' | 'power failure'

const SURVIVALS: readonly Survival[] = ['synced', 'torn', 'written']

/** A request that was sent since the broker last started. */
interface InFlight {
  readonly link: RawLink
  readonly sent: Sent<unknown>
  /** Updates the model from the response, if one arrived. */
  settled(): void
}

export class CrashModel {
  readonly #random: Random
  readonly #end: End
  readonly #harness: BrokerHarness
  #producer: RawLink
  #committer: RawLink
  #admin: RawLink
  #producerId = -1
  /** For each partition, every value that was sent. `#open` holds the unacknowledged batches. */
  readonly #sent: string[][] = [[], []]
  readonly #open: Batch[][] = [[], []]
  readonly #acknowledged = [0, 0]
  #commitSent = 0
  #commitAcknowledged = 0
  /**
   * Each topic's ID, null if it is deleted, or undefined if a request for it has an unknown
   * outcome.
   */
  readonly #topics = new Map<string, string | null | undefined>(NAMES.map((name) => [name, null]))
  readonly #inFlight: InFlight[] = []
  crashes = 0

  private constructor(harness: BrokerHarness, seed: number, end: End) {
    this.#harness = harness
    this.#end = end
    this.#random = seededRandom(seed)
    this.#producer = harness.link()
    this.#committer = harness.link()
    this.#admin = harness.link()
  }

  static async start(seed: number, end: End): Promise<CrashModel> {
    const harness = await BrokerHarness.start({ seed })
    const model = new CrashModel(harness, seed, end)
    createTopic(model.#admin, STABLE, {
      partitions: PARTITIONS,
      configs: { 'internal.segment.bytes': '500' },
    })
    model.#admin.sendRequest(FindCoordinator, 4, { coordinatorKeys: ['g'] })
    const init = { transactionalId: null, transactionTimeoutMs: 1000 }
    model.#producerId = model.#producer.sendRequest(InitProducerId, 4, init).producerId
    return model
  }

  /**
   * Sends some requests, crashes the broker while they are in flight, restarts it and checks its
   * state.
   */
  async round(): Promise<void> {
    for (let count = 1 + randomBelow(this.#random, 8); count > 0; count--) this.#sendSomething()
    this.#run()
    for (const inFlight of this.#inFlight.splice(0)) inFlight.settled()
    this.#crash()
    while (randomBelow(this.#random, 3) === 0) await this.#killWhileStarting()
    await this.#harness.start()
    this.#producer = this.#harness.link()
    this.#committer = this.#harness.link()
    this.#admin = this.#harness.link()
    this.#checkTopics()
    this.#checkCommit()
    this.#checkRecords()
  }

  /**
   * Runs the broker to a random point: for a few ticks, until it is idle, until it dies during a
   * file operation, or past a failed file operation.
   */
  #run(): void {
    const { clock } = this.#harness
    const how = randomBelow(this.#random, 5)
    if (how === 0) return this.#harness.settle()
    if (how === 1) {
      this.#killAfter(randomBelow(this.#random, 30))
      return this.#harness.settle()
    }
    if (how === 2) {
      this.#failOnce(randomBelow(this.#random, 30))
      this.#harness.advance(10_000)
      // Every request on an open connection must have received a response.
      for (const { link, sent } of this.#inFlight) {
        if (link.state() === 'open') expect(sent.response).toBeDefined()
      }
      return
    }
    for (let turns = randomBelow(this.#random, 16); turns > 0; turns--) clock.runTick()
  }

  #crash(): void {
    this.crashes++
    if (this.#end === 'kill') return this.#harness.crash()
    const any = (): Survival => SURVIVALS[randomBelow(this.#random, SURVIVALS.length)]!
    // All files of the topic survive in the same way. Losing data from one segment but keeping a
    // later one would leave a gap, as it would in Apache Kafka.
    const ofRecords = any()
    this.#harness.crash((path) => {
      return path.includes(`/${STABLE}-`) ? ofRecords : any()
    })
  }

  async #killWhileStarting(): Promise<void> {
    this.#killAfter(randomBelow(this.#random, 80))
    const [outcome] = await Promise.allSettled([this.#harness.start()])
    // The start fails if it reaches the fatal operation, but it must never hang.
    if (outcome.status === 'rejected') expect(outcome.reason).not.toHaveProperty('matcherResult')
    this.#crash()
  }

  #killAfter(operations: number): void {
    const { files } = this.#harness
    const last = files.operations.length + operations
    const bytes = randomBelow(this.#random, 100)
    files.decide(({ index }) => (index >= last ? { kind: 'die', bytes } : undefined))
  }

  /** Makes one file operation fail without killing the broker. */
  #failOnce(operations: number): void {
    const { files } = this.#harness
    const at = files.operations.length + operations
    const code = randomBelow(this.#random, 2) === 0 ? 'EIO' : 'ENOSPC'
    files.decide(({ index }) => (index === at ? { kind: 'fail', code } : undefined))
  }

  #sendSomething(): void {
    const choice = randomBelow(this.#random, 10)
    if (choice < 5) this.#produce(randomBelow(this.#random, PARTITIONS))
    else if (choice < 7) this.#commit()
    else this.#createOrDelete(NAMES[randomBelow(this.#random, NAMES.length)]!)
  }

  #produce(partition: number): void {
    const open = this.#open[partition]!
    const all = this.#sent[partition]!
    if (open.length >= MAX_IN_FLIGHT) return
    const count = 1 + randomBelow(this.#random, 3)
    const values = Array.from({ length: count }, (_, i) => `${partition}:${all.length + i}`)
    const acks = randomBelow(this.#random, 2) === 0 ? 1 : -1
    const batch = { sequence: all.length, values, acks }
    all.push(...values)
    open.push(batch)
    const draft = this.#draft(partition, batch)
    const link = this.#producer
    const sent = link.send(Produce, 9, draft)
    this.#watch(link, sent, () => {
      if (sent.response === undefined) return
      const { errorCode, baseOffset } = produced(sent.response)
      // A failing disk may cause an error, but an acknowledged batch must be stored.
      if (errorCode !== errors.NONE) return
      expect(baseOffset).toBe(batch.sequence)
      open.splice(open.indexOf(batch), 1)
      this.#acknowledged[partition] = batch.sequence + values.length
    })
  }

  #draft(partition: number, { sequence, values, acks }: Batch) {
    const producer = { producerId: this.#producerId, producerEpoch: 0, baseSequence: sequence }
    // Idempotence is off for power failures, because lost records would leave a gap in the sequence
    // numbers.
    const fields = this.#end === 'kill' ? producer : {}
    return produceDraft(STABLE, batchOf(values, fields), { partition, acks })
  }

  #commit(): void {
    const committedOffset = ++this.#commitSent
    const partition = { partitionIndex: 0, committedOffset, committedMetadata: 'm' }
    const topics = [{ name: STABLE, partitions: [partition] }]
    const link = this.#committer
    const sent = link.send(OffsetCommit, 8, { groupId: 'g', memberId: '', topics })
    this.#watch(link, sent, () => {
      const errorCode = sent.response?.topics[0]!.partitions[0]!.errorCode
      if (errorCode === errors.NONE) this.#commitAcknowledged = committedOffset
    })
  }

  #createOrDelete(name: string): void {
    const known = this.#topics.get(name)
    // Only one request per topic is in flight, so that its outcome is unambiguous.
    if (known === undefined) return
    this.#topics.set(name, undefined)
    const link = this.#admin
    if (known === null) {
      const draft = { topics: [newTopic(name, 1)], timeoutMs: 1000 }
      const sent = link.send(CreateTopics, 7, draft)
      this.#watch(link, sent, () => {
        const topic = sent.response?.topics[0]
        if (topic?.errorCode === errors.NONE) this.#topics.set(name, topic.topicId)
      })
    } else {
      const sent = link.send(DeleteTopics, 5, { topicNames: [name], timeoutMs: 1000 })
      this.#watch(link, sent, () => {
        if (sent.response?.responses[0]!.errorCode === errors.NONE) this.#topics.set(name, null)
      })
    }
  }

  #watch(link: RawLink, sent: Sent<unknown>, settled: () => void): void {
    this.#inFlight.push({ link, sent, settled })
  }

  #checkTopics(): void {
    const { topics } = this.#admin.sendRequest(Metadata, 12, { topics: null })
    const found = new Map(topics.map(({ name, topicId }) => [name, topicId]))
    for (const [name, known] of this.#topics) {
      const id = found.get(name) ?? null
      if (known !== undefined) expect(`${name} ${id}`).toBe(`${name} ${known}`)
      this.#topics.set(name, id)
      if (id === null) continue
      // The topic must not contain records from an earlier topic with the same name.
      const values = readAll(this.#admin, name)
      expect(values.every((value) => value === id)).toBe(true)
      append(this.#admin, name, [id])
    }
  }

  #checkCommit(): void {
    const groups = [{ groupId: 'g', topics: [{ name: STABLE, partitionIndexes: [0] }] }]
    const { groups: found } = this.#committer.sendRequest(OffsetFetch, 8, {
      groups,
      requireStable: false,
    })
    const { committedOffset } = found[0]!.topics[0]!.partitions[0]!
    if (this.#end === 'power failure') this.#commitAcknowledged = 0
    if (this.#commitAcknowledged === 0 && committedOffset === -1) return
    expect(committedOffset).toBeGreaterThanOrEqual(this.#commitAcknowledged)
    expect(committedOffset).toBeLessThanOrEqual(this.#commitSent)
    this.#commitAcknowledged = committedOffset
  }

  #checkRecords(): void {
    for (const [partition, all] of this.#sent.entries()) {
      const found = readAll(this.#producer, STABLE, partition)
      expect(found).toEqual(all.slice(0, found.length))
      if (this.#end === 'power failure') {
        // As in Apache Kafka, records stay in the page cache, so the most recent ones may be lost.
        all.length = found.length
        this.#open[partition] = []
        this.#acknowledged[partition] = found.length
        continue
      }
      expect(found.length).toBeGreaterThanOrEqual(this.#acknowledged[partition]!)
      // An idempotent producer resends its unacknowledged batches, which must not create
      // duplicates.
      for (const batch of this.#open[partition]!.splice(0)) {
        const response = produced(
          this.#producer.sendRequest(Produce, 9, this.#draft(partition, batch)),
        )
        expect([response.errorCode, response.baseOffset]).toEqual([errors.NONE, batch.sequence])
      }
      expect(readAll(this.#producer, STABLE, partition)).toEqual(all)
      this.#acknowledged[partition] = all.length
    }
  }
}
