// Runs transactions that span several partitions and a consumer group on one and three nodes, while
// nodes are killed and the clock jumps. A read_committed consumer must see each transaction
// completely or not at all, and must not see open transactions.
import { describe, expect, test } from 'vitest'
import { randomBelow, type Random, seededRandom } from '../../../base/random.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { UpdateFeatures } from '../../../protocol/api/57-update-features.ts'
import { errors } from '../../../protocol/errors.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { committedValues } from '../../support/txn-producer.ts'
import { fetchDraft, fetched, newTopic } from '../../support/requests.ts'
import { seedsOf } from '../../support/seeds.ts'
import { Links, TxnClient } from '../../support/txn-client.ts'
import { sampleAt } from '../../support/sample-at.ts'

const PARTITIONS = 3
const STEPS = 50
const TIMEOUT_MS = 20_000

interface Txn {
  readonly values: Map<number, string[]>
  offset: number
  readonly startedAt: number
  outcome: 'open' | 'committed' | 'aborted' | 'unknown'
}

class Simulation {
  readonly #random: Random
  readonly #bench: ClusterHarness
  readonly #links: Links
  readonly #clients: TxnClient[]
  readonly #open = new Map<TxnClient, Txn>()
  readonly #all: Txn[] = []
  #serial = 0

  constructor(bench: ClusterHarness, links: Links, options: { random: Random; isNew: boolean }) {
    this.#bench = bench
    this.#links = links
    this.#random = options.random
    this.#clients = [0, 1].map((i) => new TxnClient(links, `txn-${i}`, options.isNew))
  }

  async run(nodes: number): Promise<void> {
    for (const client of this.#clients) expect(await client.init(TIMEOUT_MS)).toBe(0)
    for (let step = 0; step < STEPS; step++) {
      const dice = randomBelow(this.#random, 24)
      if (dice === 0) await this.#killAndBoot(1 + randomBelow(this.#random, nodes))
      else if (dice === 1) this.#bench.clock.advance(TIMEOUT_MS * 2)
      else if (dice < 5) await this.#look()
      else await this.#act(this.#clients[randomBelow(this.#random, this.#clients.length)]!)
    }
    // A new producer with the same transactional ID aborts any transaction left open.
    for (const client of this.#clients) await this.#startAnew(client)
    await this.#look()
    await this.#checkOffsets()
    expect(this.#bench.failures).toEqual([])
  }

  async #killAndBoot(id: number): Promise<void> {
    // Otherwise a partition whose other replicas have not caught up could be left without a leader.
    await this.#links.allInSync()
    this.#links.alive.delete(id)
    await this.#bench.kill(id)
    if (this.#links.alive.size > 0) await this.#act(this.#clients[0]!)
    this.#bench.boot(id)
    await this.#bench.running(id)
    this.#links.alive.add(id)
  }

  async #act(client: TxnClient): Promise<void> {
    let txn = this.#open.get(client)
    if (txn === undefined) {
      const startedAt = this.#bench.clock.monotonic()
      txn = { values: new Map(), offset: -1, startedAt, outcome: 'open' }
      this.#open.set(client, txn)
      this.#all.push(txn)
    }
    const dice = randomBelow(this.#random, 8)
    if (txn.values.size === 0 || dice < 5) {
      const partition = randomBelow(this.#random, PARTITIONS)
      const value = `${client.id}:${this.#serial++}`
      const errorCode = await client.write('t', partition, value)
      txn.values.set(partition, [...(txn.values.get(partition) ?? []), value])
      return errorCode === errors.NONE ? undefined : this.#startAnew(client)
    }
    if (dice === 5) {
      txn.offset = this.#serial++
      const errorCode = await client.commitOffset('g', 't', txn.offset)
      return errorCode === errors.NONE ? undefined : this.#startAnew(client)
    }
    const committed = dice === 6 || randomBelow(this.#random, 2) === 0
    const errorCode = await client.end(committed)
    const isLate = this.#bench.clock.monotonic() - txn.startedAt >= TIMEOUT_MS
    if (!isLate) expect(errorCode).toBe(errors.NONE)
    this.#open.delete(client)
    if (errorCode !== errors.NONE) txn.outcome = committed ? 'unknown' : 'aborted'
    else txn.outcome = committed ? 'committed' : 'aborted'
    if (errorCode !== errors.NONE) await this.#startAnew(client)
  }

  async #startAnew(client: TxnClient): Promise<void> {
    expect(await client.init(TIMEOUT_MS)).toBe(0)
    const txn = this.#open.get(client)
    this.#open.delete(client)
    if (txn !== undefined) txn.outcome = 'aborted'
  }

  async #look(): Promise<void> {
    const seen = new Map<number, string[]>()
    for (let partition = 0; partition < PARTITIONS; partition++) {
      seen.set(partition, await this.#read(partition))
    }
    for (const { values, outcome } of this.#all) {
      const found = [...values].flatMap(([partition, written]) =>
        written.map((value) => seen.get(partition)!.filter((one) => one === value).length),
      )
      // A record of an open transaction can hide committed records that follow it.
      const isWhole = found.every((count) => count === found[0])
      if (outcome === 'open' || outcome === 'aborted') expect(new Set(found)).toEqual(new Set([0]))
      else if (this.#open.size === 0) expect([isWhole, found]).toEqual([true, found])
      if (outcome === 'committed' && this.#open.size === 0) expect(found[0]).toBe(1)
    }
  }

  async #read(partition: number): Promise<string[]> {
    const draft = { ...fetchDraft('t', { partition }), isolationLevel: 1 }
    const bytes: string[] = []
    const errorCode = await this.#links.settled(
      () => this.#links.leaderOf('t', partition),
      async (to) => {
        const response = await this.#links.sendRequest(to, Fetch, 12, draft)
        if (response === undefined) return undefined
        bytes.splice(0, bytes.length, ...committedValues(fetched(response)))
        return fetched(response).errorCode
      },
    )
    expect(errorCode).toBe(0)
    return bytes
  }

  /**
   * Checks the group's last committed offset, allowing for transactions whose outcome is unknown.
   */
  async #checkOffsets(): Promise<void> {
    const topics = [{ name: 't', partitionIndexes: [0] }]
    let offset = -2
    await this.#links.settled(
      () => this.#links.coordinatorOf(0, 'g'),
      async (to) => {
        const groups = [{ groupId: 'g', topics }]
        const response = await this.#links.sendRequest(to, OffsetFetch, 8, {
          groups,
          requireStable: true,
        })
        const group = response?.groups[0]
        const found = group?.topics[0]?.partitions[0]
        offset = found?.committedOffset ?? -2
        const isUnstable = found?.errorCode === errors.UNSTABLE_OFFSET_COMMIT
        return isUnstable ? errors.COORDINATOR_NOT_AVAILABLE : group?.errorCode
      },
    )
    const ended = this.#all.filter(({ offset: one }) => one >= 0)
    const possible = ended.filter(({ outcome }) => outcome !== 'aborted').map((one) => one.offset)
    expect([-1, ...possible]).toContain(offset)
    if (ended.some(({ outcome }) => outcome === 'committed')) expect(offset).toBeGreaterThan(-1)
  }
}

async function simulate(seed: number, nodes: number, transactionVersion: number): Promise<void> {
  const set = ['transaction.state.log.num.partitions=2', 'transaction.state.log.min.isr=1']
  const bench = await ClusterHarness.start({ nodes, seed, set })
  const alive = new Set(Array.from({ length: nodes }, (_, i) => i + 1))
  const links = new Links(bench, alive)
  const topic = { ...newTopic('t', PARTITIONS), replicationFactor: nodes }
  await links.sendRequest(1, CreateTopics, 7, { topics: [topic], timeoutMs: 10_000 })
  if (transactionVersion > 0) {
    const update = { feature: 'transaction.version', maxVersionLevel: transactionVersion }
    const draft = { featureUpdates: [{ ...update, upgradeType: 1 }], timeoutMs: 10_000 }
    expect((await links.sendRequest(1, UpdateFeatures, 1, draft))?.errorCode).toBe(0)
  }
  const random = seededRandom(seed)
  await new Simulation(bench, links, { random, isNew: transactionVersion >= 2 }).run(nodes)
}

describe.each(
  sampleAt(
    [0, 3],
    [
      [1, 0],
      [1, 2],
      [3, 0],
      [3, 2],
    ],
  ),
)('on %i nodes with transaction.version %i', (nodes, transactionVersion) => {
  test.each(seedsOf(1, nodes === 1 ? 5 : 1))('transactions are atomic (seed %i)', async (seed) => {
    await simulate(seed, nodes, transactionVersion)
  })
})
