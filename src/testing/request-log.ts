// What clients have sent, decoded, for tests that ask what their client really did. Keeps the
// newest requests; the records of a Produce are described and not kept.
import { pushAll } from '../../base/arrays.ts'
import type * as protocolApis from '../../protocol/api/index.ts'
import { errorName, errors } from '../../protocol/errors.ts'
import { BatchView, COMPRESSION_TYPES, nextBatch } from '../../protocol/records/index.ts'
import type { CompressionType } from '../../protocol/records/index.ts'
import type { Api, RequestOf } from '../../protocol/schema/message.ts'
import type { ArrivedRequest } from '../broker/handlers/interceptor.ts'
import { topicsIn } from './places.ts'

type Apis = typeof protocolApis

/** Kafka's name of a request: 'Produce', 'Fetch', 'OffsetCommit'. */
export type ApiName = {
  [Name in keyof Apis]: Apis[Name] extends { readonly key: number } ? Name : never
}[keyof Apis]

/** One batch of records as a producer sent it. */
export interface SentBatch {
  readonly topic: string
  readonly partition: number
  readonly records: number
  readonly bytes: number
  readonly compression: CompressionType
  /** -1 without idempotence. */
  readonly producerId: number
  readonly baseSequence: number
  readonly isTransactional: boolean
}

/** A request as the broker decoded it. */
export interface SeenRequest<Body = Readonly<Record<string, unknown>>> {
  readonly api: ApiName
  readonly version: number
  readonly clientId: string | null
  /** Topics that it names. */
  readonly topics: readonly string[]
  /** Its fields by the names of Kafka's protocol. Records are null: see `batches`. */
  readonly body: Body
  /** Of a Produce request; otherwise empty. */
  readonly batches: readonly SentBatch[]
  /** The first error of the answer, such as 'NOT_ENOUGH_REPLICAS'; null without one, or as long as
   * there is no answer. */
  readonly error: string | null
}

/** A request of a certain API, whose body has types. */
export type SeenRequestOf<Name extends ApiName> = SeenRequest<
  Apis[Name] extends infer One extends Api ? RequestOf<One> : never
>

type Entry = { -readonly [Field in keyof SeenRequest]: SeenRequest[Field] }

const MOST_REQUESTS = 10_000

export class RequestLog {
  /** Nothing was cleared: no test has begun with a reset. */
  isWhole = true
  #entries: Entry[] = []

  /** Returns what is to be told of the reply. */
  add(arrived: ArrivedRequest): (reply: unknown) => void {
    const { api, version, clientId, request } = arrived
    const entry: Entry = {
      api: api.name as ApiName,
      version,
      clientId,
      topics: topicsIn(arrived),
      batches: batchesIn(arrived),
      body: detached(request) as Entry['body'],
      error: null,
    }
    this.#entries.push(entry)
    if (this.#entries.length >= 2 * MOST_REQUESTS) {
      this.#entries = this.#entries.slice(-MOST_REQUESTS)
    }
    return (reply) => {
      entry.error = errorIn(reply)
    }
  }

  /** Oldest first. */
  all(api?: ApiName): readonly SeenRequest[] {
    const kept = this.#entries.slice(-MOST_REQUESTS)
    return api === undefined ? kept : kept.filter((entry) => entry.api === api)
  }

  clear(): void {
    this.isWhole = false
    this.#entries = []
  }
}

/** Frames are borrowed: their bytes are copied, those of records left out. */
function detached(value: unknown, name = ''): unknown {
  if (ArrayBuffer.isView(value)) {
    if (name === 'records') return null
    return Buffer.from(new Uint8Array(value.buffer, value.byteOffset, value.byteLength))
  }
  if (Array.isArray(value)) return value.map((element) => detached(element))
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [key, detached(inner, key)]),
  )
}

interface ProduceBody {
  readonly topicData: readonly {
    readonly name: string
    readonly topicId: string
    readonly partitionData: readonly {
      readonly index: number
      readonly records: Uint8Array | null
    }[]
  }[]
}

function batchesIn({ api, request, topicName }: ArrivedRequest): readonly SentBatch[] {
  if (api.name !== 'Produce') return []
  const found: SentBatch[] = []
  for (const { name, topicId, partitionData } of (request as ProduceBody).topicData) {
    const topic = name || (topicName(topicId) ?? '')
    for (const { index, records } of partitionData) {
      if (records !== null) pushAll(found, described(records, topic, index))
    }
  }
  return found
}

function* described(records: Uint8Array, topic: string, partition: number): Generator<SentBatch> {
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

/** The name of the first error code that is not NONE, wherever it stands. */
function errorIn(reply: unknown): string | null {
  if (typeof reply !== 'object' || reply === null || ArrayBuffer.isView(reply)) return null
  for (const [name, value] of Object.entries(reply)) {
    if (/errorCode$/i.test(name) && typeof value === 'number' && value !== errors.NONE) {
      return errorName(value)
    }
    const inner = typeof value === 'object' && name !== 'records' ? errorIn(value) : null
    if (inner !== null) return inner
  }
  return null
}
