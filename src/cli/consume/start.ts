// Decides where `samsa consume` starts to read in each partition.
import { Codecs } from '../../../protocol/records/index.ts'
import { startingOffsets } from '../../client/readers/consume.ts'
import { type Client, consume, type StartingPoint } from '../../client/index.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { CommandContext } from '../shared/context.ts'
import { integerOption, timeOption } from '../shared/option-values.ts'

export type Start = StartingPoint | { readonly offset: number } | { readonly last: number }

interface StartOptions {
  readonly 'from-beginning': boolean
  readonly offset: string | undefined
  readonly last: string | undefined
  readonly since: string | undefined
}

/**
 * Returns the start that the options select, by default 'latest'. Throws StartFailure if a value is
 * invalid or several of the options are given.
 */
export function parseStart(options: StartOptions, now: number): Start {
  const given = (['from-beginning', 'offset', 'last', 'since'] as const).filter(
    (name) => options[name] !== undefined && options[name] !== false,
  )
  if (given.length > 1) {
    throw usageFailure(`--${given[0]} and --${given[1]} both set where to start. Use only one.`)
  }
  const offset = integerOption('--offset', options.offset)
  if (offset !== undefined) return { offset }
  const last = integerOption('--last', options.last)
  if (last !== undefined) return { last }
  if (options.since !== undefined) return { timestamp: timeOption('--since', options.since, now) }
  return options['from-beginning'] ? 'earliest' : 'latest'
}

export function isStartingPoint(start: Start): start is StartingPoint {
  return typeof start === 'string' || 'timestamp' in start
}

export interface StartQuery {
  readonly topic: string
  readonly partitions: readonly number[]
  readonly start: Start
  /** Use read_committed. */
  readonly committed: boolean
  readonly signal: AbortSignal
}

/** Returns the first offset to read in each partition. Rejects with KafkaError. */
export async function findStartOffsets(
  context: CommandContext,
  client: Client,
  query: StartQuery,
): Promise<Map<number, number>> {
  const { topic, partitions, start, committed } = query
  const offsetsAt = (from: StartingPoint) =>
    startingOffsets(client, topic, partitions, { from, committed })
  if (isStartingPoint(start)) return offsetsAt(start)
  const [firsts, ends] = await Promise.all([offsetsAt('earliest'), offsetsAt('latest')])
  const offsets = new Map<number, number>()
  for (const partition of partitions) {
    const first = firsts.get(partition)!
    const end = ends.get(partition)!
    if ('last' in start) {
      const range = { partition, first, end, count: start.last }
      offsets.set(partition, await offsetOfLastRecords(client, query, range))
      continue
    }
    const offset = Math.min(Math.max(start.offset, first), end)
    offsets.set(partition, offset)
    if (offset === start.offset) continue
    const where = start.offset < first ? 'before the start' : 'after the end'
    context.error(
      `Offset ${start.offset} is ${where} of ${topic}-${partition}. ` +
        `Starting at offset ${offset}.\n`,
    )
  }
  return offsets
}

/** The number of offsets that one step of the backward search covers at most. */
const MAX_WINDOW = 1_000_000

/**
 * Returns the offset from which `count` records remain. Transaction markers, aborted records and
 * compaction leave gaps in the offsets, so the records are counted in windows, from the end back.
 */
async function offsetOfLastRecords(
  client: Client,
  { topic, committed, signal }: StartQuery,
  range: { partition: number; first: number; end: number; count: number },
): Promise<number> {
  const { partition, first } = range
  const options = { codecs: new Codecs(), partitions: [partition], committed, signal }
  let { end, count } = range
  for (let window = count; count > 0 && !signal.aborted; window *= 4) {
    if (end - first <= count) return first
    window = Math.min(window, MAX_WINDOW)
    const from = Math.max(first, end - window)
    const offsets: number[] = []
    const batches = consume(client, topic, { ...options, from: new Map([[partition, from]]) })
    for await (const records of batches) {
      for (const { offset } of records) if (offset < end) offsets.push(offset)
      if (records.at(-1)!.offset >= end - 1) break
    }
    if (offsets.length >= count) return offsets.at(-count)!
    count -= offsets.length
    end = from
  }
  return end
}
