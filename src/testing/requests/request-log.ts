// Keeps the most recent decoded requests, so that tests can check what their client sent. For
// Produce requests it keeps a summary of each batch, not the records.
import { pushAll } from '../../../base/arrays.ts'
import { systemClock } from '../../../base/clock.ts'
import type * as protocolApis from '../../../protocol/api/index.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { BatchView, COMPRESSION_TYPES, nextBatch } from '../../../protocol/records/index.ts'
import type { CompressionType } from '../../../protocol/records/index.ts'
import type { Api, RequestOf } from '../../../protocol/schema/message.ts'
import type { ArrivedRequest } from '../../broker/handlers/dispatch/interceptor.ts'
import { topicsIn } from './topic-fields.ts'

type Apis = typeof protocolApis

/** The name of a Kafka API, such as 'Produce', 'Fetch' or 'OffsetCommit'. */
export type ApiName = {
  [Name in keyof Apis]: Apis[Name] extends { readonly key: number } ? Name : never
}[keyof Apis]

/** A summary of one record batch in a Produce request. */
export interface SentBatch {
  readonly topic: string
  readonly partition: number
  readonly records: number
  readonly bytes: number
  readonly compression: CompressionType
  /** The producer ID, or -1 if the producer is not idempotent. */
  readonly producerId: number
  readonly baseSequence: number
  readonly isTransactional: boolean
}

/** A request as the broker decoded it. */
export interface SeenRequest<Body = Readonly<Record<string, unknown>>> {
  readonly api: ApiName
  readonly version: number
  readonly clientId: string | null
  /**
   * The topics that the request names. Empty for APIs in which a fault rule cannot select a topic,
   * such as OffsetFetch.
   */
  readonly topics: readonly string[]
  /**
   * The request's fields, under their names in Kafka's protocol. Records are null; see `batches`.
   */
  readonly body: Body
  /** The batches of a Produce request. Empty for other requests. */
  readonly batches: readonly SentBatch[]
  /**
   * The first error in the response, such as 'NOT_ENOUGH_REPLICAS'. null if there is no error, or
   * no response yet.
   */
  readonly error: string | null
}

/** A request of one API, with a typed body. */
export type SeenRequestOf<Name extends ApiName> = SeenRequest<
  Apis[Name] extends infer One extends Api ? RequestOf<One> : never
>

type Entry = { -readonly [Field in keyof SeenRequest]: SeenRequest[Field] }

const MAX_REQUESTS = 10_000

export class RequestLog {
  /** True until the first reset clears the log. */
  isWhole = true
  #entries: Entry[] = []
  /** The real time at which each entry arrived. */
  #times: number[] = []
  /** The requests of the set-ups that directly precede this test or set-up. */
  #ofSetUp: readonly SeenRequest[] = []
  /** The last request before a set-up that no reset precedes. */
  #beforeSetUp: SeenRequest | undefined
  readonly #clock = systemClock()

  /** Records a request. Returns a callback for its response. */
  add(arrived: ArrivedRequest): (response: unknown) => void {
    const { apiName, version, clientId, request } = arrived
    const entry: Entry = {
      api: apiName,
      version,
      clientId,
      topics: topicsIn(arrived),
      batches: batchesIn(arrived),
      body: copyWithoutRecords(request) as Entry['body'],
      error: null,
    }
    this.#entries.push(entry)
    this.#times.push(this.#clock.now())
    if (this.#entries.length >= 2 * MAX_REQUESTS) {
      this.#entries = this.#entries.slice(-MAX_REQUESTS)
      this.#times = this.#times.slice(-MAX_REQUESTS)
    }
    return (response) => {
      entry.error = errorIn(response)
    }
  }

  /** Returns the recorded requests, oldest first. */
  all(api?: ApiName): readonly SeenRequest[] {
    const kept = this.#entries.slice(-MAX_REQUESTS)
    return api === undefined ? kept : kept.filter((entry) => entry.api === api)
  }

  /** Like `all`, but a block's first test also gets the requests of its set-ups. */
  withSetUp(api?: ApiName): readonly SeenRequest[] {
    const kept = [...this.#ofSetUp, ...this.#entries].slice(-MAX_REQUESTS)
    return api === undefined ? kept : kept.filter((entry) => entry.api === api)
  }

  /** Like `all`, with the time of each request in milliseconds since the epoch. */
  timed(): readonly (SeenRequest & { readonly time: number })[] {
    const times = this.#times.slice(-MAX_REQUESTS)
    return this.all().map((entry, i) => ({ ...entry, time: times[i]! }))
  }

  /** Notes a set-up that follows a test without a reset. */
  setUpStarts(): void {
    this.#beforeSetUp = this.withSetUp().at(-1)
  }

  clear(endsSetUp: boolean): void {
    const all = endsSetUp ? this.withSetUp() : []
    this.#ofSetUp = all.slice(all.findLastIndex((one) => one === this.#beforeSetUp) + 1)
    this.isWhole = false
    this.#entries = []
    this.#times = []
  }
}

/**
 * Copies a decoded request, because its bytes belong to the connection. Records are replaced with
 * null.
 */
function copyWithoutRecords(value: unknown, name = ''): unknown {
  if (ArrayBuffer.isView(value)) {
    if (name === 'records') return null
    return Buffer.from(new Uint8Array(value.buffer, value.byteOffset, value.byteLength))
  }
  if (Array.isArray(value)) return value.map((element) => copyWithoutRecords(element))
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [key, copyWithoutRecords(inner, key)]),
  )
}

function batchesIn({ apiName, request, topicName }: ArrivedRequest): readonly SentBatch[] {
  if (apiName !== 'Produce') return []
  const found: SentBatch[] = []
  for (const { name, topicId, partitionData } of request.topicData) {
    const topic = name || (topicName(topicId) ?? '')
    for (const { index, records } of partitionData) {
      if (records !== null) pushAll(found, describeBatches(records, topic, index))
    }
  }
  return found
}

function* describeBatches(
  records: Uint8Array,
  topic: string,
  partition: number,
): Generator<SentBatch> {
  const batch = new BatchView(records)
  for (let at = 0, size = nextBatch(records, 0, records.length); size > 0;) {
    batch.at(records, at)
    if (batch.magic < 2) return
    yield {
      topic,
      partition,
      records: batch.recordCount,
      bytes: size,
      compression: COMPRESSION_TYPES[batch.codec] ?? 'none',
      producerId: batch.producerId,
      baseSequence: batch.baseSequence,
      isTransactional: batch.isTransactional,
    }
    at += size
    size = nextBatch(records, at, records.length)
  }
}

/** Returns the name of the first error code other than NONE, at any depth of the response. */
export function errorIn(response: unknown): string | null {
  if (typeof response !== 'object' || response === null || ArrayBuffer.isView(response)) return null
  for (const [name, value] of Object.entries(response)) {
    if (/errorCode$/i.test(name) && typeof value === 'number' && value !== errors.NONE) {
      return errorName(value)
    }
    const inner = typeof value === 'object' && name !== 'records' ? errorIn(value) : null
    if (inner !== null) return inner
  }
  return null
}
