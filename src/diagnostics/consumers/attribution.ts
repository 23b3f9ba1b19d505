// Decides which group a reader belongs to. A Fetch request names no group, and most consumers talk
// to their coordinator on another connection. So an assignment, an offset lookup or a commit is a
// *claim* on a partition, and the next reader of a matching client takes it. Claims and readers
// that cannot be told apart share a *pool*, until later requests split it.
//
// If groups with one client ID start to read a partition together, their findings name no group
// until their offsets differ. With more than 32 such groups, the checks that need their fetches are
// skipped.
import { mayBeSameClient, type Peer } from './peer.ts'
import type { Reader } from './reader.ts'

/** A consumer starts to fetch within this time of an offset lookup. Admin clients never do. */
const FIRST_FETCH_MS = 5000
/** The connections of a process that exits are closed within this time. */
const PROCESS_EXIT_WINDOW_MS = 1000
/** No request compares more claims or readers than this. In a larger pool, groups stay unknown. */
export const MAX_COMPARED = 32

export interface Claimant {
  readonly group: string
  /** Empty if the request has none. */
  readonly memberId: string
  /** The connection to the coordinator. */
  readonly peer: Peer
}

/** One consumer's claim on one partition. All times are monotonic. */
export class Claim {
  readonly attribution: Attribution
  by: Claimant
  pool = new Pool()
  /** The time of the last assignment or lookup. */
  at = 0
  isAssigned = false
  /** False once the consumer has disconnected, or the partition has moved to another member. */
  isLive = false
  /** The result of the last offset lookup, which is -1 if the group had no committed offset. */
  resumedAt: number | undefined = undefined
  /** The last offset that was committed during the claim, or -1, and the time of its change. */
  committedOffset = -1
  committedAt = -Infinity

  constructor(attribution: Attribution, by: Claimant) {
    this.attribution = attribution
    this.by = by
    this.pool.claims.add(this)
  }
}

/** Each reader belongs to one of the claims. A reader without a group has a pool without claims. */
export class Pool {
  readonly claims = new Set<Claim>()
  readonly readers = new Set<Reader>()
  liveClaims = 0
  openReaders = 0
  /** Whether some of the readers may have no group. */
  hasRivals = false

  /** Whether one of the consumers has yet to fetch. */
  get isVacant(): boolean {
    return this.liveClaims > this.openReaders
  }

  get isCrowded(): boolean {
    return this.claims.size > MAX_COMPARED
  }

  /** Moves claims and readers from their pools into this one. */
  take(claims: Iterable<Claim>, readers: Iterable<Reader>): this {
    for (const claim of claims) {
      claim.pool.claims.delete(claim)
      claim.pool.liveClaims -= Number(claim.isLive)
      claim.pool = this
      this.claims.add(claim)
      this.liveClaims += Number(claim.isLive)
    }
    for (const reader of readers) {
      if (reader.pool.readers.delete(reader)) reader.pool.openReaders -= Number(reader.isOpen)
      reader.pool = this
      this.readers.add(reader)
      this.openReaders += Number(reader.isOpen)
    }
    return this
  }
}

/** The claims on one partition. */
export class Attribution {
  /** By group. A claim stays until its consumer has closed all its connections. */
  readonly #claims = new Map<string, readonly Claim[]>()
  /** By client ID: the vacant pools, and the open readers that started without a claim. */
  readonly #vacantPools = new Index<Pool>()
  readonly #unclaimedReaders = new Index<Reader>()

  claimsOf(group: string): readonly Claim[] {
    return this.#claims.get(group) ?? []
  }

  /** Returns the claim of the member that has the partition. */
  ownerOf(group: string): Claim | undefined {
    for (const claim of this.claimsOf(group)) if (claim.isAssigned && claim.isLive) return claim
    return undefined
  }

  /** Returns the client's readers that may belong to the group, unless there are too many. */
  readersOf({ group, peer }: Omit<Claimant, 'memberId'>): Reader[] {
    const readers = this.#unclaimedReadersOf(peer).filter(({ pool }) => pool.claims.size === 0)
    for (const { by, pool } of this.claimsOf(group)) {
      if (pool.isCrowded || !mayBeSameClient(by.peer, peer)) continue
      for (const reader of pool.readers) readers.push(reader)
    }
    return readers
  }

  assigned(by: Claimant, now: number): void {
    const claim = this.#claim(by, now)
    claim.isAssigned = true
    for (const other of this.claimsOf(by.group)) if (other !== claim) this.release(other)
  }

  lookedUp(by: Claimant, offset: number, now: number): void {
    // A lookup may also come from an admin client, or from another connection of the member.
    const claim = this.ownerOf(by.group) ?? this.#claim(by, now)
    if (!mayBeSameClient(claim.by.peer, by.peer)) return
    claim.resumedAt = offset
    claim.at = now
  }

  /** The connection of a transactional producer says nothing about the group's readers. */
  committed(by: Claimant, offset: number, isTransactional: boolean, now: number): void {
    if (!isTransactional) this.adopt(by, offset, now)
    for (const claim of this.claimsOf(by.group)) {
      if (claim.committedOffset !== offset) claim.committedAt = now
      claim.committedOffset = offset
      const { pool } = claim
      if (isTransactional || pool.isCrowded || (pool.claims.size === 1 && !pool.hasRivals)) continue
      if (!claim.by.peer.isOpen && !claim.isAssigned) this.#renew(claim, by)
      // A consumer may commit its position before its own connection has fetched.
      if (pool.isVacant) continue
      // If only N readers have reached an offset that N groups have committed, they are theirs.
      const claims = [...pool.claims].filter((one) => one.isLive && one.committedOffset >= offset)
      const readers = [...pool.readers].filter((one) => one.isOpen && one.reached >= offset)
      if (claims.length > 0 && claims.length === readers.length) this.#split(pool, claims, readers)
    }
  }

  /**
   * Gives a group the readers that were fetching before it claimed the partition, as those of its
   * members do after the broker has restarted.
   */
  adopt(by: Claimant, offset: number, now: number): void {
    if (this.#unclaimedReaders.isEmpty) return
    for (const { pool } of this.claimsOf(by.group)) if (pool.openReaders > 0) return
    const owner = this.ownerOf(by.group)
    const strays = this.#unclaimedReadersOf(by.peer).filter(
      ({ group, reached, deliveries, servedAt }) => {
        if (group !== undefined) return false
        if (owner === undefined && by.memberId !== '') return reached >= offset
        // An admin client or a member that has not fetched yet may commit too, so the reader must
        // have received the committed record.
        const isProgress = !owner || (offset > (owner.resumedAt ?? -1) && servedAt > owner.at)
        return isProgress && deliveries.count(offset - 1) > 0
      },
    )
    if (strays.length === 0) return
    const claim = this.#claim(by, now)
    claim.isAssigned = by.memberId !== ''
    const pool = mergePools([claim.pool, ...strays.map((one) => one.pool)])
    pool.hasRivals = pool.openReaders > pool.liveClaims
  }

  /** Returns the pool for a connection that starts to fetch the partition at `offset`. */
  poolFor(peer: Peer, offset: number, now: number): Pool {
    const known = peer.readsFor === undefined ? undefined : this.ownerOf(peer.readsFor)
    if (known !== undefined && mayBeSameClient(known.by.peer, peer)) return known.pool
    let pools: Pool[] = []
    for (const pool of this.#vacantPools.get(peer.clientId)) {
      const isExpected = (one: Claim): boolean => one.isAssigned || now - one.at <= FIRST_FETCH_MS
      if (pool.isVacant && mayHave(pool, isExpected)) pools.push(pool)
      else this.#vacantPools.delete(peer.clientId, pool)
    }
    if (pools.length > MAX_COMPARED) return mergePools(pools)
    const having = (fits: (claim: Claim) => boolean): Pool[] =>
      pools.filter((pool) => mayHave(pool, fits))
    pools = having(({ by }) => mayBeSameClient(by.peer, peer))
    if (pools.length < 2) return pools[0] ?? new Pool()
    // If no group has committed this offset, any of them may have moved there with a seek.
    const isResuming = having(({ resumedAt }) => resumedAt === offset).length > 0
    const preferences: readonly ((claim: Claim) => boolean)[] = [
      ({ by }) => by.peer === peer || by.group === peer.readsFor,
      ({ resumedAt = -1 }) => !isResuming || resumedAt === offset || resumedAt < 0,
      ({ isAssigned }) => isAssigned,
    ]
    for (const fits of preferences) if (having(fits).length > 0) pools = having(fits)
    return mergePools(pools)
  }

  opened(reader: Reader): void {
    reader.pool.take([], [reader])
    if (reader.pool.claims.size === 0) this.#unclaimedReaders.add(reader.peer.clientId, reader)
  }

  closed(reader: Reader): void {
    reader.isOpen = false
    reader.pool.openReaders--
    this.#unclaimedReaders.delete(reader.peer.clientId, reader)
    this.#updateVacantIndex(reader.pool, reader.peer)
    for (const claim of reader.claims) if (!claim.isLive) this.release(claim)
  }

  /** Ends a claim. Its readers keep their group. */
  release(claim: Claim): void {
    const { pool, by } = claim
    pool.liveClaims -= Number(claim.isLive)
    claim.isLive = false
    this.#updateVacantIndex(pool, by.peer)
    if (by.peer.isOpen) return
    const isExcess = pool.claims.size > MAX_COMPARED + 1
    if (isExcess) pool.claims.delete(claim)
    if (!pool.isCrowded && pool.openReaders > pool.liveClaims) return
    const others = this.claimsOf(by.group).filter((one) => one !== claim)
    if (others.length > 0) this.#claims.set(by.group, others)
    else this.#claims.delete(by.group)
  }

  /** Records that a reader belongs to a group, if that is one of its candidates. */
  settle(reader: Reader, group: string): void {
    const claims = reader.claims.filter(({ by }) => by.group === group)
    if (claims.length === 1) this.#split(reader.pool, claims, [reader])
  }

  /**
   * Takes an open reader from claims that have turned out to be those of other services. It looks
   * for a claim again, as do the readers that it may have displaced. Returns whether it has moved.
   */
  correct(reader: Reader, now: number): boolean {
    const { peer, pool, claims } = reader
    if (!reader.isOpen || claims.length === 0) return false
    if (claims.some(({ by }) => mayBeSameClient(by.peer, peer))) return false
    peer.readsFor = undefined
    new Pool().take([], [reader])
    this.#updateVacantIndex(pool, peer)
    this.#unclaimedReaders.add(peer.clientId, reader)
    const strays = this.#unclaimedReaders.get(peer.clientId)
    for (const stray of strays.size > MAX_COMPARED ? [reader] : strays) {
      if (stray.pool.claims.size > 0 || !(stray.peer.service || stray.peer.isServicePending))
        continue
      this.poolFor(stray.peer, stray.startOffset, now).take([], [stray])
      if (stray.pool.claims.size > 0) this.#unclaimedReaders.delete(peer.clientId, stray)
    }
    return true
  }

  /** Settles a reader that kept fetching after all of its other candidates had exited. */
  settleSurvivor(reader: Reader): void {
    const { pool, claims, activeAt } = reader
    if (pool.hasRivals) return
    const alive = claims.filter(({ by }) => by.peer.closedAt + PROCESS_EXIT_WINDOW_MS > activeAt)
    if (alive.length === 1) this.#split(pool, alive, [reader])
    // A claimant that was no member, and has left, may have been an admin client.
    else if (claims.length === 1) pool.hasRivals = claims[0]!.by.memberId === ''
  }

  /** Forgets the offsets, because the partition was emptied. */
  restart(): void {
    for (const claim of [...this.#claims.values()].flat()) {
      claim.resumedAt = undefined
      claim.committedOffset = -1
    }
  }

  #split(pool: Pool, claims: readonly Claim[], readers: readonly Reader[]): void {
    if (claims[0]!.pool !== pool || (claims.length === pool.claims.size && !pool.hasRivals)) return
    // A reader that closed before one of these opened may be its predecessor. It stays undecided.
    const earlier = [...pool.readers].filter(({ peer }) =>
      readers.some((one) => peer.closedAt < one.peer.openedAt),
    )
    const undecided = new Pool().take([], earlier)
    for (const claim of pool.claims) undecided.claims.add(claim)
    for (const part of [new Pool().take(claims, readers), pool])
      this.#updateVacantIndex(part, readers[0]!.peer)
  }

  #claim(by: Claimant, now: number): Claim {
    // A claim outlasts its connection to the coordinator only if its reader is still connected.
    const isSame = ({ by: { peer } }: Claim): boolean =>
      peer === by.peer || (!peer.isOpen && by.memberId !== '' && mayBeSameClient(peer, by.peer))
    const claim = this.claimsOf(by.group).find(isSame) ?? new Claim(this, by)
    claim.at = now
    this.#renew(claim, by.memberId === '' ? claim.by : by)
    return claim
  }

  #renew(claim: Claim, by: Claimant): void {
    claim.by = by
    claim.pool.liveClaims += Number(!claim.isLive)
    claim.isLive = true
    by.peer.claims.add(claim)
    const claims = this.claimsOf(by.group)
    if (!claims.includes(claim)) this.#claims.set(by.group, claims.concat(claim))
    this.#updateVacantIndex(claim.pool, by.peer)
    // A response may be completed after its connection has closed.
    if (!by.peer.isOpen) this.release(claim)
  }

  #updateVacantIndex(pool: Pool, { clientId }: Peer): void {
    if (pool.isVacant) this.#vacantPools.add(clientId, pool)
    else this.#vacantPools.delete(clientId, pool)
  }

  #unclaimedReadersOf(peer: Peer): Reader[] {
    const strays = this.#unclaimedReaders.get(peer.clientId)
    if (strays.size === 0 || strays.size > MAX_COMPARED) return []
    return [...strays].filter((reader) => mayBeSameClient(reader.peer, peer))
  }
}

function mayHave(pool: Pool, fits: (claim: Claim) => boolean): boolean {
  if (pool.isCrowded) return true
  for (const claim of pool.claims) if (claim.isLive && fits(claim)) return true
  return false
}

/** Moves the smaller pools into the largest, so that a claim rarely moves twice. */
function mergePools(pools: readonly Pool[]): Pool {
  const largest = pools.reduce((max, one) => (one.claims.size > max.claims.size ? one : max))
  for (const pool of pools) if (pool !== largest) largest.take(pool.claims, pool.readers)
  return largest
}

const NONE: ReadonlySet<never> = new Set()

/** Sets of values by key. It keeps no empty sets. */
class Index<Value> {
  readonly #sets = new Map<string, Set<Value>>()

  get isEmpty(): boolean {
    return this.#sets.size === 0
  }

  get(key: string): ReadonlySet<Value> {
    return this.#sets.get(key) ?? NONE
  }

  add(key: string, value: Value): void {
    this.#sets.set(key, (this.#sets.get(key) ?? new Set<Value>()).add(value))
  }

  delete(key: string, value: Value): void {
    const set = this.#sets.get(key)
    if (set?.delete(value) === true && set.size === 0) this.#sets.delete(key)
  }
}
