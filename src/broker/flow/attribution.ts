// Decides which group a fetching connection belongs to. A Fetch request names no group, and most
// consumers talk to their coordinator on another connection. So an assignment, an offset lookup or
// a commit is a *claim* on a partition, and the next connection of a matching client that fetches
// the partition takes it. If several groups match, all stay candidates until later requests decide.
import { Deliveries } from './deliveries.ts'
import { type Link, mayBeSameClient } from './link.ts'
import { Meter } from './meter.ts'
import type { Source } from './sources.ts'

/** A consumer starts to fetch within this time of an offset lookup. Admin clients never do. */
const FIRST_FETCH_MS = 5000
/** The connections of a process that exits are closed within this time. */
const EXIT_MS = 1000
const MAX_CLAIMS_PER_PARTITION = 64

export interface Claimant {
  readonly group: string
  /** Empty if the request has none. */
  readonly memberId: string
  /** The connection to the coordinator. */
  readonly link: Link
}

export interface Claim {
  by: Claimant
  at: number
  isAssigned: boolean
  /** Whether the partition has moved on to another member. */
  isRevoked: boolean
  /** The committed offset that the consumer was given, or -1. */
  offset: number
  /** Whether a lookup has found that the group has no committed offset. */
  hasNoOffset?: boolean
}

/** One connection's reads of one partition. */
export class Cursor {
  readonly link: Link
  readonly readers: PartitionReaders
  /** Empty for a consumer without a group. */
  candidates: readonly Claim[] = []
  /** Set if no group had claimed the partition at the first fetch. */
  source: Source | undefined = undefined
  /** Whether it may have no group, as when another connection fits the candidates as well. */
  hasRivals = false
  isReadCommitted = false
  /** The highest offset that the consumer can commit. */
  reached = 0
  fetchedAt = 0
  /** The offset of the connection's first fetch, or -1 if it is unknown. */
  startOffset = -1
  /** Whether the first fetch was out of range, so that the next one sets `startOffset`. */
  isResetting = false
  /** The lowest `startOffset`, including those of the consumer's earlier connections. */
  lowestStart = -1
  /** Whether the group had no committed offset when it started at `lowestStart`. */
  hadNoOffset = false
  /** Whether the group has committed an offset after `startOffset`. */
  hasAdvanced = false
  /** The consecutive consumers that received `startOffset`, and exited without committing it. */
  failedRuns = 0
  deliveries = new Deliveries()
  meter = new Meter()

  constructor(link: Link, readers: PartitionReaders) {
    this.link = link
    this.readers = readers
  }

  /** Records the end of the connection. `earlier` is the consumer's previous, closed cursor. */
  finish(earlier: Cursor | undefined, now: number): void {
    const hasFailed = !this.hasAdvanced && this.deliveries.count(this.startOffset) > 0
    this.failedRuns = Number(hasFailed)
    if (earlier === undefined) return
    if (!this.hasAdvanced && earlier.startOffset === this.startOffset) {
      const isReconnect = earlier.candidates[0] === this.candidates[0]
      this.failedRuns = earlier.failedRuns + Number(hasFailed && !isReconnect)
    }
    if (earlier.lowestStart <= this.lowestStart) {
      this.lowestStart = earlier.lowestStart
      this.hadNoOffset = earlier.hadNoOffset
    }
    earlier.deliveries.absorb(this.deliveries)
    this.deliveries = earlier.deliveries
    this.meter.absorb(earlier.meter, now)
  }

  /** The group, if there is one and it is certain. */
  get group(): string | undefined {
    return this.candidates.length === 1 && !this.hasRivals
      ? this.candidates[0]!.by.group
      : undefined
  }
}

export class PartitionReaders {
  cursors: readonly Cursor[] = []
  /** Lower offsets may have been received by consumers that are no longer listed. */
  forgottenBelow = 0
  #claims: readonly Claim[] = []

  assigned(by: Claimant, now: number): void {
    const claim = this.#claimOf(by, now)
    claim.isAssigned = true
    for (const one of this.#claims) if (one.by.group === by.group) one.isRevoked = one !== claim
  }

  lookedUp(by: Claimant, offset: number, now: number): void {
    // A lookup may also come from an admin client, or from another connection of the member.
    const owner = this.#claims.find(
      (one) => one.isAssigned && one.by.group === by.group && isLive(one),
    )
    const claim = owner ?? this.#claimOf(by, now)
    claim.offset = offset
    claim.hasNoOffset = offset < 0
  }

  committed(by: Claimant, offset: number, now: number): void {
    const own = this.#openOf(by.group)
    if (own.length === 0) return this.adopt(by, offset, now)
    for (const cursor of own) cursor.hasAdvanced ||= offset > cursor.startOffset
    if (own.some(({ group }) => group !== undefined)) return
    const claim = own
      .flatMap(({ candidates }) => candidates)
      .find((one) => one.by.group === by.group && !one.isRevoked)
    if (claim === undefined) return
    const pool = own.filter(({ candidates }) => candidates.includes(claim))
    // A consumer may commit its position before its own connection has fetched.
    if (pool.some(({ candidates }) => candidates.filter(isLive).length > pool.length)) return
    const [first, ...others] = pool.filter(({ reached }) => reached >= offset)
    if (first === undefined) return
    if (!claim.by.link.isOpen) claim.by = by
    if (others.length === 0) return this.settle(first, by.group)
    for (const cursor of pool) if (cursor.reached < offset) this.#ruleOut(cursor, claim)
  }

  /**
   * Records progress even if the transaction aborts later, because the application processed the
   * records. The producer's connection says nothing about which cursor belongs to the group.
   */
  committedInTransaction(group: string, offset: number): void {
    for (const cursor of this.cursors) {
      if (cursor.hasAdvanced || !cursor.link.isOpen || offset <= cursor.startOffset) continue
      cursor.hasAdvanced = cursor.candidates.some(({ by }) => by.group === group)
    }
  }

  /**
   * Gives a group the connections that were fetching before it claimed the partition, as those of
   * its members do after the broker has restarted.
   */
  adopt(by: Claimant, offset: number, now: number): void {
    if (this.#openOf(by.group).length > 0) return
    const owner = this.#claims.find(
      (one) => one.by.group === by.group && one.isAssigned && isLive(one),
    )
    const fits = ({ reached, deliveries, meter }: Cursor): boolean => {
      if (owner === undefined && by.memberId !== '') return reached >= offset
      // An admin client or a member that has not fetched yet may commit too, so the connection
      // must have received the committed record.
      const isProgress = owner === undefined || (offset > owner.offset && meter.lastAt > owner.at)
      return isProgress && deliveries.count(offset - 1) > 0
    }
    const unclaimed = this.cursors.filter(
      (cursor) =>
        cursor.link.isOpen &&
        cursor.source !== undefined &&
        cursor.group === undefined &&
        mayBeSameClient(cursor.link, by.link) &&
        fits(cursor),
    )
    if (unclaimed.length === 0) return
    const claim = this.#claimOf(by, now)
    claim.isAssigned = by.memberId !== ''
    for (const cursor of unclaimed) {
      cursor.candidates = cursor.candidates.concat(claim)
      cursor.hasRivals = unclaimed.length > cursor.candidates.length
    }
  }

  /** Returns the claims that a connection may take with its first fetch, one for each group. */
  candidatesFor(link: Link, offset: number, knownGroup: string | undefined, now: number): Claim[] {
    let claims = this.#claims.filter(
      (claim) =>
        isLive(claim) &&
        mayBeSameClient(claim.by.link, link) &&
        (claim.by.group === knownGroup || this.#isFree(claim, now)),
    )
    // If no group has committed this offset, any of them may have moved there with a seek.
    const isResuming = claims.some((claim) => claim.offset === offset)
    const preferences: readonly ((claim: Claim) => boolean)[] = [
      ({ by }) => by.link === link || by.group === knownGroup,
      (claim) => !isResuming || claim.offset === offset || claim.offset < 0,
      ({ isAssigned }) => isAssigned,
    ]
    for (const fits of preferences) if (claims.some(fits)) claims = claims.filter(fits)
    return [...new Map(claims.map((claim) => [claim.by.group, claim])).values()]
  }

  /** Records that a cursor belongs to one of its candidates, which rules it out for the others. */
  settle(cursor: Cursor, group: string): void {
    const claim = cursor.candidates.find(({ by }) => by.group === group)
    if (claim === undefined) return
    cursor.candidates = [claim]
    cursor.hasRivals = false
    for (const other of this.cursors) {
      if (other.group !== undefined || !other.candidates.includes(claim)) continue
      // The other connection may be the predecessor of this one.
      if (other.link.closedAt < cursor.link.openedAt) continue
      this.#ruleOut(other, claim)
    }
  }

  /** Settles the cursors that kept fetching after all of their other candidates had exited. */
  settleSurvivors(): void {
    for (const cursor of this.cursors) {
      if (cursor.candidates.length === 0 || cursor.hasRivals) continue
      const [only, ...others] = cursor.candidates.filter(
        ({ by }) => by.link.closedAt + EXIT_MS > cursor.fetchedAt,
      )
      if (cursor.candidates.length === 1) {
        // A claimant that was no member, and has left, may have been an admin client.
        cursor.hasRivals = only === undefined && cursor.candidates[0]!.by.memberId === ''
      } else if (only !== undefined && others.length === 0) this.settle(cursor, only.by.group)
    }
  }

  #ruleOut(cursor: Cursor, claim: Claim): void {
    if (cursor.group !== undefined) return
    cursor.candidates = cursor.candidates.filter((one) => one !== claim)
    const { group } = cursor
    if (group !== undefined) this.settle(cursor, group)
  }

  #openOf(group: string): Cursor[] {
    return this.cursors.filter(
      ({ link, candidates }) => link.isOpen && candidates.some(({ by }) => by.group === group),
    )
  }

  #isFree(claim: Claim, now: number): boolean {
    if (!claim.isAssigned && now - claim.at > FIRST_FETCH_MS) return false
    const takers = this.cursors.filter(
      ({ link, candidates }) => link.isOpen && candidates.includes(claim),
    )
    return takers.every(({ candidates }) => candidates.filter(isLive).length > takers.length)
  }

  #claimOf(by: Claimant, now: number): Claim {
    const isSame = ({ by: { group, link, memberId } }: Claim): boolean =>
      group === by.group && (link === by.link || (memberId !== '' && memberId === by.memberId))
    const claim = this.#claims.find(isSame) ??
      this.cursors.flatMap(({ candidates }) => candidates).find(isSame) ?? {
        by,
        at: now,
        isAssigned: false,
        isRevoked: false,
        offset: -1,
      }
    if (by.memberId !== '') claim.by = by
    claim.at = now
    const others = this.#claims.filter((one) => one !== claim && isLive(one))
    this.#claims = others.slice(1 - MAX_CLAIMS_PER_PARTITION).concat(claim)
    return claim
  }
}

function isLive({ by, isRevoked }: Claim): boolean {
  return !isRevoked && by.link.isOpen
}
