// Sends seeded random requests, both well-formed and corrupted, for every API and version. Each
// must get a response or have its connection closed, unless it needs no response or may still wait.
// None may cause an internal error.
import { expect, test } from 'vitest'
import { randomBelow, type Random, seededRandom } from '../../../base/random.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { JoinGroup } from '../../../protocol/api/11-join-group.ts'
import { SyncGroup } from '../../../protocol/api/14-sync-group.ts'
import { DescribeGroups } from '../../../protocol/api/15-describe-groups.ts'
import { ShareFetch } from '../../../protocol/api/78-share-fetch.ts'
import { encode, reader } from '../../../protocol/schema/codec.ts'
import { isPresent, type Member } from '../../../protocol/schema/kind.ts'
import { Reader } from '../../../protocol/wire/reader.ts'
import type { Handler } from '../../../src/broker/handlers/dispatch/handler.ts'
import { handlers } from '../../../src/broker/handlers/index.ts'
import { versionsOf } from '../handlers/group-harness.ts'
import { randomValue } from '../../protocol/random-value.ts'
import { batchOf } from '../../support/batches.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { sampledTest } from '../../support/full-test.ts'
import type { RawLink } from '../../support/raw-link.ts'
import { append, createTopic, readAll } from '../../support/requests.ts'
import { seedsOf } from '../../support/seeds.ts'
import { sampleSize } from '../../support/sample.ts'

const ROUNDS = sampleSize(6)
const MIXED_ROUNDS = 400
/** The time that a request gets. Only corrupted requests ask the broker to wait longer. */
const WAIT_MS = 1500
/** The extremes of int8, the protocol's smallest integer type. */
const EXTREMES = [127, -128]
const UUID_LENGTH = 22
/** Matches the log lines that indicate a bug in the broker. */
const FAULTS = /^ERROR|error occurred while handling the request|could not be (written|encoded)/

interface Known {
  readonly strings: readonly string[]
  readonly topicId: string
}

/**
 * Substitutes known names, small numbers and valid batches into some fields, so that requests reach
 * more code.
 */
class Sense {
  readonly #random: Random
  readonly #known: Known
  readonly #version: number

  constructor(random: Random, known: Known, version: number) {
    this.#random = random
    this.#known = known
    this.#version = version
  }

  struct(value: unknown, members: readonly Member[]): Record<string, unknown> {
    const fields = value as Record<string, unknown>
    const entries = members.map((member): [string, unknown] => {
      const field = fields[member.name]
      const isThere = isPresent(member, this.#version) && field !== null
      return [member.name, isThere ? this.#field(field, member) : field]
    })
    return Object.fromEntries(entries)
  }

  #field(value: unknown, { name, kind }: Member): unknown {
    const members = kind.members()
    if (Array.isArray(value)) {
      return value.map((item) =>
        members === undefined ? this.#scalar(item, name) : this.struct(item, members),
      )
    }
    return members === undefined ? this.#scalar(value, name) : this.struct(value, members)
  }

  #scalar(value: unknown, name: string): unknown {
    const random = this.#random
    if (name.endsWith('Ms')) return randomBelow(random, 1000)
    if (name === 'port') return value
    if (randomBelow(random, 3) === 0) return value
    if (name === 'records') return batchOf(['x', 'y'])
    const { strings, topicId } = this.#known
    if (name.endsWith('Id') && typeof value === 'string' && value.length === UUID_LENGTH) {
      return topicId
    }
    if (typeof value === 'string') return strings[randomBelow(random, strings.length)]
    if (typeof value !== 'number') return value
    return randomBelow(random, 12) === 0
      ? EXTREMES[randomBelow(random, EXTREMES.length)]
      : randomBelow(random, 8) - 2
  }
}

/** A broker with a topic and a group, to which arbitrary requests can be sent. */
class Trial {
  readonly bench: BrokerHarness
  readonly #random: Random
  readonly #known: Known
  #link: RawLink

  private constructor(bench: BrokerHarness, known: Known, seed: number) {
    this.bench = bench
    this.#known = known
    this.#random = seededRandom(seed)
    this.#link = bench.link()
  }

  static async start(seed: number): Promise<Trial> {
    const bench = await BrokerHarness.start({ seed })
    const link = bench.link()
    const topicId = createTopic(link, 'letters', { partitions: 2 })
    link.sendRequest(FindCoordinator, 4, { coordinatorKeys: ['g'] })
    append(link, 'letters', ['a'])
    const strings = ['letters', 'g', '__consumer_offsets', 'retention.ms', '1', '', 'delete', 'new']
    return new Trial(bench, { strings, topicId }, seed)
  }

  any(): void {
    const handler = handlers[randomBelow(this.#random, handlers.length)]!
    const versions = versionsOf(handler)
    this.play(handler, versions[randomBelow(this.#random, versions.length)]!)
  }

  /** Sends a request with bytes changed, removed or inserted in its body. */
  mangled(): void {
    const random = this.#random
    const { api, min, max } = handlers[randomBelow(random, handlers.length)]!
    const version = min + randomBelow(random, max - min + 1)
    let body: Uint8Array = this.#body(api, version).body
    for (let changes = 1 + randomBelow(random, 4); changes > 0; changes--) {
      const at = randomBelow(random, body.length + 1)
      const bytes = random.bytes(randomBelow(random, 5))
      const rest = body.subarray(at + randomBelow(random, 6))
      body = Buffer.concat([body.subarray(0, at), bytes, rest])
    }
    this.#send(api, version, { body, what: Buffer.from(body).toString('hex') })
  }

  play({ api }: Handler, version: number): void {
    const { body, draft } = this.#body(api, version)
    this.#send(api, version, { body, what: JSON.stringify(draft) })
  }

  #body(api: Handler['api'], version: number) {
    const value = randomValue(this.#random, api.request, version)
    const sense = new Sense(this.#random, this.#known, version)
    const draft = sense.struct(value, api.request.kind.members() ?? [])
    return { draft, body: encode(api.request, version, draft as never) }
  }

  #send(
    api: Handler['api'],
    version: number,
    { body, what }: { body: Uint8Array; what: string },
  ): void {
    const sent = this.#link.exchange(api, version, body)
    this.bench.advance(WAIT_MS)
    const request = `${api.name} v${version}: ${what}`
    const faults = this.bench.lines.filter((line) => FAULTS.test(line))
    expect(faults, request).toEqual([])
    expect(this.bench.failures).toEqual([])
    if (sent.response !== undefined) return
    const isAllowed = this.#link.state() === 'closed' || this.#mayStayUnanswered(api, version, body)
    expect(isAllowed, `Neither a response nor a close for ${request}`).toBe(true)
    this.#link.close()
    this.#link = this.bench.link()
  }

  /** Whether the request needs no response, or has a reason to wait for longer than WAIT_MS. */
  #mayStayUnanswered(api: Handler['api'], version: number, body: Uint8Array): boolean {
    // Like the broker, this ignores any bytes after the request.
    const source = new Reader(body)
    switch (api.key) {
      case Produce.key:
        return reader(Produce.request, version)(source).acks === 0
      case Fetch.key:
        return reader(Fetch.request, version)(source).maxWaitMs > WAIT_MS
      case ShareFetch.key:
        return reader(ShareFetch.request, version)(source).maxWaitMs > WAIT_MS
      // These wait for the group's other members, and for its leader's assignment.
      case JoinGroup.key:
        return this.#stateOf(reader(JoinGroup.request, version)(source)) === 'PreparingRebalance'
      case SyncGroup.key:
        return this.#stateOf(reader(SyncGroup.request, version)(source)) === 'CompletingRebalance'
      default:
        return false
    }
  }

  #stateOf({ groupId }: { groupId: string }): string {
    const link = this.bench.link()
    const { groups } = link.sendRequest(DescribeGroups, 5, { groups: [groupId] })
    link.close()
    return groups[0]!.groupState
  }

  /** Checks that the broker still serves requests and can restart from the resulting state. */
  async check(): Promise<void> {
    const { bench } = this
    let link = bench.link()
    expect(link.sendRequest(Metadata, 12, { topics: [] }).brokers).toHaveLength(1)
    createTopic(link, 'still-here')
    append(link, 'still-here', ['a'])
    bench.crash()
    await bench.start()
    link = bench.link()
    expect(readAll(link, 'still-here')).toEqual(['a'])
    this.#link = link
  }
}

sampledTest(4).each(handlers)('$api.name survives random requests', async (handler) => {
  const trial = await Trial.start(handler.api.key + 1)
  for (const version of versionsOf(handler)) {
    for (let round = 0; round < ROUNDS; round++) trial.play(handler, version)
  }
  await trial.check()
})

test.each(seedsOf(1, 5))('seed %i: the broker survives a mix of random requests', async (seed) => {
  const trial = await Trial.start(seed)
  for (let round = 0; round < MIXED_ROUNDS; round++) trial.any()
  await trial.check()
})

test.each(seedsOf(1, 3))(
  'seed %i: the broker survives requests with corrupted bytes',
  async (seed) => {
    const trial = await Trial.start(seed)
    for (let round = 0; round < MIXED_ROUNDS; round++) trial.mangled()
    await trial.check()
  },
)
