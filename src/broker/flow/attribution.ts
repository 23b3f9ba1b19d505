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
}

/** One connection's reads of one partition. */
export class Cursor {
  readonly link: Link
  readonly readers: PartitionReaders
  /** Empty for a consumer without a group. */
  candidates: readonly Claim[] = []
  /** Set if no group had claimed the partition at the first fetch. */
  source: Source | undefined = undefined
  /** Whether another connection fits the candidates as well, so that this one may have no group. */
  hasRivals = false
  isReadCommitted = false
  /** The highest offset that the consumer can commit. */
  reached = 0
  fetchedAt = 0
  deliveries = new Deliveries()
  meter = new Meter()

  constructor(link: Link, readers: PartitionReaders) {
    this.link = link
    this.readers = readers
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
  }

  committed(by: Claimant, offset: number, now: number): void {
    const own = this.#openOf(by.group)
    if (own.length === 0) return this.adopt(by, offset, now)
    if (own.some(({ group }) => group !== undefined)) return
    const [only, ...others] = own.filter(({ reached }) => reached >= offset)
    if (only !== undefined && others.length === 0) this.settle(only, by.group)
  }

  /**
   * Gives a group the connections that were fetching before it claimed the partition, as those of
   * its members do after the broker has restarted.
   */
  adopt(by: Claimant, offset: number, now: number): void {
    const isKnown = this.#claims.some(
      (one) => one.by.group === by.group && one.isAssigned && isLive(one),
    )
    if (isKnown || this.#openOf(by.group).length > 0) return
    const unclaimed = this.cursors.filter(
      ({ link, source, group, reached }) =>
        link.isOpen &&
        source !== undefined &&
        group === undefined &&
        reached >= offset &&
        mayBeSameClient(link, by.link),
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
    const preferences: readonly ((claim: Claim) => boolean)[] = [
      ({ by }) => by.link === link || by.group === knownGroup,
      (claim) => claim.offset === offset || claim.offset < 0,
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
      other.candidates = other.candidates.filter((one) => one !== claim)
      const { group: left } = other
      if (left !== undefined) this.settle(other, left)
    }
  }

  /** Settles the cursors that kept fetching after all of their other candidates had exited. */
  settleSurvivors(): void {
    for (const cursor of this.cursors) {
      if (cursor.candidates.length < 2 || cursor.hasRivals) continue
      const [only, ...others] = cursor.candidates.filter(
        ({ by }) => by.link.closedAt + EXIT_MS > cursor.fetchedAt,
      )
      if (only !== undefined && others.length === 0) this.settle(cursor, only.by.group)
    }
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
