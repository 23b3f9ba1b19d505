// What a share group may do with its records, as its members see it. A record that a member has is
// given to nobody else, and its lock lasts as long as it should. What was accepted or rejected, and
// confirmed, never comes again. Each leader counts deliveries, up to the limit; what it could not
// write down is forgotten with it, as in Apache Kafka. In the end every record was accepted,
// rejected or delivered as often as it may be, and its coordinator has that in writing: a record of
// a refused acknowledgement is written as done, or comes again.
import type { Partition } from '../../broker/partition/partition.ts'
import type { Cluster, SimulatedNode } from '../cluster.ts'
import type { StoredRecord } from './log-check.ts'
import { leaderOf } from './replicas.ts'
import type { Delivery, Fate } from '../clients/share-session.ts'

export interface ShareRules {
  readonly lockMs: number
  readonly deliveryCountLimit: number
  /** Records of aborted transactions are given to nobody. */
  readonly onlyCommitted: boolean
  /** Records before the first one that a member gets are not for the group. */
  readonly beginsAtEnd: boolean
}

export interface ShareLedgerOptions extends ShareRules {
  readonly cluster: Cluster
  readonly topic: string
  readonly broken: (what: string) => void
}

/** The time for which a member talks to a node: what it has is its own until then. */
export interface ShareStay {
  readonly node: number
  state: 'beginning' | 'heard' | 'over'
}

export interface ShareQuestion {
  readonly stay: ShareStay
  readonly sentAt: number
  /** Who led each partition then. */
  readonly reigns: ReadonlyMap<number, Reign | undefined>
}

/** A question without an answer may have taken one delivery of each record in these bounds. */
interface Reach {
  /** By partition: the start that was written when it was sent. */
  readonly from: ReadonlyMap<number, number>
  /** The ends of the logs when its node was done with it for certain; undefined before. */
  until: ReadonlyMap<number, number> | undefined
  readonly process: SimulatedNode | undefined
  /** When its member stopped waiting. */
  givenUpAt: number
}

/** What the coordinator has of one partition. */
export interface WrittenState {
  readonly startOffset: number
  readonly stateBatches: readonly {
    readonly firstOffset: number
    readonly lastOffset: number
    readonly deliveryState: number
  }[]
}

/** The states `acknowledged` and `archived`. */
const DONE: ReadonlySet<number> = new Set([2, 4])
/** A node that runs has noticed by then that a connection was closed. */
const NOTICED_MS = 10_000

/** One leader of a partition, as long as the whole cluster takes it for the leader, and as long as
 * any member talks to it: without members it keeps nothing in memory. */
interface Reign {
  readonly held: Partition
  readonly leaderEpoch: number
  readonly life: number
}

interface Hold {
  readonly stay: ShareStay
  readonly until: number
}

interface Seen {
  deliveries: number
  /** Somebody has accepted or rejected it, and may not know whether that holds. */
  isDecided: boolean
  /** The coordinator has written it as done. */
  isWritten: boolean
  /** Since when it must not come again. */
  settledAt: number
  reign: Reign | undefined
  /** In this reign. */
  counts: number[]
  hold: Hold | undefined
}

export class ShareLedger {
  readonly #options: ShareLedgerOptions
  /** By partition and offset. */
  readonly #seen = new Map<string, Seen>()
  readonly #unanswered = new Map<ShareQuestion, Reach>()
  /** By partition: the highest start that was written, and the lowest offset that was delivered. */
  readonly #starts = new Map<number, number>()
  readonly #firsts = new Map<number, number>()
  readonly #stays = new Set<ShareStay>()
  /** How often each node has lost its last member. */
  readonly #lives = new Map<number, number>()

  constructor(options: ShareLedgerOptions) {
    this.#options = options
  }

  begin(node: number): ShareStay {
    const stay: ShareStay = { node, state: 'beginning' }
    this.#stays.add(stay)
    return stay
  }

  /** Others may have what it had. */
  end(stay: ShareStay): void {
    const { node, state } = stay
    stay.state = 'over'
    this.#stays.delete(stay)
    for (const [question, reach] of this.#unanswered) {
      if (question.stay === stay) reach.givenUpAt = Math.min(reach.givenUpAt, this.#now())
    }
    const others = [...this.#stays].filter((one) => one.node === node && one.state === 'heard')
    if (state !== 'heard' || others.length > 0) return
    this.#lives.set(node, (this.#lives.get(node) ?? 0) + 1)
  }

  asks(stay: ShareStay, partitions: readonly number[]): ShareQuestion {
    this.#boundReaches()
    const reigns = new Map(partitions.map((index) => [index, this.#reign(stay.node, index)]))
    const question = { stay, sentAt: this.#now(), reigns }
    const from = new Map(partitions.map((index) => [index, this.#starts.get(index) ?? 0]))
    const process = this.#options.cluster.node(stay.node)
    this.#unanswered.set(question, { from, until: undefined, process, givenUpAt: Infinity })
    return question
  }

  delivered(question: ShareQuestion, deliveries: readonly Delivery[]): void {
    const { stay, sentAt, reigns } = question
    if (stay.state === 'beginning') stay.state = 'heard'
    this.#unanswered.delete(question)
    for (const delivery of deliveries) {
      const { partition, offset } = delivery
      this.#firsts.set(partition, Math.min(offset, this.#firsts.get(partition) ?? Infinity))
      const now = this.#reign(stay.node, partition)
      const reign = isSame(reigns.get(partition), now) ? now : undefined
      const complaint = this.#take(delivery, { stay, until: sentAt + this.#options.lockMs }, reign)
      if (complaint === undefined) continue
      const place = `${this.#options.topic}-${partition}`
      this.#options.broken(`${place}: record ${offset} ${complaint}`)
    }
  }

  /** These words are on their way: from now on others may have what they are about. */
  speaks(stay: ShareStay, fates: readonly Fate[]): void {
    for (const fate of fates) {
      const seen = this.#recordOf(fate)
      if (seen.hold?.stay === stay) seen.hold = undefined
      if (fate.said !== 'release') seen.isDecided = true
    }
  }

  /** The fates hold in these partitions. */
  settled(fates: readonly Fate[], partitions: ReadonlySet<number>): void {
    for (const fate of fates) {
      if (!partitions.has(fate.partition) || fate.said === 'release') continue
      const seen = this.#recordOf(fate)
      seen.settledAt = Math.min(seen.settledAt, this.#now())
    }
  }

  /** As the coordinator tells it. */
  written(partition: number, { startOffset, stateBatches }: WrittenState): void {
    this.#starts.set(partition, Math.max(startOffset, this.#starts.get(partition) ?? 0))
    for (const { firstOffset, lastOffset, deliveryState } of stateBatches) {
      for (let offset = firstOffset; offset <= lastOffset; offset++) {
        this.#recordOf({ partition, offset }).isWritten = DONE.has(deliveryState)
      }
    }
  }

  /** Those of the records of a partition that are for the group. */
  due(partition: number, records: readonly StoredRecord[]): readonly StoredRecord[] {
    const { onlyCommitted, beginsAtEnd } = this.#options
    const first = beginsAtEnd ? (this.#firsts.get(partition) ?? Infinity) : 0
    return records.filter(
      ({ offset, isAborted }) => offset >= first && !(isAborted && onlyCommitted),
    )
  }

  /** A record that was lost to the group, or is not done yet. */
  missing(partitions: readonly (readonly StoredRecord[])[]): string | undefined {
    const { deliveryCountLimit, topic } = this.#options
    for (const [partition, records] of partitions.entries()) {
      const start = this.#starts.get(partition) ?? 0
      for (const { offset, value } of this.due(partition, records)) {
        const { isDecided, isWritten, deliveries } = this.#recordOf({ partition, offset })
        const name = `${value} (${topic}-${partition}, offset ${offset})`
        if (offset >= start && !isWritten) return `${name} is not done, and nobody gets it`
        if (isDecided || deliveries + this.#unseen(partition, offset) >= deliveryCountLimit)
          continue
        return `${name} was delivered ${deliveries}x, and accepted by nobody`
      }
    }
    return undefined
  }

  /** Deliveries of a record that no member may have seen, at most. */
  #unseen(partition: number, offset: number): number {
    return [...this.#unanswered.values()].filter(({ from, until, givenUpAt }) => {
      const isBehind = offset >= (until?.get(partition) ?? Infinity)
      return givenUpAt < Infinity && offset >= (from.get(partition) ?? Infinity) && !isBehind
    }).length
  }

  #boundReaches(): void {
    const { cluster } = this.#options
    for (const [{ stay }, reach] of this.#unanswered) {
      if (reach.until !== undefined) continue
      const quietSince = Math.max(reach.givenUpAt, cluster.wellSince(stay.node))
      const isGone = cluster.node(stay.node) !== reach.process
      if (!isGone && this.#now() - quietSince < NOTICED_MS) continue
      const ends = new Map(Array.from(reach.from.keys(), (index) => [index, this.#endOf(index)]))
      if (![...ends.values()].includes(Infinity)) reach.until = ends
    }
  }

  /** Behind every record that was given out; Infinity where no leader can tell. */
  #endOf(index: number): number {
    const leader = leaderOf(this.#options.cluster, this.#options.topic, index)
    const reign = leader === undefined ? undefined : this.#reign(leader, index)
    return reign?.held.log.logEndOffset ?? Infinity
  }

  /** Returns what is wrong with it. Where another leader may have followed already, both may give
   * out the same record. */
  #take(delivery: Delivery, hold: Hold, reign: Reign | undefined): string | undefined {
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
    if (count > deliveryCountLimit) return `is delivery ${count} of ${deliveryCountLimit}`
    if (reign === undefined) return undefined
    const sentAt = hold.until - lockMs
    if (settledAt < sentAt) return 'comes again, though it was accepted or rejected'
    if (isFirst) return undefined
    const now = this.#now()
    const isHeld = before !== undefined && before.stay.state !== 'over' && before.until > now
    if (isHeld && hold.until > now) return 'has two owners'
    return counts.includes(count) ? `is delivered twice as number ${count}` : undefined
  }

  #recordOf({ partition, offset }: Pick<Delivery, 'partition' | 'offset'>): Seen {
    const key = `${partition}:${offset}`
    const known = this.#seen.get(key)
    if (known !== undefined) return known
    const seen: Seen = {
      deliveries: 0,
      isDecided: false,
      isWritten: false,
      settledAt: Infinity,
      reign: undefined,
      counts: [],
      hold: undefined,
    }
    this.#seen.set(key, seen)
    return seen
  }

  /** undefined where that node leads no more, or the others do not know it yet. */
  #reign(node: number, index: number): Reign | undefined {
    const { cluster, topic } = this.#options
    const held = cluster.node(node)?.parts?.partitions.held(topic, index)
    const known = cluster.metadata?.topicsByName.get(topic)?.partitions[index]
    if (held === undefined || known?.leader !== node) return undefined
    const { leaderEpoch } = held
    const life = this.#lives.get(node) ?? 0
    return leaderEpoch === known.leaderEpoch ? { held, leaderEpoch, life } : undefined
  }

  #now(): number {
    return this.#options.cluster.clock.monotonic()
  }
}

function isSame(one: Reign | undefined, other: Reign | undefined): boolean {
  return (
    one?.held === other?.held &&
    one?.leaderEpoch === other?.leaderEpoch &&
    one?.life === other?.life
  )
}
