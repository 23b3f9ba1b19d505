// Searches the offset ranges that a topic has when the search starts, and keeps the newest matches.
// The result does not depend on how long the search takes or on records that arrive in the
// meantime.
import {
  BatchView,
  Codecs,
  decodeRecord,
  nextBatch,
  recordBytes,
  RecordCursor,
} from '../../../protocol/records/index.ts'
import {
  type Client,
  ClientError,
  EARLIEST,
  KafkaError,
  LATEST,
  listOffsets,
  outcomeOf,
} from '../../client/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { RecordRow, SearchLine, SearchRequest } from './contract.ts'
import { RecordDecoder } from './decoding.ts'
import { errorMessageOf } from './errors.ts'
import { readablePartitions } from './leaders.ts'
import { type Matcher, matcherFor, timestampOf } from './matcher.ts'
import { type BatchChunk, type Range, readNewestFirst } from './newest-first.ts'
import { insertNewest, MAX_SEARCH_RESULTS, newestFirst } from './order.ts'
import { Schemas } from './schemas.ts'
import { rowOf } from './previews.ts'
import { withOutcomes } from './transactions.ts'

/** The input of a search. It is plain data, because it is sent to a worker thread. */
export interface SearchJob extends Omit<SearchRequest, 'partitions'> {
  readonly ranges: readonly Range[]
  readonly leaderless: readonly number[]
}

/** The search of one topic, or of several topics one after the other in the same thread. */
export type SearchTask = SearchJob | { readonly jobs: readonly SearchJob[] }

/**
 * Starts a search and yields its progress. Can reject with ConsoleError or KafkaError, among
 * others.
 */
export async function* search(
  session: ClusterSession,
  request: SearchRequest,
  signal: AbortSignal,
): AsyncGenerator<SearchLine> {
  // Reject an invalid expression before starting any work.
  matcherFor(request)
  const client = await session.client()
  const { topic, since, fromOffset = 0 } = request
  const { partitions, leaderless } = await readablePartitions(client, topic, request.partitions)
  const [starts, ends] = await Promise.all([
    listOffsets(client, topic, partitions, since ?? EARLIEST),
    listOffsets(client, topic, partitions, LATEST),
  ])
  const ranges = partitions.map((partition) => {
    const start = starts.get(partition)!
    const end = ends.get(partition)!
    return { partition, start: start < 0 ? end : Math.min(Math.max(start, fromOffset), end), end }
  })
  yield* session.options.startSearch({ ...request, ranges, leaderless }, signal)
}

const PROGRESS_INTERVAL_MS = 100
const MAX_DECOMPRESSED_BYTES = 256 * 1024 * 1024

/**
 * Scans the ranges of each job and yields progress lines. The last line of each job has `isDone`.
 * Rejects with KafkaError, PeerError or ClientError.
 */
export async function* runSearch(
  client: Client,
  task: SearchTask,
  schemas = new Schemas(undefined),
): AsyncGenerator<SearchLine> {
  for (const job of 'jobs' in task ? task.jobs : [task]) {
    const finder = new SearchScanner(job, new RecordDecoder(schemas, job.topic, job.decoders))
    try {
      for await (const line of scanTopic(client, job, finder))
        yield { ...line, rows: await withOutcomes(client, job.topic, line.rows) }
    } catch (error) {
      // A topic that is deleted, forbidden or corrupt must not hide the matches in the others.
      const isOfTopic =
        error instanceof KafkaError || (error instanceof ClientError && error.code === 'BAD_BATCH')
      if (!('jobs' in task) || !isOfTopic) throw error
      yield { ...finder.line(false), isDone: true, failure: errorMessageOf(error) }
    }
  }
}

async function* scanTopic(
  client: Client,
  job: SearchJob,
  finder: SearchScanner,
): AsyncGenerator<SearchLine> {
  // Load the current leaders first, so that the client does not wait for leaderless partitions.
  await client.metadata([job.topic])
  let reportedAt = client.clock.monotonic()
  for await (const piece of readNewestFirst(client, job.topic, job.ranges)) {
    await finder.scan(piece)
    if (client.clock.monotonic() - reportedAt < PROGRESS_INTERVAL_MS) continue
    reportedAt = client.clock.monotonic()
    yield finder.line(false)
  }
  yield finder.line(true)
}

/**
 * Returns the decompressed records of a batch. The buffer may be reused, so copy any bytes that you
 * keep. Throws ClientError.
 */
export function recordsOf(batch: BatchView, codecs: Codecs): Uint8Array {
  const records = recordBytes(batch, codecs, MAX_DECOMPRESSED_BYTES)
  if (!ArrayBuffer.isView(records)) throw new ClientError('BAD_BATCH', records.reason)
  return records
}

class SearchScanner {
  readonly #matcher: Matcher
  readonly #decoding: RecordDecoder
  readonly #codecs = new Codecs()
  readonly #cursor = new RecordCursor()
  readonly #since: number
  readonly #until: number
  readonly #total: number
  readonly #leaderless: readonly number[]
  readonly #matches: RecordRow[] = []
  /** The matches that were kept since the last progress line. */
  #newMatches: RecordRow[] = []
  #matchCount = 0
  #done = 0

  constructor(job: SearchJob, decoding: RecordDecoder) {
    this.#decoding = decoding
    this.#matcher = matcherFor(job)
    this.#since = job.since ?? -Infinity
    this.#until = job.until ?? Infinity
    this.#leaderless = job.leaderless
    this.#total = job.ranges.reduce((sum, { start, end }) => sum + end - start, 0)
  }

  async scan(piece: BatchChunk): Promise<void> {
    const { bytes, to } = piece
    const batch = new BatchView(bytes)
    let last = piece.from
    for (let at = 0; at < bytes.length;) {
      batch.at(bytes, at)
      last = Math.min(to, batch.nextOffset)
      if (!batch.isControl) {
        const records = recordsOf(batch, this.#codecs)
        const prepared = this.#decoding.prepare(records, batch.recordCount)
        if (prepared !== undefined) this.#scanBatch(batch, await prepared, piece, this.#decoding)
        else if (this.#matcher.mayHave(records)) this.#scanBatch(batch, records, piece)
      }
      at += nextBatch(bytes, at, bytes.length)
    }
    this.#done += last - piece.from
  }

  line(isDone: boolean): SearchLine {
    const rows = this.#newMatches
    this.#newMatches = []
    return {
      rows,
      found: this.#matchCount,
      done: isDone ? this.#total : Math.min(this.#done, this.#total),
      total: this.#total,
      isDone,
      unknown: isDone ? this.#matcher.unknown() : [],
      doubts: this.#matcher.doubts(),
      leaderless: this.#leaderless,
    }
  }

  #scanBatch(
    batch: BatchView,
    records: Uint8Array,
    piece: BatchChunk,
    decoding?: RecordDecoder,
  ): void {
    const cursor = this.#cursor.at(records, 0, records.length, batch.recordCount)
    while (cursor.next()) {
      const offset = batch.baseOffset + cursor.offsetDelta
      if (offset < piece.from || offset >= piece.to) continue
      if (!this.#matcher.matches(cursor, batch, piece.partition, decoding?.at(cursor))) continue
      const timestamp = timestampOf(batch, cursor)
      if (timestamp < this.#since || timestamp >= this.#until) continue
      this.#matchCount++
      this.#addMatch(batch, piece, timestamp)
    }
  }

  #addMatch(batch: BatchView, piece: BatchChunk, timestamp: number): void {
    const { partition } = piece
    const offset = batch.baseOffset + this.#cursor.offsetDelta
    const place = { partition, offset, timestamp }
    // For a common search term, most matches are older than all kept rows. They are only counted.
    const oldest = this.#matches.length < MAX_SEARCH_RESULTS ? undefined : this.#matches.at(-1)
    if (oldest !== undefined && newestFirst(oldest, place) <= 0) return
    const transaction = outcomeOf(batch, piece)
    const { producerId } = batch
    const row = rowOf(
      { ...decodeRecord(batch, this.#cursor), partition, producerId, transaction },
      this.#decoding,
    )
    this.#newMatches.push(...insertNewest(this.#matches, [row], MAX_SEARCH_RESULTS))
  }
}
