// Decides whether a recorded event, such as an error or a lost member, is still a problem. The
// problems that are derived from the current state need no such rule.
//
// An event ends 15 minutes after its last occurrence, or earlier in these cases:
// - too-slow and member-lost: the group has committed progress again, or has caught up.
// - commit-beyond-fetched: the same, after a member has joined.
// - client-error: the client has joined the group, the topic was created, or the producer writes to
//   the topic again after a reconnect or after 10 seconds in which all its writes failed.
import type { Finding } from '../../../telemetry/finding.ts'
import { isFenced } from '../../../telemetry/permanent-errors.ts'
import { type LostMember, RECENT_PROBLEM_MS } from '../../../telemetry/problem.ts'
import type { Timed } from '../../../telemetry/recent-events.ts'
import type { Rejection } from '../../../telemetry/report.ts'
import type { Member } from '../../consumers/members.ts'
import { listIn } from './clients.ts'
import type { Assessment } from './status.ts'
import type { Survey } from './survey.ts'

/** With acks=0, a rejected write closes the connection, so a quick reconnect proves nothing. */
const MIN_RESTART_MS = 10_000
/** After an assignment, a reader can keep its old position for this long before it goes back. */
const REFETCH_MS = 5000

/** The time of the occurrence from which each event has recovered. New lag does not undo that. */
const recoveredOccurrences = new WeakMap<object, number>()

export class Recovery {
  readonly #survey: Survey
  readonly #groups: ReadonlyMap<string, Assessment>
  /** The connected members by group, including those that have not noticed their removal. */
  readonly #members = new Map<string, Member[]>()
  /** Converts monotonic times to wall-clock times. */
  readonly #epoch: number

  constructor(survey: Survey, groups: readonly Assessment[]) {
    this.#survey = survey
    this.#groups = new Map(groups.map((one) => [one.group.id, one]))
    this.#epoch = survey.now - survey.tracker.clock.monotonic()
    for (const member of survey.tracker.members.byId.values()) {
      if (member.peer.isOpen) listIn(this.#members, member.group).push(member)
    }
  }

  fromFinding(finding: Finding): boolean {
    const { kind, group, clientId } = finding
    const at = this.#survey.lastTimeOf(finding)
    if (kind === 'too-slow' || kind === 'commit-beyond-fetched') {
      const isBack = kind === 'too-slow' || this.#hasJoined(group!, at)
      return (
        this.#latchRecovery(finding, at, isBack && this.#isWorking(group!, at)) || this.#isOld(at)
      )
    }
    // The detectors withdraw the other findings themselves, unless the client never returns.
    if (!this.#isOld(at)) return false
    const isGone =
      group === undefined ? this.#connectionsOf(clientId).length === 0 : !this.#members.has(group)
    // A later consumer that is stuck too is reported again.
    return kind === 'stuck-on-record' ? this.#latchRecovery(finding, at, isGone) : isGone
  }

  fromLoss(loss: Timed<LostMember>): boolean {
    const { group, timestamp: at } = loss
    const current = new Set(this.#groups.get(group)?.group.members.map(({ memberId }) => memberId))
    // A client may rejoin under a new ID without ever using its old one again.
    const isHanging = this.#members
      .get(group)
      ?.some(({ peer }) => ![...peer.members].some(({ memberId }) => current.has(memberId)))
    return this.#latchRecovery(
      loss,
      at,
      !isHanging && (this.#isWorking(group, at) || this.#isOld(at)),
    )
  }

  fromError(rejection: Rejection): boolean {
    return (
      this.#isOld(rejection.lastAt) ||
      this.#latchRecovery(rejection, rejection.lastAt, this.#hasSucceeded(rejection))
    )
  }

  #hasSucceeded(rejection: Rejection): boolean {
    const { api, client, subject, lastAt, failingSince } = rejection
    const { node, traffic } = this.#survey
    const topic = node.metadata.image().topicsByName.get(subject.topic ?? '')
    // Creating another topic is a remedy only if the name was the error.
    const needsTopic = api === 'CreateTopics' && rejection.error !== 'INVALID_TOPIC_EXCEPTION'
    if (needsTopic && topic === undefined) return this.#wasDeleted(subject.topic, lastAt)
    // The traffic shows more exactly whether a producer writes to this topic again.
    const isWrite = api === 'Produce' && topic !== undefined && !isFenced(rejection)
    const isResolved = node.telemetry?.isResolved(rejection) === true
    if (!isWrite && isResolved) return true
    const clientId = client.id ?? ''
    if (subject.group !== undefined) return this.#hasJoined(subject.group, lastAt, clientId)
    if (topic === undefined) return false
    if (api === 'CreateTopics') return this.#survey.wasCreated(topic.name)
    if (api !== 'Produce') return false
    // The same producer may write other records, and still lose those that are rejected. But if
    // all its writes had failed for a while, a success means that the cause is gone.
    const requested = this.#connectionsOf(clientId).flatMap((one) => one.requestStats)
    const isSameProducer = requested.some((one) => one.api.name === api && one.rejected > 0)
    if (isSameProducer && lastAt - failingSince < MIN_RESTART_MS) return false
    const wasClosed = node.telemetry?.rejections
      .list()
      .some((one) => one.cause === 'acks-zero' && one.client.id === client.id)
    const since = isResolved && !wasClosed ? lastAt : lastAt + MIN_RESTART_MS
    return [...traffic.sources.byId.values()].some(
      ({ identity, writes }) =>
        identity.clientId === clientId && (writes.get(topic.id)?.lastAt ?? 0) > since,
    )
  }

  #wasDeleted(topic: string | undefined, since: number): boolean {
    const deleted = this.#survey.node.telemetry?.deletedTopics.list() ?? []
    return deleted.some(({ name, timestamp }) => name === topic && timestamp > since)
  }

  #hasJoined(group: string, since: number, clientId?: string): boolean {
    return (this.#members.get(group) ?? []).some(
      ({ peer, joinedAt }) =>
        // Wall-clock times are rounded down to milliseconds.
        this.#epoch + joinedAt + 1 >= since && peer.clientId === (clientId ?? peer.clientId),
    )
  }

  /** Rejoining is not enough, because a consumer that is too slow does so in every round. */
  #isWorking(group: string, since: number): boolean {
    const { kind, standings = [] } = this.#groups.get(group) ?? {}
    if (standings.some((one) => one.isCommitting && this.#epoch + one.claim!.committedAt > since)) {
      return true
    }
    // A consumer that does not commit has recovered once it has outlasted its poll interval.
    const now = this.#survey.now - this.#epoch
    const hasLasted = this.#members
      .get(group)
      ?.every((one) => now - one.joinedAt > 2 * one.rebalanceTimeoutMs)
    const isDone = standings.every(({ isCommitting, claim, readers }) => {
      const isSettled = now - (claim?.at ?? 0) > REFETCH_MS
      return (
        isCommitting ||
        readers.every(({ meter }) => meter.records === 0 || (isSettled && meter.lastAt < since))
      )
    })
    return kind === 'caught-up' && (isDone || hasLasted === true)
  }

  #connectionsOf(clientId: string) {
    const all = [...(this.#survey.node.telemetry?.connections ?? [])]
    return all.filter((one) => (one.clientId ?? '') === clientId)
  }

  #isOld(at: number): boolean {
    return this.#survey.now - at >= RECENT_PROBLEM_MS
  }

  #latchRecovery(event: object, at: number, hasRecovered: boolean): boolean {
    if (hasRecovered) recoveredOccurrences.set(event, at)
    return recoveredOccurrences.get(event) === at
  }
}
