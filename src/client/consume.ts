// Consuming without a group: offsets are explicit, partitions are all of the topic or a few. Reads
// uncommitted records too, unless asked for committed ones; commits nothing.
import { isMap } from '../../base/built-in-types.ts'
import { ListOffsets } from '../../protocol/api/02-list-offsets.ts'
import { errors } from '../../protocol/errors.ts'
import { type DecodedPart, decodeParts } from '../../protocol/records/decode-pieces.ts'
import type { Codecs, DecodedRecord } from '../../protocol/records/index.ts'
import type { Client, TopicMetadata } from './client.ts'
import { abortedAmong } from './aborted.ts'
import { ClientError, KafkaError } from './errors.ts'
import { type FetchedBatches, fetchBatches } from './fetch-batches.ts'
import { type CommittedPlace, NO_EPOCH } from './group-offsets.ts'

export const LATEST = -1
export const EARLIEST = -2
/** The end for readers of committed records: before the first transaction that is open. */
export const LAST_STABLE = 'last stable'

export interface ConsumedRecord extends DecodedRecord {
  readonly partition: number
  /** -1: the producer is not idempotent. */
  readonly producerId: number
  readonly isTransactional: boolean
  /** Present where the timestamp is the broker's. */
  readonly isLogAppendTime?: true
}

/** The oldest record, the next one, or the first from a time on. */
export type StartingPoint = 'earliest' | 'latest' | { readonly timestamp: number }

export interface ConsumeOptions {
  readonly codecs: Codecs
  /** Where to begin: 'earliest' (default), 'latest', a time, or an offset per partition. */
  readonly from?: StartingPoint | Map<number, number>
  /** Where to go on from an offset that the log does not have; with undefined the reading fails.
   * Default: the end after `from: 'latest'`, none after offsets, otherwise the oldest record. */
  readonly reset?: () => StartingPoint | undefined
  /** All records of the partition before this place have been taken from the iteration. It also
   * moves past markers and aborted records, and with a reset. */
  readonly moved?: (partition: number, place: CommittedPlace) => void
  /** Default: all. */
  readonly partitions?: readonly number[]
  /** Goes on at the end; otherwise it stops at the end that was there at the start. */
  readonly follow?: boolean
  /** Only records of transactions that were committed, and those outside of any. */
  readonly committed?: boolean
  /** Ends the iteration when aborted. */
  readonly signal?: AbortSignal
  readonly maxWaitMs?: number
  readonly maxBytes?: number
}

const RETRY_MS = 100
const MAX_DECOMPRESSED_BYTES = 256 * 1024 * 1024

/** The offsets that answer `place` (a time, LATEST or EARLIEST) for some partitions; -1: no
 * record is that young. Asks again while a leader changes. Rejects with KafkaError. */
export async function listOffsets(
  client: Client,
  topic: string,
  partitions: readonly number[],
  place: number | typeof LAST_STABLE,
): Promise<Map<number, number>> {
  const deadline = client.clock.monotonic() + client.requestTimeoutMs
  for (;;) {
    try {
      return await askLeaders(client, topic, partitions, place)
    } catch (error) {
      const isPassing = error instanceof KafkaError && LEADER_CHANGES.has(error.errorCode)
      if (!isPassing || client.clock.monotonic() > deadline) throw error
      await client.sleep(RETRY_MS)
    }
  }
}

/** A new leader names no end until its high watermark has reached that of the old one. */
const LEADER_CHANGES: ReadonlySet<number> = new Set([
  errors.NOT_LEADER_OR_FOLLOWER,
  errors.OFFSET_NOT_AVAILABLE,
])

async function askLeaders(
  client: Client,
  topic: string,
  partitions: readonly number[],
  place: number | typeof LAST_STABLE,
): Promise<Map<number, number>> {
  const timestamp = place === LAST_STABLE ? LATEST : place
  const found = await client.topic(topic)
  const offsets = new Map<number, number>()
  for (const [leader, group] of byLeader(found, partitions)) {
    const asked = group.map((partitionIndex) => ({ partitionIndex, timestamp }))
    const draft = {
      replicaId: -1,
      isolationLevel: place === LAST_STABLE ? 1 : 0,
      topics: [{ name: topic, partitions: asked }],
      timeoutMs: client.requestTimeoutMs,
    }
    const reply = await client.send(ListOffsets, draft, { to: leader })
    for (const { partitionIndex, errorCode, offset } of reply.topics[0]?.partitions ?? []) {
      if (errorCode === errors.NONE) offsets.set(partitionIndex, offset)
      else {
        client.forget(topic)
        throw new KafkaError(errorCode, `list offsets of ${topic}-${partitionIndex}`)
      }
    }
  }
  return offsets
}

/** Records as they come, in order within a partition. Rejects with KafkaError, PeerError, ... */
export async function* consume(
  client: Client,
  topic: string,
  options: ConsumeOptions,
): AsyncGenerator<ConsumedRecord[], void, void> {
  const found = await client.topic(topic)
  const partitions = options.partitions ?? found.partitions.map((each) => each.partitionIndex)
  const positions = await startingOffsets(client, topic, partitions, options)
  const end = options.committed === true ? LAST_STABLE : LATEST
  const ends = options.follow === true ? null : await listOffsets(client, topic, partitions, end)
  const running = new Map<number, Promise<Fetched>>()
  for (;;) {
    if (ends !== null) {
      for (const [partition, at] of positions) {
        if (at >= (ends.get(partition) ?? 0)) positions.delete(partition)
      }
    }
    if (positions.size === 0 || options.signal?.aborted === true) return
    const current = await client.topic(topic)
    for (const [leader, group] of byLeader(current, [...positions.keys()])) {
      if (running.has(leader)) continue
      const wanted = new Map(group.map((partition) => [partition, positions.get(partition)!]))
      running.set(leader, fetchFrom(client, { leader, topic: current, wanted }, options))
    }
    const fetched = await Promise.race(running.values())
    running.delete(fetched.leader)
    yield* recordsOf(client, fetched, { positions, ends }, options)
    if (fetched.problem !== null) await recover(client, { topic, positions, fetched }, options)
  }
}

/** Rejects with KafkaError. */
export async function startingOffsets(
  client: Client,
  topic: string,
  partitions: readonly number[],
  options: Pick<ConsumeOptions, 'from' | 'committed'>,
): Promise<Map<number, number>> {
  const from = options.from ?? 'earliest'
  if (isMap(from)) return new Map(from)
  if (from === 'earliest') return listOffsets(client, topic, partitions, EARLIEST)
  // The records of an open transaction are still to come for a reader of committed ones.
  const end = options.committed === true ? LAST_STABLE : LATEST
  const latest = await listOffsets(client, topic, partitions, end)
  if (from === 'latest') return latest
  const byTime = await listOffsets(client, topic, partitions, from.timestamp)
  for (const [partition, at] of byTime) if (at < 0) byTime.set(partition, latest.get(partition)!)
  return byTime
}

/** The partitions by the node that leads them. Throws KafkaError for one that is not there. */
export function byLeader(
  topic: TopicMetadata,
  partitions: readonly number[],
): Map<number, number[]> {
  const groups = new Map<number, number[]>()
  for (const partition of partitions) {
    const leader = topic.partitions.find((each) => each.partitionIndex === partition)?.leaderId
    if (leader === undefined) {
      const what = `${topic.name} has no partition ${partition}`
      throw new KafkaError(errors.UNKNOWN_TOPIC_OR_PARTITION, what)
    }
    const group = groups.get(leader)
    if (group === undefined) groups.set(leader, [partition])
    else group.push(partition)
  }
  return groups
}

interface Fetched {
  readonly leader: number
  readonly wanted: ReadonlyMap<number, number>
  readonly answers: FetchedBatches[]
  problem: { readonly partition: number; readonly error: KafkaError } | null
}

async function fetchFrom(
  client: Client,
  from: { leader: number; topic: TopicMetadata; wanted: Map<number, number> },
  options: ConsumeOptions,
): Promise<Fetched> {
  const { leader, topic, wanted } = from
  const result: Fetched = { leader, wanted, answers: [], problem: null }
  const limits = {
    maxWaitMs: options.maxWaitMs ?? 500,
    maxBytes: options.maxBytes ?? 50 * 1024 * 1024,
    partitionMaxBytes: 1024 * 1024,
    committed: options.committed === true,
  }
  for (const answer of await fetchBatches(client, from, limits)) {
    const { partition, errorCode } = answer
    if (errorCode === errors.NONE) result.answers.push(answer)
    else {
      const error = new KafkaError(errorCode, `fetch ${topic.name}-${partition}`)
      result.problem = { partition, error }
    }
  }
  return result
}

/** The records of what was fetched, and moves the positions on. Of a batch that unfolds to much
 * they come in parts. Throws ClientError. */
async function* recordsOf(
  client: Client,
  { answers, wanted }: Fetched,
  { positions, ends }: { positions: Map<number, number>; ends: ReadonlyMap<number, number> | null },
  { codecs, moved }: ConsumeOptions,
): AsyncGenerator<ConsumedRecord[], void, void> {
  const reached = new Map<number, CommittedPlace>()
  let records: ConsumedRecord[] = []
  for (const { partition, bytes, aborted } of answers) {
    const isAborted = abortedAmong(bytes, aborted)
    const from = wanted.get(partition)!
    const end = ends === null ? Infinity : (ends.get(partition) ?? 0)
    for (const part of decodedParts(bytes, codecs)) {
      const { producerId, isTransactional, nextOffset, partitionLeaderEpoch } = part.batch
      const ofTime = part.batch.isLogAppendTime ? ({ isLogAppendTime: true } as const) : undefined
      for (const record of part.records) {
        if (record.offset < from || record.offset >= end || isAborted(record.offset)) continue
        records.push({ partition, ...record, producerId, isTransactional, ...ofTime })
      }
      if (part.goesOn) {
        if (records.length > 0) yield records
        records = []
        await client.pause()
      } else if (positions.has(partition)) {
        positions.set(partition, nextOffset)
        reached.set(partition, { offset: nextOffset, leaderEpoch: partitionLeaderEpoch })
      }
    }
  }
  if (records.length > 0) yield records
  for (const [partition, place] of reached) moved?.(partition, place)
}

/** Of whole batches; the last batch of a reply may be cut. Throws ClientError. */
export function* decodedParts(bytes: Uint8Array, codecs: Codecs): Generator<DecodedPart, void> {
  const fault = yield* decodeParts(bytes, codecs, MAX_DECOMPRESSED_BYTES)
  if (fault !== undefined) throw new ClientError('BAD_BATCH', fault.reason)
}

async function recover(
  client: Client,
  state: { topic: string; positions: Map<number, number>; fetched: Fetched },
  options: ConsumeOptions,
): Promise<void> {
  const { partition, error } = state.fetched.problem!
  const from = error.errorCode === errors.OFFSET_OUT_OF_RANGE ? resetOf(options) : undefined
  if (from !== undefined) {
    const offsets = await startingOffsets(client, state.topic, [partition], { ...options, from })
    const offset = offsets.get(partition)!
    state.positions.set(partition, offset)
    options.moved?.(partition, { offset, leaderEpoch: NO_EPOCH })
    return
  }
  if (!error.isRetriable) throw error
  client.forget(state.topic)
  await client.sleep(RETRY_MS)
}

function resetOf({ from, reset }: ConsumeOptions): StartingPoint | undefined {
  if (reset !== undefined) return reset()
  if (isMap(from)) return undefined
  return from === 'latest' ? 'latest' : 'earliest'
}
