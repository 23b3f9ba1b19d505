// A share session (KIP-932) between a simulated member and one broker. It fetches and acknowledges
// records on one connection, and ends when that connection is lost.
import { ShareFetch } from '../../../protocol/api/78-share-fetch.ts'
import { ShareAcknowledge } from '../../../protocol/api/79-share-acknowledge.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { KafkaError } from '../../client/errors.ts'
import type { Link } from '../../client/connection/link.ts'
import { batchesIn } from './batches.ts'

/** Kafka's acknowledgement type codes. `gap` means that there was no record at the offset. */
const ACKNOWLEDGE_TYPES = { gap: 0, accept: 1, release: 2, reject: 3 } as const
export type AcknowledgeType = keyof typeof ACKNOWLEDGE_TYPES

/** The acknowledgement of one record. */
export interface Acknowledgement {
  readonly partition: number
  readonly offset: number
  readonly acknowledgeType: AcknowledgeType
}

export interface Delivery {
  readonly partition: number
  readonly offset: number
  readonly count: number
  /** False for transaction markers and for gaps in the log. */
  readonly isRecord: boolean
}

export interface ShareResponse {
  readonly deliveries: readonly Delivery[]
  /** The partitions for which the broker confirmed this request's acknowledgements. */
  readonly settled: ReadonlySet<number>
  /** Whether the fetch failed for at least one partition. Acknowledgement errors do not count. */
  readonly isRejected: boolean
}

export interface ShareSessionOptions {
  readonly link: Link
  readonly groupId: string
  readonly memberId: string
  readonly topicId: string
  /** The timeout for each request. */
  readonly timeoutMs: number
}

/**
 * How many records to fetch, and whether the broker must not exceed that limit to complete a batch.
 */
export interface ShareFetchLimits {
  readonly maxRecords: number
  readonly isStrict: boolean
}

const MAX_WAIT_MS = 500
const MAX_BYTES = 1 << 20

type FetchedPartition = ResponseOf<typeof ShareFetch>['responses'][number]['partitions'][number]

export class ShareSession {
  readonly #options: ShareSessionOptions
  #epoch = 0
  /** The partitions that the broker has in this session. */
  #partitions: ReadonlySet<number> = new Set()

  constructor(options: ShareSessionOptions) {
    this.#options = options
  }

  /**
   * Sends a ShareFetch request with the given acknowledgements. Rejects if the session has ended.
   */
  async fetch(
    partitions: readonly number[],
    acknowledgements: readonly Acknowledgement[],
    { maxRecords, isStrict }: ShareFetchLimits,
  ): Promise<ShareResponse> {
    const { link, groupId, memberId, topicId, timeoutMs } = this.#options
    const acknowledged = acknowledgements.map(({ partition }) => partition)
    const added = partitions.filter((index) => !this.#partitions.has(index))
    const dropped = [...this.#partitions].filter((index) => !partitions.includes(index))
    const named = [...new Set([...added, ...acknowledged])]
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
      topics: topicsOf(topicId, named, acknowledgements),
      forgottenTopicsData: dropped.length === 0 ? [] : [{ topicId, partitions: dropped }],
    }
    const response = await link.call({ api: ShareFetch, draft, timeoutMs })
    this.#advanceEpoch(response.errorCode)
    // The broker removes forgotten partitions last, even if the same request also lists them.
    const known = [...this.#partitions, ...named].filter((index) => !dropped.includes(index))
    this.#partitions = new Set(known)
    const found = response.responses.flatMap((topic) => topic.partitions)
    return {
      deliveries: found.flatMap(deliveriesIn),
      settled: settledIn(
        acknowledged,
        found.map(({ partitionIndex, acknowledgeErrorCode: errorCode }) => {
          return { partitionIndex, errorCode }
        }),
      ),
      isRejected: found.some(({ errorCode }) => errorCode !== errors.NONE),
    }
  }

  /**
   * Sends acknowledgements and returns the partitions for which they were confirmed. Rejects if the
   * session has ended.
   */
  async acknowledge(acknowledgements: readonly Acknowledgement[]): Promise<ReadonlySet<number>> {
    const { link, groupId, memberId, topicId, timeoutMs } = this.#options
    const acknowledged = acknowledgements.map(({ partition }) => partition)
    const topics = topicsOf(topicId, [...new Set(acknowledged)], acknowledgements)
    const draft = { groupId, memberId, shareSessionEpoch: this.#epoch, topics }
    const response = await link.call({ api: ShareAcknowledge, draft, timeoutMs })
    this.#advanceEpoch(response.errorCode)
    return settledIn(
      acknowledged,
      response.responses.flatMap((topic) => topic.partitions),
    )
  }

  #advanceEpoch(errorCode: number): void {
    if (errorCode !== errors.NONE) throw new KafkaError(errorCode, 'share session')
    this.#epoch++
  }
}

function topicsOf(
  topicId: string,
  partitions: readonly number[],
  acknowledgements: readonly Acknowledgement[],
) {
  if (partitions.length === 0) return []
  const requested = partitions.map((partitionIndex) => {
    const own = acknowledgements.filter(({ partition }) => partition === partitionIndex)
    return { partitionIndex, acknowledgementBatches: spansOf(own) }
  })
  return [{ topicId, partitions: requested }]
}

/** Combines the acknowledgements of consecutive offsets into acknowledgement batches. */
function spansOf(acknowledgements: readonly Acknowledgement[]) {
  const spans: { firstOffset: number; lastOffset: number; acknowledgeTypes: number[] }[] = []
  for (const { offset, acknowledgeType } of acknowledgements.toSorted(
    (one, other) => one.offset - other.offset,
  )) {
    const last = spans.at(-1)
    if (last?.lastOffset === offset - 1) {
      last.lastOffset = offset
      last.acknowledgeTypes.push(ACKNOWLEDGE_TYPES[acknowledgeType])
    } else
      spans.push({
        firstOffset: offset,
        lastOffset: offset,
        acknowledgeTypes: [ACKNOWLEDGE_TYPES[acknowledgeType]],
      })
  }
  return spans
}

function settledIn(
  acknowledged: readonly number[],
  responses: readonly { readonly partitionIndex: number; readonly errorCode: number }[],
): ReadonlySet<number> {
  const well = responses.filter(({ errorCode }) => errorCode === errors.NONE)
  return new Set(
    well
      .map(({ partitionIndex }) => partitionIndex)
      .filter((index) => acknowledged.includes(index)),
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
