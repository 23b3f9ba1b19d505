// Checks the delivery guarantees of a share group from its members' point of view:
// - An acquired record is not delivered to another member until its lock has expired or been
//   released.
// - A record is never redelivered after its acceptance or rejection has been confirmed.
// - A record's delivery count never exceeds the limit, and never repeats under the same leader. As
//   in Apache Kafka, state that a leader could not persist is lost when the leader changes.
// - In the end, every record has been accepted, rejected or delivered the maximum number of times,
//   and the share coordinator has persisted that. A record whose acknowledgement failed is either
//   persisted as finished or redelivered.
import type { Partition } from '../../broker/partition/partition.ts'
import type { Cluster, SimulatedNode } from '../cluster.ts'
import type { StoredRecord } from './log-check.ts'
import { leaderOf } from './replicas.ts'
import type { Delivery, Acknowledgement } from '../clients/share-session.ts'

export interface ShareRules {
  readonly lockMs: number
  readonly deliveryCountLimit: number
  /** Whether records of aborted transactions are never delivered (read_committed). */
  readonly onlyCommitted: boolean
  /**
   * Whether the group starts at the latest offset, so that records before the first delivered one
   * are ignored.
   */
  readonly beginsAtEnd: boolean
}

export interface ShareLedgerOptions extends ShareRules {
  readonly cluster: Cluster
  readonly topic: string
  readonly broken: (what: string) => void
}

/**
 * A member's share session with one broker. The member holds its acquired records at most until the
 * session ends.
 */
export interface TrackedSession {
  readonly node: number
  state: 'beginning' | 'heard' | 'over'
}

export interface TrackedFetch {
  readonly stay: TrackedSession
  readonly sentAt: number
  /** The leadership of each partition at the time the request was sent. */
  readonly reigns: ReadonlyMap<number, Leadership | undefined>
}

/**
 * The offset range in which a fetch without a response may have used up one delivery of each
 * record.
 */
interface UnconfirmedRange {
  /** The persisted start offset of each partition when the request was sent. */
  readonly from: ReadonlyMap<number, number>
  /**
   * The log end offsets at a time when the broker had certainly finished with the request, or
   * undefined until then.
   */
  until: ReadonlyMap<number, number> | undefined
  readonly process: SimulatedNode | undefined
  /** When the member stopped waiting for the response. */
  givenUpAt: number
}

/** The share coordinator's persisted state for one partition. */
export interface WrittenState {
  readonly startOffset: number
  readonly stateBatches: readonly {
    readonly firstOffset: number
    readonly lastOffset: number
    readonly deliveryState: number
  }[]
}

/** The delivery states `acknowledged` and `archived`. */
const DONE: ReadonlySet<number> = new Set([2, 4])
/** A running broker notices a closed connection within this time. */
const CLOSE_DETECTION_MS = 10_000

/**
 * One period of leadership of a partition. It also ends when the leader's last share session
 * closes, because the leader may then drop its in-memory share state.
 */
interface Leadership {
  readonly held: Partition
  readonly leaderEpoch: number
  readonly life: number
}

interface RecordLock {
  readonly stay: TrackedSession
  readonly until: number
}

interface RecordState {
  deliveries: number
  /**
   * Whether a member has sent an acknowledgement other than a release, even if it was not
   * confirmed.
   */
  isDecided: boolean
  /** Whether the broker has confirmed a rejection. */
  isRejected: boolean
  /** Whether the share coordinator has persisted the record as finished. */
  isWritten: boolean
  /** When an accept or reject was confirmed. The record must not be redelivered after that. */
  settledAt: number
  reign: Leadership | undefined
  /** The delivery counts seen during the current leadership. */
  counts: number[]
  hold: RecordLock | undefined
}

export class ShareLedger {
  readonly #options: ShareLedgerOptions
  /** The state of each record, keyed by partition and offset. */
  readonly #recordStates = new Map<string, RecordState>()
  readonly #unconfirmedRanges = new Map<TrackedFetch, UnconfirmedRange>()
  /**
   * The highest persisted start offset of each partition. `#firstDeliveredOffsets` holds the lowest
   * delivered offset of each partition.
   */
  readonly #startOffsets = new Map<number, number>()
  readonly #firstDeliveredOffsets = new Map<number, number>()
  readonly #sessions = new Set<TrackedSession>()
  /**
   * For each broker, the number of times that its count of established share sessions has dropped
   * to zero.
   */
  readonly #sessionGenerations = new Map<number, number>()

  constructor(options: ShareLedgerOptions) {
    this.#options = options
  }

  begin(node: number): TrackedSession {
    const stay: TrackedSession = { node, state: 'beginning' }
    this.#sessions.add(stay)
    return stay
  }

  /** Ends a session, after which its records may be delivered to other members. */
  end(stay: TrackedSession): void {
    const { node, state } = stay
    stay.state = 'over'
    this.#sessions.delete(stay)
    for (const [query, reach] of this.#unconfirmedRanges) {
      if (query.stay === stay) reach.givenUpAt = Math.min(reach.givenUpAt, this.#now())
    }
    const others = [...this.#sessions].filter((one) => one.node === node && one.state === 'heard')
    if (state !== 'heard' || others.length > 0) return
    this.#sessionGenerations.set(node, (this.#sessionGenerations.get(node) ?? 0) + 1)
  }

  trackFetch(stay: TrackedSession, partitions: readonly number[]): TrackedFetch {
    this.#boundUnconfirmedRanges()
    const reigns = new Map(partitions.map((index) => [index, this.#leadership(stay.node, index)]))
    const query = { stay, sentAt: this.#now(), reigns }
    const from = new Map(partitions.map((index) => [index, this.#startOffsets.get(index) ?? 0]))
    const process = this.#options.cluster.node(stay.node)
    this.#unconfirmedRanges.set(query, { from, until: undefined, process, givenUpAt: Infinity })
    return query
  }

  delivered(query: TrackedFetch, deliveries: readonly Delivery[]): void {
    const { stay, sentAt, reigns } = query
    if (stay.state === 'beginning') stay.state = 'heard'
    this.#unconfirmedRanges.delete(query)
    for (const delivery of deliveries) {
      const { partition, offset } = delivery
      this.#firstDeliveredOffsets.set(
        partition,
        Math.min(offset, this.#firstDeliveredOffsets.get(partition) ?? Infinity),
      )
      const now = this.#leadership(stay.node, partition)
      const reign = isSame(reigns.get(partition), now) ? now : undefined
      const violation = this.#recordDelivery(
        delivery,
        { stay, until: sentAt + this.#options.lockMs },
        reign,
      )
      if (violation === undefined) continue
      const place = `${this.#options.topic}-${partition}`
      this.#options.broken(`${place}: record ${offset} ${violation}`)
    }
  }

  /**
   * Called when a member sends these acknowledgements. From then on, the member no longer holds the
   * acknowledged records.
   */
  speaks(stay: TrackedSession, acknowledgements: readonly Acknowledgement[]): void {
    for (const acknowledgement of acknowledgements) {
      const seen = this.#recordOf(acknowledgement)
      if (seen.hold?.stay === stay) seen.hold = undefined
      if (acknowledgement.acknowledgeType !== 'release') seen.isDecided = true
    }
  }

  /** Called when the broker has confirmed the acknowledgements for these partitions. */
  settled(acknowledgements: readonly Acknowledgement[], partitions: ReadonlySet<number>): void {
    for (const acknowledgement of acknowledgements) {
      if (
        !partitions.has(acknowledgement.partition) ||
        acknowledgement.acknowledgeType === 'release'
      )
        continue
      const seen = this.#recordOf(acknowledgement)
      seen.isRejected ||= acknowledgement.acknowledgeType === 'reject'
      seen.settledAt = Math.min(seen.settledAt, this.#now())
    }
  }

  /** Returns whether a record was rejected, or has used up its deliveries without an outcome. */
  hasFailed(partition: number, offset: number): boolean {
    const { isRejected, isDecided, deliveries } = this.#recordOf({ partition, offset })
    return isRejected || (!isDecided && deliveries >= this.#options.deliveryCountLimit)
  }

  /** Records the persisted state that the share coordinator reported for a partition. */
  written(partition: number, { startOffset, stateBatches }: WrittenState): void {
    this.#startOffsets.set(partition, Math.max(startOffset, this.#startOffsets.get(partition) ?? 0))
    for (const { firstOffset, lastOffset, deliveryState } of stateBatches) {
      for (let offset = firstOffset; offset <= lastOffset; offset++) {
        this.#recordOf({ partition, offset }).isWritten = DONE.has(deliveryState)
      }
    }
  }

  /** Returns the records of a partition that the group is expected to receive. */
  due(partition: number, records: readonly StoredRecord[]): readonly StoredRecord[] {
    const { onlyCommitted, beginsAtEnd } = this.#options
    const first = beginsAtEnd ? (this.#firstDeliveredOffsets.get(partition) ?? Infinity) : 0
    return records.filter(
      ({ offset, isAborted }) => offset >= first && !(isAborted && onlyCommitted),
    )
  }

  /**
   * Describes the first record that was lost or is not finished yet, or returns undefined if there
   * is none.
   */
  missing(partitions: readonly (readonly StoredRecord[])[]): string | undefined {
    const { deliveryCountLimit, topic } = this.#options
    for (const [partition, records] of partitions.entries()) {
      const start = this.#startOffsets.get(partition) ?? 0
      for (const { offset, value } of this.due(partition, records)) {
        const { isDecided, isWritten, deliveries } = this.#recordOf({ partition, offset })
        const name = `${value} (${topic}-${partition}, offset ${offset})`
        if (offset >= start && !isWritten)
          return `${name} is not finished and is not being delivered`
        if (
          isDecided ||
          deliveries + this.#maxLostDeliveries(partition, offset) >= deliveryCountLimit
        )
          continue
        return `${name} was never accepted or rejected, and was delivered only ${deliveries} times`
      }
    }
    return undefined
  }

  /**
   * Returns an upper bound for the deliveries of a record that no member saw because the response
   * was lost.
   */
  #maxLostDeliveries(partition: number, offset: number): number {
    return [...this.#unconfirmedRanges.values()].filter(({ from, until, givenUpAt }) => {
      const isBehind = offset >= (until?.get(partition) ?? Infinity)
      return givenUpAt < Infinity && offset >= (from.get(partition) ?? Infinity) && !isBehind
    }).length
  }

  #boundUnconfirmedRanges(): void {
    const { cluster } = this.#options
    for (const [{ stay }, reach] of this.#unconfirmedRanges) {
      if (reach.until !== undefined) continue
      const quietSince = Math.max(reach.givenUpAt, cluster.wellSince(stay.node))
      const isGone = cluster.node(stay.node) !== reach.process
      if (!isGone && this.#now() - quietSince < CLOSE_DETECTION_MS) continue
      const ends = new Map(Array.from(reach.from.keys(), (index) => [index, this.#endOf(index)]))
      if (![...ends.values()].includes(Infinity)) reach.until = ends
    }
  }

  /**
   * Returns an offset after every delivered record, or Infinity if the partition has no known
   * leader.
   */
  #endOf(index: number): number {
    const leader = leaderOf(this.#options.cluster, this.#options.topic, index)
    const reign = leader === undefined ? undefined : this.#leadership(leader, index)
    return reign?.held.log.logEndOffset ?? Infinity
  }

  /**
   * Records a delivery and returns the violation, if any. During a leader change, both leaders may
   * deliver the same record.
   */
  #recordDelivery(
    delivery: Delivery,
    hold: RecordLock,
    reign: Leadership | undefined,
  ): string | undefined {
    const { count } = delivery
    const { deliveryCountLimit, lockMs } = this.#options
    const seen = this.#recordOf(delivery)
    const { hold: before, settledAt } = seen
    const isFirst = reign === undefined || !isSame(seen.reign, reign)
    const counts = isFirst ? [] : seen.counts
    seen.deliveries++
    seen.reign = reign
    seen.counts = [...counts, count]
    seen.hold = hold
    if (count > deliveryCountLimit)
      return `has delivery count ${count}, above the limit of ${deliveryCountLimit}`
    if (reign === undefined) return undefined
    const sentAt = hold.until - lockMs
    if (settledAt < sentAt) return 'was redelivered after it had been accepted or rejected'
    if (isFirst) return undefined
    const now = this.#now()
    const isHeld = before !== undefined && before.stay.state !== 'over' && before.until > now
    if (isHeld && hold.until > now) return 'was delivered while its previous lock was still held'
    return counts.includes(count) ? `was delivered twice with delivery count ${count}` : undefined
  }

  #recordOf({ partition, offset }: Pick<Delivery, 'partition' | 'offset'>): RecordState {
    const key = `${partition}:${offset}`
    const known = this.#recordStates.get(key)
    if (known !== undefined) return known
    const seen: RecordState = {
      deliveries: 0,
      isDecided: false,
      isRejected: false,
      isWritten: false,
      settledAt: Infinity,
      reign: undefined,
      counts: [],
      hold: undefined,
    }
    this.#recordStates.set(key, seen)
    return seen
  }

  /**
   * Returns the node's leadership of the partition, or undefined if the node and the latest
   * metadata do not agree that it leads.
   */
  #leadership(node: number, index: number): Leadership | undefined {
    const { cluster, topic } = this.#options
    const held = cluster.node(node)?.parts?.partitions.localReplica(topic, index)
    const known = cluster.metadata?.topicsByName.get(topic)?.partitions[index]
    if (held === undefined || known?.leader !== node) return undefined
    const { leaderEpoch } = held
    const life = this.#sessionGenerations.get(node) ?? 0
    return leaderEpoch === known.leaderEpoch ? { held, leaderEpoch, life } : undefined
  }

  #now(): number {
    return this.#options.cluster.clock.monotonic()
  }
}

function isSame(one: Leadership | undefined, other: Leadership | undefined): boolean {
  return (
    one?.held === other?.held &&
    one?.leaderEpoch === other?.leaderEpoch &&
    one?.life === other?.life
  )
}
