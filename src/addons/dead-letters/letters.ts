// Reads the dead letters of a topic, and decides where each goes and whether it has been there.
import { errors } from '../../../protocol/errors.ts'
import type { Codecs } from '../../../protocol/records/index.ts'
import { invalidTopicName } from '../../broker/controller/topic-name.ts'
import { recreatedError } from '../../client/errors.ts'
import { type Client, consume, type ConsumedRecord, EARLIEST, hasCode } from '../../client/index.ts'
import { LAST_STABLE, listOffsets, type Partitioner } from '../../client/index.ts'
import type { TopicMetadata } from '../../client/index.ts'
import { obstacleOf, OBSTACLES, type Origin, originOf } from './headers.ts'
import type { OffsetSet } from './offset-set.ts'
import { isCompacted } from './outdated.ts'
import { proofIdOf } from './proof.ts'
import { type Status, Target } from './target.ts'

export type Select = (records: readonly ConsumedRecord[]) => Promise<readonly ConsumedRecord[]>

export interface LetterQuery {
  readonly topic: string
  readonly codecs: Codecs
  /** Replaces the source that the headers name. */
  readonly to?: string | undefined
  /** The hash for keys whose partition is not known. Default: that of the target's keys. */
  readonly partitioner?: Partitioner | undefined
  /** The offsets to read, by partition. Default: all that the topic has now. */
  readonly range?: { readonly from: Map<number, number>; readonly until: Map<number, number> }
  /** Returns the records that count. It gets each record once. */
  readonly select?: Select | undefined
  /** Aborting it rejects with its reason. */
  readonly signal?: AbortSignal | undefined
  /** Gets the number of further records that were read from a topic. */
  readonly onRead?: (topic: string, count: number) => void
}

/** The reason why a dead letter cannot be sent. `text` completes "The dead letter". */
export interface Problem {
  readonly kind: keyof typeof OBSTACLES | 'no-source' | 'no-target' | 'no-partition' | 'no-hash'
  readonly text: string
}

export type Verdict =
  | { readonly status: Status; readonly target: Target; readonly partition: number }
  | { readonly status: 'blocked'; readonly problem: Problem }

export interface RoutedLetter {
  readonly letter: ConsumedRecord
  readonly to: string
  readonly partition: number
  /** -1 if the headers do not have it. */
  readonly failedOffset: number
}

/** The most dead letters with one timestamp that wait to be sorted. */
const MAX_HELD_LETTERS = 10_000
/** Headers choose the targets, so their number needs a limit. */
const MAX_TARGETS = 10_000

export class DeadLetters {
  readonly proofId: string
  readonly #client: Client
  readonly #query: LetterQuery
  readonly #topicId: string
  readonly #range: NonNullable<LetterQuery['range']>
  readonly #targets = new Map<string, Target | Problem>()

  private constructor(
    client: Client,
    found: TopicMetadata,
    query: Required<Pick<LetterQuery, 'range'>> & LetterQuery,
  ) {
    this.proofId = proofIdOf(found)
    this.#client = client
    this.#query = query
    this.#topicId = found.topicId
    this.#range = query.range
  }

  /** Fixes the end offsets, so that a record that fails again is left for the next run. */
  static async open(client: Client, query: LetterQuery): Promise<DeadLetters> {
    const { topic } = query
    client.invalidateTopic(topic)
    const found = await client.topic(topic)
    const all = found.partitions.map(({ partitionIndex }) => partitionIndex)
    const partitions = all.filter((one) => query.range?.from.has(one) ?? true)
    const [from, until] = await Promise.all([
      listOffsets(client, topic, partitions, EARLIEST),
      listOffsets(client, topic, partitions, LAST_STABLE),
    ])
    for (const one of query.range === undefined ? [] : partitions) {
      from.set(one, Math.max(from.get(one)!, query.range!.from.get(one)!))
      until.set(one, Math.min(until.get(one)!, query.range!.until.get(one)!))
    }
    return new DeadLetters(client, found, { ...query, range: { from, until } })
  }

  /** Yields the committed records, with the partitions merged by timestamp. */
  async *#read(): AsyncGenerator<readonly ConsumedRecord[], void> {
    const { topic, codecs, signal } = this.#query
    const options = { ...this.#range, codecs, committed: true, byTime: true, asViews: true }
    const reset = () => 'earliest' as const
    for await (const records of consume(this.#client, topic, {
      ...options,
      reset,
      ...(signal && { signal }),
    })) {
      if ((await this.#client.topic(topic)).topicId !== this.#topicId)
        throw recreatedError(topic, false)
      yield records
    }
    signal?.throwIfAborted()
  }

  /** Calls `visit` for each selected dead letter. Rejects with the errors of the client. */
  async judge(
    visit: (letter: ConsumedRecord, verdict: Verdict, origin: Origin | undefined) => void,
  ): Promise<void> {
    const { topic, to, select, onRead } = this.#query
    for await (const records of this.#read()) {
      onRead?.(topic, records.length)
      for (const letter of (await select?.(records)) ?? records) {
        const origin = originOf(letter.headers)
        const name = to ?? origin?.topic
        const target =
          problemOf(letter, name) ?? this.#targets.get(name!) ?? (await this.#openTarget(name!))
        if (!(target instanceof Target)) {
          visit(letter, { status: 'blocked', problem: target }, origin)
          continue
        }
        const problem = missingPartition(target, origin)
        const status = problem
          ? undefined
          : (target.statusOf(letter, origin) ?? (await target.search(letter, origin)))
        const partition = status && target.partitionOf(letter, origin)
        if (status === undefined || partition === undefined)
          visit(letter, { status: 'blocked', problem: problem ?? noHash(target) }, origin)
        else visit(letter, { status, target, partition }, origin)
      }
    }
  }

  /**
   * Yields the chosen dead letters in the order of sending. `judge` must have found their targets.
   * Among equal timestamps, the source's offsets decide, because a framework can spread the records
   * of one partition over the dead letter topic.
   */
  async *route(chosen: OffsetSet): AsyncGenerator<readonly RoutedLetter[], void> {
    let held: RoutedLetter[] = []
    for await (const records of this.#read()) {
      const all = held.concat(
        records.filter((one) => chosen.has(one)).map((one) => this.#routed(one)),
      )
      const last = all.at(-1)?.letter.timestamp
      const end = all.findLastIndex(({ letter }) => letter.timestamp !== last) + 1
      held = all.length - end > MAX_HELD_LETTERS ? [] : all.splice(end)
      if (all.length > 0) yield inSourceOrder(all)
    }
    if (held.length > 0) yield inSourceOrder(held)
  }

  #routed(letter: ConsumedRecord): RoutedLetter {
    const origin = originOf(letter.headers)
    const to = this.#query.to ?? origin!.topic
    const partition = (this.#targets.get(to) as Target).partitionOf(letter, origin)!
    return { letter, to, partition, failedOffset: origin?.offset ?? -1 }
  }

  async #openTarget(name: string): Promise<Target | Problem> {
    const { topic, codecs, partitioner, signal, onRead } = this.#query
    const client = this.#client
    const problem = (text: string): Problem => ({ kind: 'no-target', text })
    if (invalidTopicName(name) !== undefined)
      return problem('names a source that is not a valid topic name')
    if (name === topic) return problem(`would go to ${name}, which it is already in`)
    if (this.#targets.size >= MAX_TARGETS)
      return problem(`has another source than the first ${MAX_TARGETS}, which is the limit`)
    let target: Target | Problem
    try {
      client.invalidateTopic(name)
      const onSearched = (count: number): void => onRead?.(name, count)
      const options = { client, codecs, proofId: this.proofId, partitioner, signal, onSearched }
      const found = await client.topic(name)
      target = found.isInternal
        ? problem(`would go to ${name}, which is internal`)
        : new Target(found, await isCompacted(client, name), options)
    } catch (error) {
      if (hasCode(error, errors.UNKNOWN_TOPIC_OR_PARTITION))
        target = problem(`would go to ${name}, which does not exist`)
      else if (hasCode(error, errors.TOPIC_AUTHORIZATION_FAILED))
        target = problem(`would go to ${name}, which this user may not access`)
      else throw error
    }
    this.#targets.set(name, target)
    return target
  }
}

/** Sorts each run of equal timestamps. The sort is stable. */
function inSourceOrder(letters: readonly RoutedLetter[]): RoutedLetter[] {
  const runs: RoutedLetter[][] = []
  for (const one of letters) {
    const run = runs.at(-1)
    if (run?.[0]!.letter.timestamp === one.letter.timestamp) run.push(one)
    else runs.push([one])
  }
  return runs.flatMap((run) => run.sort((a, b) => a.failedOffset - b.failedOffset))
}

function problemOf(letter: ConsumedRecord, target: string | undefined): Problem | undefined {
  const kind = obstacleOf(letter.headers, letter.value === null && letter.key === null)
  if (kind !== undefined) return { kind, text: OBSTACLES[kind] }
  if (target === undefined)
    return { kind: 'no-source', text: 'has no header that names its source' }
  return undefined
}

function missingPartition(target: Target, origin: Origin | undefined): Problem | undefined {
  if (origin?.topic !== target.name || (origin.partition ?? 0) < target.partitionCount)
    return undefined
  const text = `came from partition ${origin.partition}, which ${target.name} does not have`
  return { kind: 'no-partition', text }
}

function noHash({ name }: Target): Problem {
  const text = `has a key without a known partition, and no hash explains the keys of ${name}`
  return { kind: 'no-hash', text }
}
