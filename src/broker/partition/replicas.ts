// What the leader of a partition knows of its replicas: how far each has the log, who is in sync
// (ISR), and so how far the log is replicated. Pure state: knows neither logs nor connections.
import type { BrokerImage, PartitionImage } from '../controller/image.ts'

/** What the metadata says of the partition's replicas. */
export type Assignment = Pick<PartitionImage, 'replicas' | 'isr' | 'leaderEpoch' | 'partitionEpoch'>

interface Follower {
  /** The offset after the last record that it has; -1 before its first fetch in this epoch. */
  readonly endOffset: number
  readonly logStartOffset: number
  /** Monotonic time at which it last had all that the leader had when it asked before. */
  readonly caughtUpAt: number
  readonly fetchedAt: number
  /** The leader's end at that fetch. */
  readonly leaderEnd: number
  /** Of the process that fetches: a broker that came back with an empty disk has another one. */
  readonly brokerEpoch: number
}

export interface FollowerFetch {
  readonly replicaId: number
  readonly brokerEpoch: number
  /** The follower has everything below it, from its log start on. */
  readonly offset: number
  readonly logStartOffset: number
}

export interface IsrMember {
  readonly brokerId: number
  readonly brokerEpoch: number
}

export interface IsrLimits {
  /** replica.lag.time.max.ms */
  readonly lagMaxMs: number
  /** The epoch in which the broker is registered and serves; undefined where it is fenced. */
  liveEpoch(brokerId: number): number | undefined
}

/** Brokers that serve, as the metadata says; for IsrLimits. */
export function liveEpochIn(
  brokers: ReadonlyMap<number, BrokerImage>,
): (brokerId: number) => number | undefined {
  return (brokerId) => {
    const broker = brokers.get(brokerId)
    const serves = broker !== undefined && !broker.fenced && !broker.inControlledShutdown
    return serves ? broker.epoch : undefined
  }
}

export class Replicas {
  readonly #ownId: number
  #assignment: Assignment
  #followers = new Map<number, Follower>()
  /** Whom the controller was asked to take into the ISR, until the metadata answers or it refuses:
   * it may have done so, and then a record without them is not replicated. */
  readonly #proposed = new Set<number>()
  #isAsked = false

  constructor(ownId: number, assignment: Assignment, now: number) {
    this.#ownId = ownId
    this.#assignment = assignment
    this.#begin(now)
  }

  get assignment(): Assignment {
    return this.#assignment
  }

  /** A newer state of the metadata. In a new leader epoch followers prove anew what they have. */
  assign(assignment: Assignment, now: number): void {
    const before = this.#assignment
    if (assignment.partitionEpoch <= before.partitionEpoch) return
    this.#assignment = assignment
    this.isrRefused()
    if (assignment.leaderEpoch > before.leaderEpoch) this.#begin(now)
  }

  isFollower(brokerId: number): boolean {
    return brokerId !== this.#ownId && this.#assignment.replicas.includes(brokerId)
  }

  /** Of the followers in sync that have `offset`, the one with most of the log. */
  mostCompleteWith(offset: number, isAllowed: (id: number) => boolean): number | undefined {
    const candidates = this.#assignment.isr.flatMap((id) => {
      const follower = this.#followers.get(id)
      if (follower === undefined || !isAllowed(id)) return []
      const { endOffset, logStartOffset, caughtUpAt } = follower
      return endOffset >= offset && logStartOffset <= offset ? [{ id, endOffset, caughtUpAt }] : []
    })
    const [best] = candidates.toSorted(
      (a, b) => b.endOffset - a.endOffset || b.caughtUpAt - a.caughtUpAt || b.id - a.id,
    )
    return best?.id
  }

  /** The lowest log start of the followers that are alive; Infinity without any. */
  lowestStart(isAlive: (id: number) => boolean): number {
    let lowest = Infinity
    for (const id of this.#assignment.replicas) {
      if (id === this.#ownId || !isAlive(id)) continue
      lowest = Math.min(lowest, this.#followers.get(id)?.logStartOffset ?? -1)
    }
    return lowest
  }

  fetched(fetch: FollowerFetch, leaderEnd: number, now: number): void {
    const { replicaId, brokerEpoch, offset, logStartOffset } = fetch
    const before = this.#followers.get(replicaId)
    const isLevel = offset >= leaderEnd
    const wasLevelThen = before !== undefined && offset >= before.leaderEnd
    const caughtUpAt = isLevel ? now : wasLevelThen ? before.fetchedAt : (before?.caughtUpAt ?? -1)
    const progress = { endOffset: offset, logStartOffset, caughtUpAt, fetchedAt: now, leaderEnd }
    this.#followers.set(replicaId, { ...progress, brokerEpoch })
  }

  /**
   * The end of what every replica in sync has, and those that may join them already. With `limits`
   * also those that are caught up and could join: a high watermark that runs ahead of a follower
   * with slow fetches never lets it in. -1 while there are fewer in sync than min.insync.replicas
   * asks for: then nothing more is committed.
   */
  replicatedEnd(ownEnd: number, minInsync: number, limits?: IsrLimits, now = 0): number {
    const { replicas, isr } = this.#assignment
    if (isr.length < Math.min(minInsync, replicas.length)) return -1
    let end = ownEnd
    for (const id of replicas) {
      if (id === this.#ownId) continue
      const follower = this.#followers.get(id)
      const isCounted =
        isr.includes(id) ||
        this.#proposed.has(id) ||
        (limits !== undefined && follower !== undefined && couldJoin(id, follower, limits, now))
      if (isCounted) end = Math.min(end, follower?.endOffset ?? -1)
    }
    return end
  }

  /** The ISR as it should be, if it is another one. Nothing while a change is on its way. */
  isrToAsk(
    log: { readonly end: number; readonly highWatermark: number; readonly epochStart: number },
    limits: IsrLimits,
    now: number,
  ): readonly IsrMember[] | undefined {
    if (this.#isAsked) return undefined
    const { replicas, isr } = this.#assignment
    const joinsFrom = Math.max(log.highWatermark, log.epochStart)
    // By id, as Apache Kafka's leaders name it.
    const isr2 = replicas
      .toSorted((a, b) => a - b)
      .filter((id) => this.#isInSync(id, { end: log.end, joinsFrom }, limits, now))
    const isSame = isr2.length === isr.length && isr2.every((id) => isr.includes(id))
    // A follower that was proposed without an answer, and is gone, holds up the high watermark
    // until the controller says that the ISR is as before.
    const isCertain = [...this.#proposed].every((id) => isr.includes(id))
    if (isSame && isCertain) return undefined
    this.#isAsked = true
    for (const id of isr2) this.#proposed.add(id)
    return isr2.map((brokerId) => ({ brokerId, brokerEpoch: limits.liveEpoch(brokerId) ?? -1 }))
  }

  #isInSync(
    id: number,
    log: { readonly end: number; readonly joinsFrom: number },
    limits: IsrLimits,
    now: number,
  ): boolean {
    if (id === this.#ownId) return true
    const follower = this.#followers.get(id)
    if (follower === undefined) return false
    if (this.#assignment.isr.includes(id)) {
      return follower.endOffset >= log.end || now - follower.caughtUpAt <= limits.lagMaxMs
    }
    const isSameProcess = limits.liveEpoch(id) === follower.brokerEpoch
    return isSameProcess && follower.endOffset >= log.joinsFrom
  }

  /** The controller did not take the change; it may be asked for again. */
  isrRefused(): void {
    this.#proposed.clear()
    this.#isAsked = false
  }

  /** No answer: the controller may have taken the change. It is asked again. */
  isrUnanswered(): void {
    this.#isAsked = false
  }

  #begin(now: number): void {
    this.#followers = new Map()
    for (const id of this.#assignment.isr) {
      if (id === this.#ownId) continue
      const nothing = { endOffset: -1, logStartOffset: 0, leaderEnd: Infinity, brokerEpoch: -1 }
      this.#followers.set(id, { ...nothing, fetchedAt: now, caughtUpAt: now })
    }
  }
}

function couldJoin(id: number, follower: Follower, limits: IsrLimits, now: number): boolean {
  const isCaughtUp = now - follower.caughtUpAt <= limits.lagMaxMs
  return isCaughtUp && limits.liveEpoch(id) === follower.brokerEpoch
}
