// Detects a consumer that loses its group membership because it processes records for too long.
// Only the Java client gives this as its reason for leaving, and only in the classic protocol. In
// all other cases it is inferred from the timing.
//
// An inferred timeout is reported when the consumer contacts its coordinator again. If librdkafka
// keeps fetching, only its commits stop before it leaves and rejoins. That guess ends when the
// consumer disconnects, or does not recur within twice the time that it was busy.
//
// The guess about librdkafka is reported as a problem, but not as a finding.
import type { Problem } from '../../telemetry/problem.ts'
import type { ConsumerListener } from '../consumers/events.ts'
import type { PendingJoin, Member } from '../consumers/members.ts'
import type { Peer } from '../consumers/peer.ts'
import type { Reader } from '../consumers/reader.ts'
import type { Evidence } from './evidence.ts'
import { fixFor } from './fixes.ts'

const JAVA_REASON = 'consumer poll timeout has expired'
/**
 * Tolerances for deciding that a timeout has expired. A client's timer starts and fires at slightly
 * different times than the broker can observe.
 */
const EARLY_FACTOR = 0.9
const MAX_LATE_MS = 1200
/**
 * A consumer that rejoins faster than this has unsubscribed and subscribed again on purpose, unless
 * it has missed heartbeats. In the consumer protocol, librdkafka stops its heartbeats when the poll
 * interval expires, and leaves and rejoins at the next poll.
 */
const MIN_ABSENCE_MS = 100
const MISSED_HEARTBEATS = 2
/** librdkafka commits in the background, by default up to this long after a poll. */
const AUTO_COMMIT_MS = 5000

/** A member's leaving that slow processing would explain. */
interface Departure {
  readonly member: Member
  readonly at: number
  /** The time since the consumer received records or, for a guess, since it made progress. */
  readonly busyMs: number
  /** Whether the consumer kept fetching in the background, so that only its commits stopped. */
  readonly isGuess: boolean
  /** Whether the consumer had stopped sending heartbeats before it left. */
  readonly wasSilent: boolean
}

export class TooSlow implements ConsumerListener {
  readonly #evidence: Evidence
  /** By connection, which stays the same when a consumer rejoins under a new member ID. */
  readonly #departures = new WeakMap<Peer, Departure>()
  /** Guesses are problems but no findings. Each ends with its connection, or at `until`. */
  readonly #guesses = new Map<Peer, { readonly problem: Problem; readonly until: number }>()

  constructor(evidence: Evidence) {
    this.#evidence = evidence
  }

  guesses(): Problem[] {
    const now = this.#evidence.clock.monotonic()
    return [...this.#guesses.values()].flatMap(({ problem, until }) => (now < until ? problem : []))
  }

  disconnected(peer: Peer): void {
    this.#guesses.delete(peer)
  }

  onLeave(member: Member, reason: string | null): void {
    if (member.protocol === 'streams') return
    const at = this.#evidence.clock.monotonic()
    const readers = this.#servedReaders(member)
    const servedAt = readers.reduce((last, reader) => Math.max(last, reader.servedAt), -Infinity)
    if (readers.length === 0 || this.#evidence.isDisturbedSince(servedAt)) return
    const limitMs = member.rebalanceTimeoutMs
    if (reason?.startsWith(JAVA_REASON) === true) {
      return this.#report(member, `left it, because it did not poll for ${seconds(limitMs)}`)
    }
    // The Java client states why it leaves, so any other reason rules out a poll timeout.
    if (reason !== null && member.peer.library === 'java') return
    const isGuess = at - servedAt < limitMs * EARLY_FACTOR
    if (isGuess && !readers.some(hasUncommittedRecords)) return
    const busyMs = at - (isGuess ? progressedAt(member, readers) : servedAt)
    if (busyMs < limitMs * EARLY_FACTOR) return
    // A consumer that has committed everything and leaves much later was idle, not busy.
    if (busyMs > limitMs + MAX_LATE_MS && !readers.some(hasUncommittedRecords)) return
    const wasSilent = at - member.acceptedAt > MISSED_HEARTBEATS * member.heartbeatIntervalMs
    this.#departures.set(member.peer, { member, at, busyMs, isGuess, wasSilent })
  }

  /**
   * Reports a member that rejoins after it appeared to exceed its poll interval. The rejoin rules
   * out a consumer that was simply closed.
   */
  onJoinRequest(peer: Peer, { group, topics }: PendingJoin): void {
    const left = this.#departures.get(peer)
    this.#departures.delete(peer)
    if (left?.member.group !== group) return
    const { member } = left
    if (String(member.topics.toSorted()) !== String(topics.toSorted())) return
    const absentMs = this.#evidence.clock.monotonic() - left.at
    if (absentMs < MIN_ABSENCE_MS && !left.wasSilent) return
    if (this.#evidence.isDisturbedSince(left.at)) return
    if (left.isGuess) return this.#guess(member, left.busyMs + absentMs)
    this.#report(
      member,
      `left it ${seconds(left.busyMs)} after it received records and then rejoined, as ` +
        'clients do when they exceed their poll interval',
    )
  }

  evicted(member: Member): void {
    const { sessionTimeoutMs, acceptedAt } = member
    const now = this.#evidence.clock.monotonic()
    const limitMs = sessionTimeoutMs * EARLY_FACTOR
    if (now - acceptedAt < limitMs) return
    // A consumer that was fetching meanwhile missed its heartbeats for another reason.
    const wasBusy = this.#servedReaders(member).some(
      (reader) =>
        hasUncommittedRecords(reader) &&
        now - reader.activeAt >= limitMs &&
        !this.#evidence.isDisturbedSince(Math.min(reader.servedAt, acceptedAt)),
    )
    if (!wasBusy) return
    this.#report(
      member,
      `was removed from it, because it sent no heartbeat for ${seconds(now - acceptedAt)} while ` +
        `it processed records (session timeout: ${seconds(sessionTimeoutMs)})`,
    )
  }

  #servedReaders({ peer, group, joinedAt }: Member): Reader[] {
    const readers = [...peer.claims].flatMap((one) => one.attribution.readersOf({ peer, group }))
    return readers.filter((reader) => reader.peer.isOpen && reader.servedAt >= joinedAt)
  }

  #guess({ peer, group, rebalanceTimeoutMs }: Member, roundMs: number): void {
    if (peer.library === 'samsa' || peer.isUnchecked) return
    const { clock } = this.#evidence
    const message =
      `Client ${peer.name} is probably too slow for group ${group}: it stopped committing, left ` +
      `and rejoined, as clients do when they exceed their poll interval (${seconds(rebalanceTimeoutMs)}).`
    const kind = 'too-slow'
    const details = { message, fix: fixFor(kind, peer.library), clientId: peer.clientId, group }
    const problem = { kind, severity: 'warning', ...details, timestamp: clock.now() } as const
    this.#guesses.set(peer, { problem, until: clock.monotonic() + 2 * roundMs })
  }

  #report({ peer, group }: Member, what: string): void {
    const message =
      `Client ${peer.name} was too slow for group ${group} and ${what}. ` +
      'Records that it had not committed are delivered again.'
    this.#evidence.report('too-slow', peer, { message, group })
  }
}

/** Returns the earliest time at which the member can last have polled, judging by its commits. */
function progressedAt({ joinedAt }: Member, readers: readonly Reader[]): number {
  const claims = readers.flatMap((reader) => reader.claims)
  return claims.reduce((last, one) => Math.max(last, one.committedAt - AUTO_COMMIT_MS), joinedAt)
}

function hasUncommittedRecords({ claims, servedUpTo }: Reader): boolean {
  return claims.some(({ committedOffset }) => committedOffset < servedUpTo)
}

function seconds(ms: number): string {
  return `${Number((ms / 1000).toFixed(1))} s`
}
