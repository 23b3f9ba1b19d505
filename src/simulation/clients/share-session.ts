// The session of a share group's member with one broker (KIP-932): on one connection it gets
// records, and says what became of them. When the connection is lost the session is over.
import { ShareFetch } from '../../../protocol/api/78-share-fetch.ts'
import { ShareAcknowledge } from '../../../protocol/api/79-share-acknowledge.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { KafkaError } from '../../client/errors.ts'
import type { Link } from '../../client/link.ts'
import { batchesIn } from './batches.ts'

/** Kafka's numbers. `gap`: there was no record at that offset. */
export const SAID = { gap: 0, accept: 1, release: 2, reject: 3 } as const
export type Said = keyof typeof SAID

/** What became of one record. */
export interface Fate {
  readonly partition: number
  readonly offset: number
  readonly said: Said
}

export interface Delivery {
  readonly partition: number
  readonly offset: number
  readonly count: number
  /** False for markers of transactions, and where the log has a gap. */
  readonly isRecord: boolean
}

export interface ShareReply {
  readonly deliveries: readonly Delivery[]
  /** Partitions for which the fates of this request hold. */
  readonly settled: ReadonlySet<number>
  /** The broker does not serve all partitions that it was asked for. */
  readonly isRefused: boolean
}

export interface ShareSessionOptions {
  readonly link: Link
  readonly groupId: string
  readonly memberId: string
  readonly topicId: string
  /** For each answer. */
  readonly timeoutMs: number
}

/** How many records are wanted, and whether whole batches may bring more. */
export interface ShareWish {
  readonly maxRecords: number
  readonly isStrict: boolean
}

const MAX_WAIT_MS = 500
const MAX_BYTES = 1 << 20

type FetchedPartition = ResponseOf<typeof ShareFetch>['responses'][number]['partitions'][number]

export class ShareSession {
  readonly #options: ShareSessionOptions
  #epoch = 0
  /** As the broker knows them. */
  #partitions: ReadonlySet<number> = new Set()

  constructor(options: ShareSessionOptions) {
    this.#options = options
  }

  /** Rejects when the session is over. */
  async fetch(
    partitions: readonly number[],
    fates: readonly Fate[],
    { maxRecords, isStrict }: ShareWish,
  ): Promise<ShareReply> {
    const { link, groupId, memberId, topicId, timeoutMs } = this.#options
    const spoken = fates.map(({ partition }) => partition)
    const added = partitions.filter((index) => !this.#partitions.has(index))
    const dropped = [...this.#partitions].filter((index) => !partitions.includes(index))
    const named = [...new Set([...added, ...spoken])]
    const draft = {
      groupId,
      memberId,
      shareSessionEpoch: this.#epoch,
      maxWaitMs: MAX_WAIT_MS,
      minBytes: 1,
      maxBytes: MAX_BYTES,
      maxRecords,
      batchSize: maxRecords,
      shareAcquireMode: isStrict ? 1 : 0,
      topics: topicsOf(topicId, named, fates),
      forgottenTopicsData: dropped.length === 0 ? [] : [{ topicId, partitions: dropped }],
    }
    const reply = await link.call({ api: ShareFetch, draft, timeoutMs })
    this.#goOn(reply.errorCode)
    // The broker forgets last, also what the same request speaks of.
    const known = [...this.#partitions, ...named].filter((index) => !dropped.includes(index))
    this.#partitions = new Set(known)
    const found = reply.responses.flatMap((topic) => topic.partitions)
    return {
      deliveries: found.flatMap(deliveriesIn),
      settled: settledIn(
        spoken,
        found.map(({ partitionIndex, acknowledgeErrorCode: errorCode }) => {
          return { partitionIndex, errorCode }
        }),
      ),
      isRefused: found.some(({ errorCode }) => errorCode !== errors.NONE),
    }
  }

  /** Returns the partitions for which the fates hold. Rejects when the session is over. */
  async acknowledge(fates: readonly Fate[]): Promise<ReadonlySet<number>> {
    const { link, groupId, memberId, topicId, timeoutMs } = this.#options
    const spoken = fates.map(({ partition }) => partition)
    const topics = topicsOf(topicId, [...new Set(spoken)], fates)
    const draft = { groupId, memberId, shareSessionEpoch: this.#epoch, topics }
    const reply = await link.call({ api: ShareAcknowledge, draft, timeoutMs })
    this.#goOn(reply.errorCode)
    return settledIn(
      spoken,
      reply.responses.flatMap((topic) => topic.partitions),
    )
  }

  #goOn(errorCode: number): void {
    if (errorCode !== errors.NONE) throw new KafkaError(errorCode, 'share session')
    this.#epoch++
  }
}

function topicsOf(topicId: string, partitions: readonly number[], fates: readonly Fate[]) {
  if (partitions.length === 0) return []
  const asked = partitions.map((partitionIndex) => {
    const own = fates.filter(({ partition }) => partition === partitionIndex)
    return { partitionIndex, acknowledgementBatches: spansOf(own) }
  })
  return [{ topicId, partitions: asked }]
}

/** One span for neighbours. */
function spansOf(fates: readonly Fate[]) {
  const spans: { firstOffset: number; lastOffset: number; acknowledgeTypes: number[] }[] = []
  for (const { offset, said } of fates.toSorted((one, other) => one.offset - other.offset)) {
    const last = spans.at(-1)
    if (last?.lastOffset === offset - 1) {
      last.lastOffset = offset
      last.acknowledgeTypes.push(SAID[said])
    } else spans.push({ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [SAID[said]] })
  }
  return spans
}

function settledIn(
  spoken: readonly number[],
  answers: readonly { readonly partitionIndex: number; readonly errorCode: number }[],
): ReadonlySet<number> {
  const well = answers.filter(({ errorCode }) => errorCode === errors.NONE)
  return new Set(
    well.map(({ partitionIndex }) => partitionIndex).filter((index) => spoken.includes(index)),
  )
}

function deliveriesIn({ partitionIndex, records, acquiredRecords }: FetchedPartition): Delivery[] {
  const found = new Set<number>()
  for (const batch of batchesIn(records)) {
    if (batch.isControl) continue
    for (let { baseOffset: offset } = batch; offset <= batch.lastOffset; offset++) found.add(offset)
  }
  return acquiredRecords.flatMap(({ firstOffset, lastOffset, deliveryCount }) =>
    Array.from({ length: lastOffset - firstOffset + 1 }, (_, i) => {
      const offset = firstOffset + i
      return {
        partition: partitionIndex,
        offset,
        count: deliveryCount,
        isRecord: found.has(offset),
      }
    }),
  )
}
