// The interface of a scenario, and the context and assertions that a scenario uses.
import { isDeepStrictEqual } from 'node:util'
import type { Endpoint } from '../../apache-kafka/cluster.ts'
import { send, createTopics, list } from '../single-requests.ts'
import { sleep } from '../trial.ts'
import { ClientFailure, type Driver } from './driver.ts'
import { untilServed } from './raw-log.ts'
import type { WireRecord } from './wire-record.ts'

export interface Scenario {
  readonly name: string
  /** Describes what the scenario checks, for the compatibility page. */
  readonly about: string
  /** The abilities (see README.md) that the client must have for the scenario to run. */
  readonly needs: readonly string[]
  /** Throws if the result differs from the expected result. */
  run(stage: Stage): Promise<void>
}

export class Disagreement extends Error {}

/** The context for running one scenario with one client and its partner against one cluster. */
export class Stage {
  readonly at: Endpoint
  readonly client: Driver
  /** A different library, for scenarios that need a second member in the same group. */
  readonly partner: Driver
  readonly #prefix: string

  constructor(at: Endpoint, client: Driver, partner: Driver, prefix: string) {
    this.at = at
    this.client = client
    this.partner = partner
    this.#prefix = prefix
  }

  /** Returns a topic or group name that is unique in this cluster. */
  name(what: string): string {
    return `${this.#prefix}.${what}`
  }

  /** Creates a topic without using the client, and waits until its partitions have leaders. */
  async topic(what: string, partitions = 1): Promise<string> {
    const topic = this.name(what)
    await createTopics(this.at, [topic], partitions)
    await untilServed(this.at, topic, partitions)
    return topic
  }

  /** Creates a topic through the client, and waits until its partitions have leaders. */
  async topicByClient(
    what: string,
    partitions: number,
    configs: Readonly<Record<string, string>>,
  ): Promise<string> {
    const topic = this.name(what)
    await this.client.sendRequest('createTopic', { topic, partitions, configs })
    await untilServed(this.at, topic, partitions)
    return topic
  }

  lacks(ability: string): boolean {
    return this.client.greeting.lacks[ability] !== undefined
  }

  equal(what: string, found: unknown, expected: unknown): void {
    if (isDeepStrictEqual(plain(found), plain(expected))) return
    throw new Disagreement(`${what}: ${shown(found)} instead of ${shown(expected)}`)
  }

  holds(what: string, isTrue: boolean, found?: unknown): void {
    if (!isTrue) throw new Disagreement(found === undefined ? what : `${what}: ${shown(found)}`)
  }

  /** Expects `attempt` to fail, with the Kafka error code `code` if the library reports codes. */
  async rejected(what: string, code: number, attempt: Promise<unknown>): Promise<void> {
    try {
      await attempt
    } catch (error) {
      if (!(error instanceof ClientFailure)) throw error
      if (error.code === undefined && this.lacks('error.code')) return
      this.equal(`${what}: error code (${error.message})`, error.code, code)
      return
    }
    throw new Disagreement(`${what}: it was not refused`)
  }

  /** Polls until `isSo` returns true. Kafka applies group and topic changes asynchronously. */
  async until(what: string, isSo: () => Promise<boolean>, timeoutMs = 20_000): Promise<void> {
    const deadline = performance.now() + timeoutMs
    while (!(await isSo())) {
      if (performance.now() > deadline) throw new Disagreement(`${timeoutMs} ms without ${what}`)
      await sleep(50)
    }
  }

  async committedBy(group: string, topic: string): Promise<unknown[]> {
    const groups = [{ groupId: group, topics: null }]
    const response = await send(this.at, 'OffsetFetch', 8, { groups, requireStable: false })
    const found = list(list(response, 'groups')[0]!, 'topics').find(({ name }) => name === topic)
    if (found === undefined) return []
    return list(found, 'partitions')
      .map((one) => [one['partitionIndex'], one['committedOffset'], one['metadata'] ?? ''])
      .sort((left, right) => Number(left[0]) - Number(right[0]))
  }
}

/** Returns the records of a `consume` or `poll` response, sorted by partition and offset. */
export function recordsOf(response: Readonly<Record<string, unknown>>): WireRecord[] {
  const records = response['records'] as WireRecord[]
  return records.toSorted((a, b) => a.partition - b.partition || a.offset - b.offset)
}

function plain(value: unknown): unknown {
  return value === undefined ? undefined : (JSON.parse(JSON.stringify(value)) as unknown)
}

function shown(value: unknown): string {
  const said = JSON.stringify(value) ?? 'nothing'
  return said.length > 400 ? `${said.slice(0, 400)} ...` : said
}
