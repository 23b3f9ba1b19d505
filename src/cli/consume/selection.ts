// Selects the topics and partitions that `samsa consume` reads, by name or by regular expression.
import { Backoff } from '../../../base/retry.ts'
import { startingOffsets } from '../../client/readers/consume.ts'
import type { Client } from '../../client/index.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { CommandContext } from '../shared/context.ts'
import { listAdvice, unknownPartition, unknownTopic } from '../shared/connection.ts'
import type { Printer } from './printer.ts'
import type { Start } from './start.ts'

export interface Selection {
  /** Topic names, or regular expressions if `matches` is set. */
  readonly names: readonly string[]
  readonly matches: ((topic: string, isInternal: boolean) => boolean) | undefined
  /** Undefined selects all partitions. */
  readonly partition: number | undefined
}

/** One run of `samsa consume`. */
export interface ConsumeRun {
  readonly context: CommandContext
  readonly client: Client
  readonly printer: Printer
  readonly selection: Selection
  readonly start: Start
  readonly follow: boolean
  readonly wait: boolean
  /** Use read_committed. */
  readonly committed: boolean
  readonly signal: AbortSignal
}

export interface SelectedTopic {
  readonly topic: string
  readonly partitions: readonly number[]
  /**
   * Where to start reading. It is 'earliest' for a topic that appeared while the command was
   * waiting, because all of its records are new.
   */
  readonly start: Start
  /**
   * The topic's end offsets when the command began to wait for another, missing topic. If set,
   * reading starts at these offsets instead of `start`.
   */
  readonly offsets?: Map<number, number>
}

/** Refresh metadata often, so that records in new topics and partitions appear soon. */
export const METADATA_MAX_AGE_MS = 5000

/**
 * Returns a predicate for topics whose whole name matches a pattern. Internal topics never match.
 * Throws StartFailure for an invalid pattern.
 */
export function topicMatcher(patterns: readonly string[]): Selection['matches'] {
  const expressions = patterns.map((pattern) => {
    try {
      return new RegExp(`^(?:${new RegExp(pattern).source})$`)
    } catch (error) {
      throw usageFailure(`${(error as Error).message}. Use a pattern such as 'orders.*'.`)
    }
  })
  return (topic, isInternal) => !isInternal && expressions.some((one) => one.test(topic))
}

/** Returns the topics to start with. With --wait, it waits for them. Rejects with StartFailure. */
export async function selectTopics(reading: ConsumeRun): Promise<SelectedTopic[]> {
  if (reading.selection.matches !== undefined) return selectMatching(reading)
  const { context, client, selection, wait, committed, signal } = reading
  const selected = new Map<string, SelectedTopic>()
  const backoff = new Backoff(client.clock, { maxMs: 200, signal })
  for (let attempt = 0; ; attempt++) {
    const missing: string[] = []
    for (const topic of selection.names.filter((name) => !selected.has(name))) {
      try {
        const partitions = partitionsOf(topic, (await client.topic(topic)).partitions, selection)
        selected.set(topic, { topic, partitions, start: attempt > 0 ? 'earliest' : reading.start })
      } catch (error) {
        const failure = unknownTopic(client, error, topic, ', or use --wait to wait for it')
        if (failure === error || !wait) throw failure
        missing.push(topic)
      }
    }
    if (missing.length === 0) return selection.names.map((name) => selected.get(name)!)
    if (attempt === 0) {
      // Records that arrive in the existing topics during the wait are new, and must be printed.
      for (const existing of reading.start === 'latest' ? selected.values() : []) {
        const end = { from: 'latest', committed } as const
        const offsets = await startingOffsets(client, existing.topic, existing.partitions, end)
        selected.set(existing.topic, { ...existing, offsets })
      }
      for (const topic of missing) context.error(`Waiting for topic ${topic}\n`)
    }
    if (!(await backoff.wait())) return []
  }
}

async function selectMatching(reading: ConsumeRun): Promise<SelectedTopic[]> {
  const { context, client, selection, signal } = reading
  const patterns = selection.names.join(' or ')
  // Matching a pattern needs the metadata of all topics, so it is retried less often.
  const backoff = new Backoff(client.clock, { initialMs: 500, signal })
  for (let attempt = 0; !signal.aborted; attempt++) {
    const found = await currentTopics(client, selection)
    const start = attempt > 0 ? 'earliest' : reading.start
    if (found.length > 0) return found.map((one) => ({ ...one, start }))
    if (!reading.wait && !reading.follow) {
      throw new StartFailure(
        `No topic matches ${patterns}. The pattern must match the whole name. ` +
          `${listAdvice(client, 'topics')}.`,
      )
    }
    if (attempt === 0) context.error(`Waiting for a topic that matches ${patterns}\n`)
    await backoff.wait()
  }
  return []
}

/** Returns the selected topics and partitions that exist now, sorted by name. */
export async function currentTopics(
  client: Client,
  { names, matches, partition }: Selection,
): Promise<Omit<SelectedTopic, 'start'>[]> {
  const { topics } = await client.metadata(matches === undefined ? names : null)
  return topics
    .filter(({ name, isInternal }) => matches?.(name!, isInternal) ?? true)
    .map(({ name, partitions }) => ({
      topic: name!,
      partitions: [...partitions.keys()].filter((one) => (partition ?? one) === one),
    }))
    .filter(({ partitions }) => partitions.length > 0)
    .toSorted((one, other) => (one.topic < other.topic ? -1 : 1))
}

function partitionsOf(topic: string, all: readonly unknown[], { partition }: Selection): number[] {
  if (partition === undefined) return [...all.keys()]
  if (partition < all.length) return [partition]
  throw unknownPartition(topic, partition, all.length)
}
