// Detects a consumer that loses its group membership because it processes records for too long.
// Only the Java client gives this as its reason for leaving, and only in the classic protocol. In
// all other cases it is inferred from the timing.
import type { Evidence } from './evidence.ts'
import type { Joining, Member } from './members.ts'
import type { Reader, TrackedPartitions } from './partitions.ts'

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

export class TooSlow {
  readonly #evidence: Evidence
  readonly #partitions: TrackedPartitions

  constructor(evidence: Evidence, partitions: TrackedPartitions) {
    this.#evidence = evidence
    this.#partitions = partitions
  }

  left(member: Member, reason: string | null): void {
    if (member.left !== undefined) return
    const at = this.#evidence.clock.monotonic()
    member.left = { at }
    const readers = this.#servedReaders(member)
    const servedAt = readers.reduce((last, reader) => Math.max(last, reader.servedAt), -Infinity)
    if (readers.length === 0 || this.#evidence.isDisturbedSince(servedAt)) return
    const limitMs = member.rebalanceTimeoutMs
    if (reason?.startsWith(JAVA_REASON) === true) {
      return this.#report(member, `left it, because it did not poll for ${seconds(limitMs)}`)
    }
    // The Java client states why it leaves, so any other reason rules out a poll timeout.
    if (reason !== null && member.peer.library === 'java') return
    const busyMs = at - servedAt
    if (busyMs < limitMs * EARLY_FACTOR) return
    // A consumer that has committed everything and leaves much later was idle, not busy.
    if (busyMs > limitMs + MAX_LATE_MS && !readers.some((one) => one.hasUncommittedRecords)) return
    const wasSilent = at - member.acceptedAt > MISSED_HEARTBEATS * member.heartbeatIntervalMs
    member.left = { at, busyMs, wasSilent }
  }

  /**
   * Reports a member that rejoins after it appeared to exceed its poll interval. The rejoin rules
   * out a consumer that was simply closed. Must be called before the member's state is replaced.
   */
  rejoins(member: Member, { topics }: Joining): void {
    const { left } = member
    if (left?.busyMs === undefined) return
    if (member.topics !== null && String(member.topics.toSorted()) !== String(topics?.toSorted())) {
      return
    }
    const absentMs = this.#evidence.clock.monotonic() - left.at
    if (absentMs < MIN_ABSENCE_MS && left.wasSilent !== true) return
    if (this.#evidence.isDisturbedSince(left.at)) return
    this.#report(
      member,
      `left it ${seconds(left.busyMs)} after it received records and then rejoined, as ` +
        'clients do when they exceed their poll interval',
    )
  }

  /** Called when the coordinator rejects the member with UNKNOWN_MEMBER_ID. */
  rejected(member: Member): void {
    const { sessionTimeoutMs, acceptedAt, left } = member
    const now = this.#evidence.clock.monotonic()
    const limitMs = sessionTimeoutMs * EARLY_FACTOR
    if (left !== undefined || now - acceptedAt < limitMs) return
    // A consumer that was fetching meanwhile missed its heartbeats for another reason.
    const wasBusy = this.#servedReaders(member).some(
      (reader) =>
        reader.hasUncommittedRecords &&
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

  #servedReaders({ peer, topics, joinedAt }: Member): Reader[] {
    const readers = this.#partitions.readersOf(peer.clientId, topics)
    return readers.filter((reader) => reader.peer.isOpen && reader.servedAt >= joinedAt)
  }

  #report({ peer, group }: Member, what: string): void {
    const message =
      `Client ${peer.name} was too slow for group ${group} and ${what}. ` +
      'Records that it had not committed are delivered again.'
    this.#evidence.report('too-slow', peer, { message, group })
  }
}

function seconds(ms: number): string {
  return `${Number((ms / 1000).toFixed(1))} s`
}
