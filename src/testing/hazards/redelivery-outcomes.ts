// Updates the events of the hazard 'redeliver' as the consumer reacts to its removal. The outcome
// goes from 'never-came-back' to 'came-back' to 'redelivered'. HazardEvent describes the fields.
import { errorName, errors } from '../../../protocol/errors.ts'
import type { ClusterView } from './behavior.ts'
import { MAX_EVENTS, type OpenEvent } from './hazard-log.ts'
import type { PartitionRead } from './partition-read.ts'
import {
  type CommitRequest,
  isAssigned,
  isSamePartition,
  offsetIn,
  type Trial,
} from './redelivery-trial.ts'

/** A consumer that has not gone back this long after it rejoined has kept its position. */
const REWIND_MS = 1000

export class RedeliveryOutcomes {
  readonly #cluster: ClusterView
  /** The event of each group whose rejected commit is the group's latest commit. */
  readonly #lastRejected = new Map<string, OpenEvent>()
  /** The redelivered events whose record a commit has included since. */
  readonly #committed = new WeakSet<OpenEvent>()

  constructor(cluster: ClusterView) {
    this.#cluster = cluster
  }

  /** Returns the events that the group's next trial has to keep watching. */
  stillAwaited(trial: Trial): OpenEvent[] {
    const uncommitted = eventsOf(trial).filter((event) => !this.#committed.has(event))
    return uncommitted.slice(-MAX_EVENTS)
  }

  onRejoin({ event }: Trial): void {
    if (event?.outcome === 'never-came-back') event.outcome = 'came-back'
  }

  /** Notes a redelivery if the response contains the event's record. */
  onServed(event: OpenEvent, read: PartitionRead): void {
    if (event.outcome === 'redelivered' || !deliversRecord(read, event)) return
    if (event.deliveredAt !== undefined) event.redeliveredAt = this.#cluster.realTime()
    event.outcome = 'redelivered'
    delete event.keptPosition
  }

  /** Called for each commit of the trial's group, before the coordinator handles it. */
  onCommit(trial: Trial, commit: CommitRequest): void {
    this.#noteCommitAfterRejection(trial)
    for (const event of eventsOf(trial)) {
      if (event.outcome !== 'redelivered' || this.#committed.has(event)) continue
      const offset = offsetIn(commit, event)
      if (offset > event.offset) {
        this.#committed.add(event)
        delete event.lastCommit
      } else if (offset >= 0) {
        event.lastCommit = offset
      }
    }
  }

  /** Called for the response to a commit of the trial's own member. */
  onCommitResponse({ event, member }: Trial, errorCode: number): void {
    if (errorCode === errors.NONE || event?.outcome !== 'never-came-back') return
    event.commitError ??= errorName(errorCode)
    // This holds until the group commits again.
    event.stoppedCommitting = true
    this.#lastRejected.set(member.group, event)
  }

  /** Notes whether the consumer is back, but continues after the record. */
  checkKeptPosition({ event, member: { group }, removedAt, rejoinedAt }: Trial): void {
    if (event?.outcome !== 'came-back') return
    const { members } = this.#cluster
    const owner = members
      .inGroup(group)
      .find((member) => member.since > removedAt && isAssigned(member, event))
    if (owner === undefined) return

    const fetches = members.fetchesOf(group, event)
    if (fetches === undefined || fetches.some(({ from }) => from <= event.offset)) return
    // An earlier Fetch says nothing yet, but within a fetch session no later one needs to follow.
    const hasFetchedSince = fetches.every(({ at }) => at > owner.since)
    const hadTimeToRewind = this.#cluster.now() - rejoinedAt >= REWIND_MS
    if (hasFetchedSince || hadTimeToRewind) event.keptPosition = true
  }

  /** A commit shows that the application is still running, but only once it has rejoined. */
  #noteCommitAfterRejection(trial: Trial): void {
    const rejected = this.#lastRejected.get(trial.member.group)
    if (rejected === undefined) return
    const isStillRemoved = rejected === trial.event && rejected.outcome === 'never-came-back'
    if (!isStillRemoved) delete rejected.stoppedCommitting
  }
}

function eventsOf({ awaited, event }: Trial): readonly OpenEvent[] {
  return event === undefined ? awaited : [...awaited, event]
}

function deliversRecord(read: PartitionRead, event: OpenEvent): boolean {
  const { offset } = event
  if (!isSamePartition(read, event) || read.source.fetchOffset > offset) return false
  return read.batches().some((batch) => batch.baseOffset <= offset && offset <= batch.lastOffset)
}
