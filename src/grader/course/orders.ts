// Writes and reads one partition, and remembers which records were acknowledged. The value of each
// record is one letter, so the string 'abc' stands for three records.
import { Fetch, ListOffsets, Produce } from '../../../protocol/api/index.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { buildBatch, checkBatch } from '../../../protocol/records/index.ts'
import type { RequestDraft, ResponseOf } from '../../../protocol/schema/message.ts'
import { type Cluster, TOPIC } from './cluster.ts'
import type { PendingResponse } from './connection.ts'
import { logDirOf, recordsIn, type StoredRecord, storedRecords } from './log-files.ts'
import { noHint, Rule } from './rule.ts'
import type { Run } from './run.ts'
import { FOLLOWER_FETCH_VERSION } from './versions.ts'

export const EARLIEST = -2
export const LATEST = -1
/** A timeout in a request that never expires during a check. */
export const LONG_MS = 3_600_000
export const ACKS_ALL = -1
export const TIMESTAMP = 1_700_000_000_000
export const MAX_FETCH_BYTES = 1024 * 1024
export const NO_OFFSETS = new Rule('With an error, return -1 for the offsets.')

interface WriteOptions {
  readonly acks?: number
  readonly timeoutMs?: number
  /** The bytes to send, in place of a batch with the letters. */
  readonly records?: Uint8Array
}

interface FetchOptions {
  readonly maxWaitMs?: number
  readonly partitionMaxBytes?: number
  readonly replicaId?: number
  readonly currentLeaderEpoch?: number
}

export type ProduceResult = ResponseOf<
  typeof Produce
>['responses'][number]['partitionResponses'][number]
export type FetchResult = ResponseOf<typeof Fetch>['responses'][number]['partitions'][number]

export function batchOf(letters: string, key: Uint8Array | null = null): Uint8Array {
  const records = letters
    .split('')
    .map((one) => ({ timestamp: TIMESTAMP, key, value: Buffer.from(one) }))
  return buildBatch(records, { partitionLeaderEpoch: -1 })
}

/** Returns the records with their offsets, as in "0:a 1:b". */
export function formatRecords(records: readonly StoredRecord[] | Uint8Array | null): string {
  const list = ArrayBuffer.isView(records) ? recordsIn(records) : (records ?? [])
  return list.map(({ offset, value }) => `${offset}:${value}`).join(' ')
}

function formatWithOffsets(letters: string): string {
  return formatRecords(
    letters.split('').map((value, offset) => ({ offset, value, leaderEpoch: -1 })),
  )
}

export class Orders {
  readonly #cluster: Cluster
  readonly #run: Run
  readonly #partition: number
  readonly #ackedWrites: { value: string; offset: number; nodeId: number }[] = []

  constructor(cluster: Cluster, partition = 0) {
    this.#cluster = cluster
    this.#run = cluster.run
    this.#partition = partition
  }

  produceRequest(letters: string, options: WriteOptions = {}): RequestDraft<typeof Produce> {
    const { acks = ACKS_ALL, timeoutMs = LONG_MS, records = batchOf(letters) } = options
    const partitionData = [{ index: this.#partition, records }]
    return { acks, timeoutMs, topicData: [{ name: TOPIC, partitionData }] }
  }

  /** Sends the letters in one batch. */
  send(nodeId: number, letters: string, options?: WriteOptions): PendingResponse<ProduceResult> {
    const { events } = this.#run
    const request = this.produceRequest(letters, options)
    const pending = this.#cluster.connect(nodeId).send(Produce, request)
    const acks = `acks=${request.acks === ACKS_ALL ? 'all' : request.acks}`
    const what = `${this.#name(letters)} (${acks})`
    const sentAt = events.push(`A producer sent ${what} to node ${nodeId}`)
    const response = async () => {
      const { responses } = await pending.response()
      const result = this.#singleResult(
        'Produce',
        responses.flatMap(({ name, partitionResponses }) =>
          partitionResponses.map((one) => [name, one.index, one] as const),
        ),
      )
      const { errorCode, baseOffset } = result
      if (events.length === sentAt) events.pop()
      if (errorCode !== errors.NONE) {
        events.push(`Node ${nodeId} responded to ${what} with ${errorName(errorCode)}`)
        return result
      }
      events.push(`Node ${nodeId} acknowledged ${what} at offset ${baseOffset}`)
      for (const [i, value] of request.acks === ACKS_ALL ? letters.split('').entries() : []) {
        this.#ackedWrites.push({ value, offset: baseOffset + i, nodeId })
      }
      return result
    }
    return { ...pending, response }
  }

  /** Writes one batch for each word, as in 'a bc', and returns their base offsets. */
  async write(nodeId: number, words: string, options?: WriteOptions): Promise<number[]> {
    const offsets: number[] = []
    for (const letters of words.split(' ')) {
      const result = await this.send(nodeId, letters, options).response()
      noHint.expectError(`The write of ${this.#name(letters)}`, result, 'NONE')
      offsets.push(result.baseOffset)
    }
    return offsets
  }

  fetchRequest(fetchOffset: number, options: FetchOptions = {}): RequestDraft<typeof Fetch> {
    const {
      maxWaitMs = 0,
      partitionMaxBytes = MAX_FETCH_BYTES,
      replicaId,
      currentLeaderEpoch,
    } = options
    const wanted = {
      partition: this.#partition,
      fetchOffset,
      partitionMaxBytes,
      currentLeaderEpoch,
    }
    return { replicaId, maxWaitMs, minBytes: 1, topics: [{ topic: TOPIC, partitions: [wanted] }] }
  }

  /** With `replicaId`, the request is that of a follower. */
  sendFetch(
    nodeId: number,
    offset: number,
    options: FetchOptions = {},
  ): PendingResponse<FetchResult> {
    const connection = this.#cluster.connect(nodeId)
    const version = options.replicaId === undefined ? undefined : FOLLOWER_FETCH_VERSION
    const pending = connection.send(Fetch, this.fetchRequest(offset, options), version)
    const response = async () => {
      const { responses } = await pending.response()
      connection.close()
      const result = this.#singleResult(
        'Fetch',
        responses.flatMap(({ topic, partitions }) =>
          partitions.map((one) => [topic, one.partitionIndex, one] as const),
        ),
      )
      this.#checkRecords(nodeId, offset, result.records)
      return result
    }
    return { ...pending, response }
  }

  fetch(nodeId: number, offset: number, options?: FetchOptions): Promise<FetchResult> {
    return this.sendFetch(nodeId, offset, options).response()
  }

  async listOffset(
    nodeId: number,
    timestamp: number,
  ): Promise<{ errorCode: number; offset: number }> {
    const partitions = [{ partitionIndex: this.#partition, timestamp }]
    const request = { replicaId: -1, topics: [{ name: TOPIC, partitions }] }
    const { topics } = await this.#cluster.call(nodeId, ListOffsets, request)
    return this.#singleResult(
      'ListOffsets',
      topics.flatMap(({ name, partitions }) =>
        partitions.map((one) => [name, one.partitionIndex, one] as const),
      ),
    )
  }

  /** Reads as a consumer does, but stops after more records than `limit`. */
  async consume(nodeId: number, limit: number): Promise<StoredRecord[]> {
    let all: StoredRecord[] = []
    while (all.length <= limit) {
      const offset = (all.at(-1)?.offset ?? -1) + 1
      const result = await this.fetch(nodeId, offset)
      noHint.expectError(`A Fetch from offset ${offset}`, result, 'NONE')
      if (result.records!.length === 0) break
      all = all.concat(recordsIn(result.records!))
    }
    return all
  }

  async expectConsumed(nodeId: number, letters: string): Promise<void> {
    const records = await this.consume(nodeId, letters.length)
    this.#checkAcknowledged(records, `a consumer of node ${nodeId} reads`)
    const what = `The records that a consumer reads from node ${nodeId}`
    noHint.expect(what, formatRecords(records), formatWithOffsets(letters))
  }

  /** Waits until the files of the nodes have exactly these records. */
  async expectStored(nodeIds: readonly number[], letters: string): Promise<void> {
    const expected = formatWithOffsets(letters)
    for (const id of nodeIds) {
      if (await this.#run.until(() => formatRecords(this.stored(id)) === expected)) continue
      this.expectNoLoss()
      const actual = formatRecords(this.stored(id))
      const reason = expected.startsWith(actual) ? 'not-replicated' : 'diverged'
      noHint.expect(
        `The log of ${TOPIC}-${this.#partition} on node ${id}`,
        actual,
        expected,
        reason,
      )
    }
  }

  /** Fails if the leader's files lack an acknowledged record. */
  expectNoLoss(): void {
    const { leader } = this.#cluster.partitions[this.#partition]!
    this.#checkAcknowledged(this.stored(leader), `the log of the leader, node ${leader}, has`)
  }

  stored(nodeId: number): StoredRecord[] {
    return storedRecords(logDirOf(this.#cluster, nodeId, this.#partition))
  }

  #checkAcknowledged(records: readonly StoredRecord[], subject: string): void {
    for (const { value, offset, nodeId } of this.#ackedWrites) {
      const found = records.find((record) => record.offset === offset)
      if (found?.value === value) continue
      throw noHint.failure(
        'lost',
        `Record "${value}" is lost. Node ${nodeId} acknowledged it at offset ${offset}, but ` +
          `${subject} ${found ? `"${found.value}"` : 'nothing'} at that offset.`,
        { id: value, record: { topic: TOPIC, partition: this.#partition, offset } },
      )
    }
  }

  #checkRecords(nodeId: number, offset: number, records: Uint8Array | null): void {
    const subject = `Node ${nodeId} responded to a Fetch from offset ${offset} with`
    if (records === null) {
      const hint = 'Send zero bytes if there are no records, because some clients reject null.'
      throw noHint.failure('wrong-response', `${subject} null records.`, { hint })
    }
    const fault = records.length > 0 ? checkBatch(records, 0, records.length) : undefined
    if (fault !== undefined) {
      throw noHint.failure('malformed', `${subject} an invalid first batch. ${fault.reason}`)
    }
  }

  #singleResult<T>(api: string, results: readonly (readonly [string, number, T])[]): T {
    const names = results.map(([topic, index]) => `${topic}-${index}`)
    noHint.expect(`The partitions in a ${api} response`, names, [`${TOPIC}-${this.#partition}`])
    return results[0]![2]
  }

  #name(letters: string): string {
    const values = letters
      .split('')
      .map((one) => `"${one}"`)
      .join(', ')
    return this.#partition === 0 ? values : `${values} for partition ${this.#partition}`
  }
}
