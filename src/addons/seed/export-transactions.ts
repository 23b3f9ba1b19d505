// Finds the offsets up to which a topic is exported. An open transaction hides all later records
// of its partitions from a reader of committed records, so the export waits for it to end if any
// of those records are committed.
import { StartFailure } from '../../../base/start-failure.ts'
import { LATEST } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import {
  BatchView,
  CONTROL_TYPES,
  controlRecords,
  nextBatch,
} from '../../../protocol/records/index.ts'
import { fetchBatches } from '../../client/fetch/fetch-batches.ts'
import type { OffsetRange } from '../../client/readers/range-reader.ts'
import type { Client, TopicMetadata } from '../../client/client.ts'
import { printedCommand } from '../../client/printed-command.ts'
import { LAST_STABLE } from '../../client/admin/topic-offsets.ts'
import type { TopicRequests } from '../../client/admin/topic-requests.ts'
import { listTransactions } from '../../client/admin/transactions.ts'

const MAX_WAIT_MS = 60_000
const POLL_MS = 250
/** The transactions of a running application usually end sooner. */
const NOTICE_AFTER_MS = 2000
const SCAN_BYTES = 8 * 1024 * 1024
const SCAN = { maxWaitMs: 0, maxBytes: SCAN_BYTES, partitionMaxBytes: SCAN_BYTES, committed: false }

export interface TopicEnds {
  readonly topic: string
  readonly metadata: TopicMetadata
  /** The offset after the last committed record of each partition, which the export must reach. */
  readonly committed: readonly number[]
  /** The last stable offset of each partition. */
  readonly stable: readonly number[]
}

export async function endsOf(requests: TopicRequests, topic: string): Promise<TopicEnds> {
  const metadata = await requests.topic(topic)
  const latest = await requests.offsets(topic, LATEST)
  const ends = await withStableOffsets(requests, { topic, metadata, committed: latest })
  const committed: number[] = []
  for (const [partition, start] of ends.stable.entries()) {
    const range = { topic, metadata, partition, start, end: latest[partition]! }
    committed.push(await committedEnd(requests.client, range))
  }
  return { ...ends, committed }
}

/** Returns the offset after the last committed record in the range, or else its start. */
async function committedEnd(client: Client, range: OffsetRange): Promise<number> {
  let end = range.start
  /** The offset after the last record of each producer's open transaction. */
  const open = new Map<number, number>()
  for await (const batch of batchesIn(client, range)) {
    const { producerId, nextOffset } = batch
    if (batch.isControl) {
      const isCommit = controlRecords(batch)?.[0]?.type === CONTROL_TYPES.commit
      if (isCommit) end = Math.max(end, open.get(producerId) ?? 0)
      open.delete(producerId)
    } else if (batch.isTransactional) open.set(producerId, nextOffset)
    else end = nextOffset
  }
  return end
}

async function* batchesIn(
  client: Client,
  { metadata: topic, partition, start, end }: OffsetRange,
): AsyncGenerator<BatchView, void> {
  for (let offset = start; offset < end;) {
    const wanted = new Map([[partition, offset]])
    const [fetched] = await fetchBatches(client, { topic, wanted }, SCAN)
    const { errorCode, bytes, logStartOffset } = fetched!
    if (errorCode !== errors.NONE) offset = logStartOffset
    else if (nextBatch(bytes, 0, bytes.length) <= 0) return
    for (let at = 0, size = 0; (size = nextBatch(bytes, at, bytes.length)) > 0; at += size) {
      const batch = new BatchView(bytes, at)
      if (batch.baseOffset < end) yield batch
      offset = batch.nextOffset
    }
  }
}

async function withStableOffsets(
  requests: TopicRequests,
  ends: Omit<TopicEnds, 'stable'>,
): Promise<TopicEnds> {
  const stable = await requests.offsets(ends.topic, LAST_STABLE)
  return { ...ends, stable: stable.slice(0, ends.committed.length) }
}

/** Names the partitions in which an open transaction hides committed records. */
export function openPlaces({ topic, committed, stable }: TopicEnds): string[] {
  return [...stable.entries()]
    .filter(([partition, offset]) => offset < committed[partition]!)
    .map(([partition, offset]) => `${topic}-${partition} from offset ${offset}`)
}

/** Returns the ends once the last stable offsets have passed the committed records of `initial`. */
export async function waitForTransactions(
  requests: TopicRequests,
  initial: TopicEnds,
  notify: (message: string) => void,
): Promise<TopicEnds> {
  const { client } = requests
  const { topic } = initial
  const startedAt = client.clock.monotonic()
  let hasNotified = false
  for (let ends = initial; ; ends = await withStableOffsets(requests, ends)) {
    const places = openPlaces(ends).join(', ')
    if (places === '') return ends
    const waitedMs = client.clock.monotonic() - startedAt
    if (waitedMs >= MAX_WAIT_MS) {
      throw new StartFailure(
        `Nothing was exported, because a transaction has been open for a minute in ${places}` +
          `${await ownersIn(client, topic)}, and hides committed records. Export again after it ` +
          'has ended. To see it, run ' +
          `'${printedCommand(client.target, 'transactions')}'.`,
      )
    }
    if (waitedMs >= NOTICE_AFTER_MS && !hasNotified) {
      hasNotified = true
      notify(`Waiting up to a minute for an open transaction in ${places}.`)
    }
    await client.sleep(POLL_MS)
  }
}

/** Names the transactional IDs, if the user may list them. */
async function ownersIn(client: Client, topic: string): Promise<string> {
  const open = await listTransactions(client, 'open').catch(() => [])
  const ids = open
    .filter(({ topics }) => topics.some((one) => one.topic === topic))
    .map(({ transactionalId }) => transactionalId)
  return ids.length === 0 ? '' : ` (transactional.id ${ids.join(', ')})`
}
