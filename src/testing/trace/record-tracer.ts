// Traces the records in Produce requests and in the responses to Fetch and ShareFetch.
import { errors } from '../../../protocol/errors.ts'
import {
  BatchView,
  Codecs,
  type DecodedRecord,
  decodeRecords,
  nextBatch,
} from '../../../protocol/records/index.ts'
import {
  truncateText,
  MAX_HEADERS,
  MAX_PAYLOAD_BYTES,
  type Payload,
  positionText,
  type RecordContent,
} from '../../addons/trace/events.ts'
import { type ArrivedRequest, responseTo } from '../../broker/handlers/dispatch/interceptor.ts'
import { type AbortedTransaction, createAbortedFilter } from '../../client/fetch/aborted.ts'
import { joinedBytes, MAX_DECOMPRESSED_BYTES } from '../hazards/partition-read.ts'
import {
  type ResponseListener,
  type GroupOf,
  distinctTopics,
  errorOf,
  listText,
} from './api-tracer.ts'
import { type NamedTopic, nameOf } from './api-tracer.ts'
import { laneOf, type TraceRecorder } from './recorder.ts'

const MAX_TRANSACTIONS = 1000

/** The fields that Fetch and ShareFetch share, and those that only one of them has. */
interface FetchRequest {
  readonly groupId?: string | null | undefined
  readonly topics: readonly (NamedTopic & {
    readonly partitions: readonly {
      readonly partition?: number
      readonly partitionIndex?: number
      readonly fetchOffset?: number
    }[]
  })[]
}

interface FetchedPartition {
  readonly partitionIndex: number
  readonly errorCode: number
  readonly records: Parameters<typeof joinedBytes>[0] | null
  readonly abortedTransactions?: readonly AbortedTransaction[] | null
  readonly acquiredRecords?: readonly {
    readonly firstOffset: number
    readonly lastOffset: number
  }[]
}

export class RecordTracer {
  readonly #recorder: TraceRecorder
  readonly #groupOf: GroupOf
  readonly #codecs = new Codecs()
  /** The client that last wrote with each transactional ID. */
  readonly #writers = new Map<string, string | undefined>()

  /**
   * By connection, the last offset of each partition in a response that had OFFSET_OUT_OF_RANGE.
   * kafkajs discards such a response, and fetches its records again.
   */
  readonly #discarded = new WeakMap<object, Map<string, number> | undefined>()

  constructor(recorder: TraceRecorder, groupOf: GroupOf) {
    this.#recorder = recorder
    this.#groupOf = groupOf
  }

  writerOf(transaction: string): string | undefined {
    return this.#writers.get(transaction)
  }

  produce(arrived: ArrivedRequest<'Produce'>): ResponseListener {
    const { topicData, acks, transactionalId } = arrived.request
    const client = laneOf(arrived.clientId)
    const transaction = transactionalId ?? undefined
    if (transaction !== undefined) this.#writers.set(transaction, client)
    if (this.#writers.size > MAX_TRANSACTIONS)
      this.#writers.delete(this.#writers.keys().next().value!)
    // A write has the time of its request, because a consumer may get it before its response.
    const time = this.#recorder.now()
    const batches = topicData.flatMap((named) =>
      named.partitionData.map(({ index: partition, records }) => {
        const contents = records === null ? [] : this.#decode(records, 0).map(contentOf)
        return { topic: nameOf(arrived, named), partition, contents }
      }),
    )
    const add = (batch: (typeof batches)[number], baseOffset = -1, error?: string): void => {
      const { topic, partition, contents } = batch
      if (contents.length === 0 && error !== undefined) {
        const text = `Produce for ${positionText(batch)} failed: ${error}`
        this.#recorder.fold({ kind: 'error', client, name: 'Produce', text, error, topic })
      }
      for (const [i, content] of contents.entries()) {
        const offset = error === undefined && baseOffset >= 0 ? baseOffset + i : undefined
        const fields = { client, topic, partition, offset, transaction, error, content }
        this.#recorder.add({ kind: 'write', ...fields }, time)
      }
    }
    if (acks === 0) {
      for (const batch of batches) add(batch)
      return () => undefined
    }
    return (response) => {
      const byPartition = new Map(batches.map((batch) => [positionText(batch), batch]))
      for (const named of responseTo(arrived, response).responses) {
        const topic = nameOf(arrived, named)
        for (const { index: partition, baseOffset, errorCode } of named.partitionResponses) {
          const batch = byPartition.get(positionText({ topic, partition }))
          if (batch !== undefined) add(batch, baseOffset, errorOf(errorCode))
        }
      }
    }
  }

  fetch(arrived: ArrivedRequest<'Fetch' | 'ShareFetch'>): ResponseListener {
    const { groupId, topics }: FetchRequest = arrived.request
    const client = arrived.clientId ?? ''
    const requested = topics.flatMap((named) =>
      named.partitions.map(({ partition, partitionIndex, fetchOffset: offset }) => {
        return { topic: nameOf(arrived, named), partition: partition ?? partitionIndex, offset }
      }),
    )
    return (response, isLost) => {
      if (isLost || !arrived.connection.isServing()) return
      const { errorCode, responses } = responseTo(arrived, response)
      let isIdle = errorOf(errorCode) === undefined
      const traced = this.#discarded.get(arrived.connection)
      const isOutOfRange = responses.some(({ partitions }) =>
        partitions.some((one) => one.errorCode === errors.OFFSET_OUT_OF_RANGE),
      )
      const discarded = isOutOfRange ? new Map<string, number>() : undefined
      this.#discarded.set(arrived.connection, discarded)
      for (const named of responses) {
        const topic = nameOf(arrived, named)
        for (const fetched of named.partitions) {
          if (errorOf(fetched.errorCode) !== undefined) isIdle = false
          if (!fetched.records?.byteLength) continue
          const partition = fetched.partitionIndex
          const from = requested.find((one) => one.topic === topic && one.partition === partition)
          const group = groupId ?? this.#groupOf(arrived, topic, partition)
          const place = positionText({ topic, partition })
          const lastTraced = traced?.get(place) ?? -1
          for (const record of this.#deliveredRecords(fetched, from?.offset ?? 0)) {
            isIdle = false
            discarded?.set(place, record.offset)
            if (record.offset <= lastTraced) continue
            const fields = { client, group, topic, partition, offset: record.offset }
            this.#recorder.add({ kind: 'delivery', ...fields, content: contentOf(record) })
          }
        }
      }
      if (!isIdle) return
      // Some clients rotate the partitions in their requests.
      const where =
        requested.length > 0 ? ` at ${listText(requested.map(positionText).sort())}` : ''
      const text = `No records${where}`
      this.#recorder.fold({ kind: 'poll', client, text, topics: distinctTopics(requested) })
    }
  }

  /** Yields the records that the application will see. */
  *#deliveredRecords(fetched: FetchedPartition, fetchOffset: number): Generator<DecodedRecord> {
    const { records, abortedTransactions, acquiredRecords } = fetched
    const bytes = joinedBytes(records!)
    const isAborted = createAbortedFilter(bytes, abortedTransactions ?? [])
    const isAcquired = (offset: number): boolean =>
      acquiredRecords?.some((one) => one.firstOffset <= offset && offset <= one.lastOffset) ?? true
    for (let at = 0, size; (size = nextBatch(bytes, at, bytes.length)) > 0; at += size) {
      const batch = new BatchView(bytes, at)
      if (batch.isControl || isAborted(batch.baseOffset)) continue
      for (const record of this.#decode(bytes, at)) {
        if (record.offset >= fetchOffset && isAcquired(record.offset)) yield record
      }
    }
  }

  #decode(bytes: Uint8Array, start: number): readonly DecodedRecord[] {
    const records = decodeRecords(bytes, this.#codecs, MAX_DECOMPRESSED_BYTES, start)
    return Array.isArray(records) ? records : []
  }
}

function contentOf({ timestamp, key, value, headers }: DecodedRecord): RecordContent {
  return {
    timestamp,
    key: payloadOf(key),
    value: payloadOf(value),
    headers: headers
      .slice(0, MAX_HEADERS)
      .map((one) => [truncateText(one.key), payloadOf(one.value)]),
    headerCount: headers.length,
  }
}

function payloadOf(bytes: Uint8Array | null): Payload | null {
  if (bytes === null) return null
  const kept = Math.min(bytes.length, MAX_PAYLOAD_BYTES)
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, kept)
  return { bytes: view.toString('latin1'), size: bytes.length }
}
