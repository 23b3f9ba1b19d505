// Writes many records and reports for each whether it was acknowledged. Each partition stops at its
// first rejected record, so that the rest can be sent later in the right order. Other partitions
// continue.
import { errors } from '../../../protocol/errors.ts'
import { maxSizeOf } from '../../../protocol/records/builder.ts'
import {
  type Client,
  isRecordError,
  KafkaError,
  type OutgoingRecord,
  partitionOfKey,
  produce,
  type ProduceResult,
} from '../../client/index.ts'
import type { ProducedTo, WriteFailure, WriteResult } from './contract.ts'
import { partitionsByLeader, noLeaderError } from './leaders.ts'
import { errorMessageOf } from './errors.ts'

/**
 * The limit on the estimated size of the records in one `produce` call. It is below the batch size
 * of `produce`, so the broker normally accepts or rejects these records together.
 */
const BATCH_BYTES = 500_000

interface IndexedRecord {
  readonly index: number
  readonly record: OutgoingRecord
}

/**
 * Rejects only if nothing has been written yet, with ConsoleError, KafkaError, PeerError or
 * ClientError. Later failures are part of the result.
 */
export async function writeInOrder(
  client: Client,
  topic: string,
  records: readonly OutgoingRecord[],
): Promise<WriteResult> {
  const wanted = [...new Set(records.flatMap(({ partition }) => partition ?? []))]
  const { count, led } = await partitionsByLeader(client, topic, wanted)
  const queues = new Map<number, IndexedRecord[]>()
  let turn = client.clock.now()
  for (const [index, record] of records.entries()) {
    const { key } = record
    const partition =
      record.partition ??
      (key === null ? (led[turn++ % led.length] ?? 0) : partitionOfKey(key, count))
    let queue = queues.get(partition)
    if (queue === undefined) queues.set(partition, (queue = []))
    queue.push({ index, record: { ...record, partition } })
  }
  const outcomes = await Promise.all(
    Array.from(queues, async ([partition, queue]): Promise<WriteResult> => {
      if (led.includes(partition)) return writeQueue(client, topic, queue)
      const error = noLeaderError(topic, [partition]).message
      return failedResult([], queue, { error, isOfRecord: false, unsure: 0 })
    }),
  )
  const failures = outcomes.flatMap(({ failure }) => failure ?? [])
  const [first] = failures.toSorted((one, other) => one.index - other.index)
  const unsure = failures.reduce((sum, each) => sum + each.unsure, 0)
  return {
    written: outcomes.flatMap(({ written }) => written),
    left: outcomes.flatMap(({ left }) => left).toSorted((one, other) => one - other),
    failure: first === undefined ? null : { ...first, unsure },
  }
}

/** Writes one partition's records. */
async function writeQueue(
  client: Client,
  topic: string,
  queue: IndexedRecord[],
): Promise<WriteResult> {
  const results: ProduceResult[] = []
  const written = (): ProducedTo[] =>
    results.map(({ partition, baseOffset: offset, count }) => ({ partition, offset, count }))
  for (let end = 0; end < queue.length;) {
    const batch = batchAt(queue, end)
    end += batch.length
    try {
      await produce(client, topic, batch, { results, failsWholeBatch: false })
    } catch (error) {
      const at = results.reduce((sum, { count }) => sum + count, 0)
      return failedResult(written(), queue.slice(at), {
        error: errorMessageOf(error),
        isOfRecord: isRecordRejection(error),
        unsure: mayBeWritten(error) ? end - at : 0,
      })
    }
  }
  return { written: written(), left: [], failure: null }
}

function batchAt(queue: readonly IndexedRecord[], at: number): OutgoingRecord[] {
  const batch: OutgoingRecord[] = []
  let bytes = 0
  for (let i = at; i < queue.length; i++) {
    const { record } = queue[i]!
    bytes += maxSizeOf({ ...record, timestamp: 0 })
    if (batch.length > 0 && bytes > BATCH_BYTES) break
    batch.push(record)
  }
  return batch
}

function failedResult(
  written: readonly ProducedTo[],
  rest: readonly IndexedRecord[],
  why: Omit<WriteFailure, 'index'>,
): WriteResult {
  const left = rest.map(({ index }) => index)
  return { written, left, failure: { ...why, index: left[0]! } }
}

function isRecordRejection(error: unknown): boolean {
  return error instanceof KafkaError && isRecordError(error)
}

/** Errors that a leader can also return after it has appended the batch. */
const AFTER_APPEND_ERRORS: ReadonlySet<number> = new Set([
  errors.REQUEST_TIMED_OUT,
  errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
  errors.NOT_LEADER_OR_FOLLOWER,
  errors.LEADER_NOT_AVAILABLE,
  errors.KAFKA_STORAGE_ERROR,
  errors.UNKNOWN_SERVER_ERROR,
])

function mayBeWritten(error: unknown): boolean {
  return !(error instanceof KafkaError) || AFTER_APPEND_ERRORS.has(error.errorCode)
}
