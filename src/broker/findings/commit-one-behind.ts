// Detects a group member that commits the offset of the record that it has processed, instead of
// the next offset. A single commit never shows this, because a correct consumer may still be
// processing that record, or may have stopped before its last commit. The warning needs two signs:
//
// - The member committed the partition's last record, and then nothing for a while.
// - The member committed only the first record that it received, and then a later offset.
// - The member's latest commit is the partition's last record. This counts once for all partitions.
//
// One commit of the end of a partition disproves it for the whole group and topic. So does a
// consumer that adds 1 when it resumes, because it would skip a record if it followed the advice.
import type { Connection } from '../../net/connection.ts'
import type { Warning } from '../../telemetry/finding.ts'
import type { Evidence } from './evidence.ts'
import { fixFor } from './fixes.ts'
import type { MemberCommit } from './member-commit.ts'
import type { Reader, TrackedPartition } from './partitions.ts'
import type { Peer } from './peer.ts'

const MIN_SIGNS = 2
/** A commit that stands for this long is not followed by that of a record in progress. */
const SETTLED_MS = 1000
/** The maximum number of (group, topic) pairs to track. */
const MAX_SUBSCRIPTIONS = 1000
/** The maximum number of members to track for each pair. The oldest is dropped. */
const MAX_MEMBERS = 16
/** The maximum number of client IDs whose library is remembered. The oldest is dropped. */
const MAX_CLIENTS = 1000

export type Software = Pick<Connection, 'softwareName' | 'softwareVersion'>

/** A committed offset that a client has looked up, but has not started to fetch from. */
interface Resumption {
  readonly clientId: string
  readonly group: string
  readonly offset: number
}

interface LatestCommit {
  readonly offset: number
  /** The monotonic time at which the offset was first committed. */
  readonly at: number
  readonly timestamp: number
  readonly isLastRecord: boolean
  readonly isFirstRecord: boolean
}

interface Committer {
  readonly peer: Peer
  readonly group: string
  readonly latest: Map<TrackedPartition, LatestCommit>
  /** The number of signs among the commits that later commits have replaced. */
  signs: number
}

export class CommitOneBehind {
  readonly #evidence: Evidence
  /** The members by group and topic, then by member ID. Null if the group commits correctly. */
  readonly #subscriptions = new Map<string, Map<string, Committer> | null>()
  /** The clients whose library adds 1. It names itself only on its bootstrap connection. */
  readonly #addingClients = new Set<string>()
  #resumptions = new WeakMap<TrackedPartition, Resumption>()

  constructor(evidence: Evidence) {
    this.#evidence = evidence
  }

  connected({ clientId }: Peer, software: Software): void {
    if (!addsOneOnResume(software)) return
    const clients = this.#addingClients.add(clientId)
    if (clients.size > MAX_CLIENTS) clients.delete(clients.values().next().value!)
  }

  /** Called when a client has looked up a committed offset, which is -1 if there is none. */
  resumes({ clientId }: Peer, group: string, partition: TrackedPartition, offset: number): void {
    this.#resumptions.set(partition, { clientId, group, offset })
  }

  /** Called for a connection's first Fetch from a partition. */
  startsAt({ peer, partition }: Reader, fetchOffset: number): void {
    const resumption = this.#resumptions.get(partition)
    if (resumption?.clientId !== peer.clientId) return
    this.#resumptions.delete(partition)
    if (resumption.offset < 0 || fetchOffset !== resumption.offset + 1) return
    const key = `${partition.topic}:${resumption.group}`
    if (this.#subscriptions.has(key) || this.#subscriptions.size < MAX_SUBSCRIPTIONS) {
      this.#subscriptions.set(key, null)
    }
  }

  committed(commit: MemberCommit): void {
    if (this.#addingClients.has(commit.peer.clientId)) return
    const { group, partition, offset, isAlone, readers } = commit
    const key = `${partition.topic}:${group}`
    const known = this.#subscriptions.get(key)
    if (known === null) return
    if (known === undefined && this.#subscriptions.size >= MAX_SUBSCRIPTIONS) return
    const { lastRecordOffset } = partition
    // Frameworks commit the initial position before any record arrives, which disproves nothing.
    const isEnd = readers.length > 0 && lastRecordOffset >= 0 && offset > lastRecordOffset
    const members = isEnd ? null : (known ?? new Map())
    this.#subscriptions.set(key, members)
    if (members === null) return
    const committer = committerOf(members, commit)
    const previous = committer.latest.get(partition)
    if (previous?.offset === offset) return
    const { clock } = this.#evidence
    const at = clock.monotonic()
    if (previous !== undefined && offset > previous.offset) {
      if (previous.isFirstRecord || this.#hasSettled(previous, at)) committer.signs++
    }
    const received = readers.filter(({ servedUpTo }) => servedUpTo > offset)
    committer.latest.set(partition, {
      offset,
      at,
      timestamp: clock.now(),
      // The last record of a transaction may have been aborted, and then nobody receives it.
      isLastRecord:
        offset === lastRecordOffset && !partition.isLastInTransaction && received.length > 0,
      // A commit of all positions includes partitions whose records are still buffered.
      isFirstRecord: isAlone && received.some(({ firstServedFrom }) => firstServedFrom === offset),
    })
  }

  *warnings(): Generator<Warning> {
    for (const members of this.#subscriptions.values()) {
      for (const committer of members?.values() ?? []) {
        const warning = this.#warningFor(committer)
        if (warning !== undefined) yield warning
      }
    }
  }

  clear(): void {
    this.#subscriptions.clear()
    this.#resumptions = new WeakMap()
  }

  #warningFor({ peer, group, latest, signs }: Committer): Warning | undefined {
    const behind = [...latest].filter(
      // A consumer that goes back to a record has failed to process it, and rightly commits it.
      ([{ readers }, { isLastRecord }]) =>
        isLastRecord &&
        !readers.some((one) => one.hasRewound && one.peer.clientId === peer.clientId),
    )
    if (behind[0] === undefined) return undefined
    const until = Math.min(peer.closedAt, this.#evidence.clock.monotonic())
    const settled = behind.filter(([, commit]) => this.#hasSettled(commit, until)).length
    if (signs + Math.min(behind.length, settled + 1) < MIN_SIGNS) return undefined
    const [{ topic, index }, { offset, timestamp }] = behind[0]
    return {
      kind: 'commit-one-behind',
      message:
        `The commits of client ${peer.name} for group ${group} stay one record behind. It ` +
        `received the record at offset ${offset} of ${topic}-${index}, and committed ${offset} ` +
        `instead of ${offset + 1}. After each restart or rebalance, the group will process its ` +
        'last record again.',
      fix: fixFor('commit-one-behind', peer.library),
      clientId: peer.clientId,
      group,
      topic,
      partition: index,
      offset,
      timestamp,
    }
  }

  #hasSettled({ isLastRecord, at }: LatestCommit, until: number): boolean {
    return isLastRecord && until - at >= SETTLED_MS && !this.#evidence.isDisturbedSince(at)
  }
}

/** Version 1.22 of @platformatic/kafka adds 1, and version 1.27 commits the next offset instead. */
function addsOneOnResume({ softwareName, softwareVersion }: Software): boolean {
  if (softwareName !== 'platformatic-kafka') return false
  const [major, minor = 0] = softwareVersion.split('.').map(Number)
  return major === 0 || (major === 1 && minor < 27)
}

function committerOf(
  members: Map<string, Committer>,
  { peer, group, memberId }: MemberCommit,
): Committer {
  const known = members.get(memberId)
  if (known !== undefined) return known
  if (members.size >= MAX_MEMBERS) members.delete(members.keys().next().value!)
  const committer: Committer = { peer, group, latest: new Map(), signs: 0 }
  members.set(memberId, committer)
  return committer
}
