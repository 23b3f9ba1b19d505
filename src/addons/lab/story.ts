// Narrates events for the learner, such as leader changes and their causes, replicated records and
// lost records.
import { isAborted } from './aborted.ts'
import { type Action, describeAction } from './acts.ts'
import { type Concepts, EVERYTHING, showsLog } from './concepts.ts'
import { controllerOf } from './cluster-facts.ts'
import type { LabEvent } from './events.ts'
import {
  processingStatusOf,
  groupsIn,
  offsetsPartitionOf,
  isAlive,
  leadersLog,
} from './group-facts.ts'
import { t, translated } from './language.ts'
import { hasCopy, isLost, matchesWrite, lostFrom } from './loss.ts'
import {
  type Change,
  type ClientRow,
  type GroupRow,
  type LogRow,
  type NodeRow,
  type PartitionRow,
  type RecordRow,
  type Tables,
  type View,
  type WriteRow,
  isInternal,
  isRejected,
  METADATA,
  UNREACHED,
} from './tables.ts'
import { describeSeek } from './seek.ts'

export interface Moment {
  readonly at: number
  readonly text: string
  readonly tone: Tone
  /** Whether the event is important enough to stay in the caption, such as a leader change. */
  readonly isNews: boolean
}

type Tone = 'act' | 'good' | 'bad' | 'plain'

/** Narrates an event, using only the given concepts. `view` is the state after the event. */
export function momentsOf(event: LabEvent, view: View, concepts = EVERYTHING): Moment[] {
  const { act, at, changes } = event
  const moments: Moment[] = []
  const report: Report = (text, tone = 'plain', isNews = false) => {
    moments.push({ at, text, tone, isNews })
  }
  report.concepts = concepts
  if (act !== undefined && act.do !== 'nothing')
    report(t`You: ${describeWithTopic(act, view, concepts)}`, 'act')
  if (act?.do === 'tear' && !changes.some(({ table }) => table === 'batches')) {
    report(t`Node ${act.node} had no unflushed batch, so no write was torn`)
  }
  for (const change of changes) {
    const narrate = NARRATORS[change.table] as Narrator | undefined
    narrate?.(change, view, report)
  }
  return moments
}

/** Describes an action. A write names its topic if there is more than one topic. */
function describeWithTopic(act: Action, view: View, concepts: Concepts): string {
  const words = describeAction(act, concepts)
  if (act.do !== 'write') return words
  const topics = [...view.partitions.values()].map(({ topic }) => topic)
  const hasOthers = topics.some((topic) => topic !== act.topic && !isInternal(topic))
  return hasOthers ? t`${words}, to ${act.topic}` : words
}

interface Report {
  (text: string, tone?: Tone, isNews?: boolean): void
  concepts: Concepts
}
type Narrator = (change: Change, view: View, report: Report) => void
type Rows<Name extends keyof Tables> = {
  readonly key: string
  readonly before: Tables[Name] | undefined
  readonly after: Tables[Name] | undefined
}

const NARRATORS: Partial<Record<keyof Tables, unknown>> = {
  nodes: ({ key, before, after }: Rows<'nodes'>, view: View, report: Report): void => {
    if (before === undefined || after === undefined) return
    narrateNode(key, [before, after], view, report)
  },
  partitions: ({ key, before, after }: Rows<'partitions'>, view: View, report: Report): void => {
    if (after === undefined) return
    if (isInternal(key)) {
      if (after.leader !== before?.leader) narrateCoordinator(after, view, report)
    } else if (before !== undefined) narratePartition(key, [before, after], view, report)
    else if (after.leader < 0) report(t`Partition ${key} was created, but has no leader`, 'bad')
    else report(t`Partition ${key} was created with node ${after.leader} as its leader`)
  },
  logs: ({ key, before, after }: Rows<'logs'>, view: View, report: Report): void => {
    const [, name = ''] = key.split('/')
    if (isInternal(name) || before === undefined || after === undefined) return
    if (after.unsynced === undefined) narrateLog(key, [before, after], view, report)
    else narratePowerLoss(key, Object.values(after.unsynced), view, report)
  },
  records: ({ key, before, after }: Rows<'records'>, view: View, report: Report): void => {
    if (before === undefined) return
    const [node, name, offset] = key.split('/')
    if (!showsLog(report.concepts, view, Number(node), name!)) return
    if (name !== METADATA) return narrateRemovedRecord(key, before, after, { view, report })
    if (!report.concepts.has('elections')) return
    // A snapshot replaces the records before the log start offset.
    if (Number(offset) < (view.logs.get(`${node}/${name}`)?.start ?? 0)) return
    report(
      t`Node ${node} truncated the uncommitted record ${valueOf(before)} of term ${before.epoch} from its metadata log`,
      'bad',
      true,
    )
  },
  batches: ({ key, after }: Rows<'batches'>, _view: View, report: Report): void => {
    if (after?.isTorn !== true) return
    const [node, name] = key.split('/')
    report(
      t`Only a part of the last batch of ${name} reached the disk of node ${node}`,
      'bad',
      true,
    )
  },
  files: ({ key, before, after }: Rows<'files'>, _view: View, report: Report): void => {
    if (after?.recovery === undefined || before?.recovery !== undefined) return
    const [node, name] = key.split('/')
    const { position } = after.recovery
    report(
      t`Node ${node} found a batch with a wrong CRC in ${name}, and truncated the segment at position ${position}`,
      'good',
      true,
    )
  },
  writes: ({ before, after }: Rows<'writes'>, _view: View, report: Report): void => {
    if (after !== undefined) narrateWrite(before, after, report)
  },
  requests: ({ after }: Rows<'requests'>, _view: View, report: Report): void => {
    if (after === undefined || after.state === 'sent') return
    const what = translated(after.what)
    if (after.error === null) report(t`Done: ${what}`, 'good')
    else report(t`Kafka rejected the request to ${what}: ${translated(after.error)}`, 'bad', true)
  },
  lost: ({ after }: Rows<'lost'>, _view: View, report: Report): void => {
    if (after === undefined) return
    report(t`The message “${translated(after.text)}” was lost because its connection broke`, 'bad')
  },
  groups: ({ key, after }: Rows<'groups'>, _view: View, report: Report): void => {
    const isFirst = after?.generation === 0 || Object.keys(after?.members ?? {}).length === 0
    if (after !== undefined && !isFirst && report.concepts.has('groups'))
      report(t`Group ${key} has a new partition assignment: ${describeAssignment(after)}`)
  },
  clients: ({ before, after }: Rows<'clients'>, view: View, report: Report): void => {
    if (before !== undefined && after !== undefined) narrateClient([before, after], view, report)
  },
  work: ({ key, before, after }: Rows<'work'>, _view: View, report: Report): void => {
    if (after === undefined || after.times <= (before?.times ?? 0)) return
    const [group] = key.split('/')
    const what = valueOf(after)
    if (after.times > 1)
      report(t`Duplicate: group ${group} has now processed ${what} ${after.times} times`, 'bad')
    else if (after.isOvertaken) {
      report(
        t`Out of order: group ${group} processed ${what} after a newer record with the same key`,
        'bad',
        true,
      )
    }
  },
}

function narrateWrite(before: WriteRow | undefined, after: WriteRow, report: Report): void {
  const what = valueOf(after)
  const why = translated(after.error ?? '')
  // The error is retriable, so the write is still pending.
  const isNew = after.error !== before?.error || after.isQueued !== before.isQueued
  if (after.state === 'sending' && after.error !== null && isNew) {
    if (after.isQueued) report(t`The producer has not delivered ${what} yet, and keeps trying`)
    else if (after.error === UNREACHED)
      report(t`The producer got no response for ${what} and is retrying`)
    else if (why === 'LEADER_NOT_AVAILABLE')
      report(t`The producer knows no leader for ${what} and is retrying`)
    else if (!isRejected(after)) report(t`The producer got ${why} for ${what} and is retrying`)
    else report(t`${what} was rejected: ${why}. The producer is retrying`, 'bad', true)
  }
  if (after.state === before?.state) return
  if (after.state === 'acknowledged') {
    if (after.acks === '0')
      report(t`The producer sent ${what} with acks=0, so it does not wait for an acknowledgment`)
    else report(t`The producer received the acknowledgment for ${what}`, 'good')
  }
  if (after.state !== 'failed') return
  if (after.error !== UNREACHED) report(t`Writing ${what} failed: ${why}`, 'bad', true)
  else
    report(
      t`The producer gave up on ${what} without a response. The record may still have been written`,
      'bad',
      true,
    )
}

function narrateClient(
  [before, after]: readonly [ClientRow, ClientRow],
  view: View,
  report: Report,
): void {
  const { name, settings, state } = after
  if (after.kind === 'producer' && state !== before.state) {
    if (state === 'committed')
      report(
        t`Transaction ${name} is committed. read_committed consumers get its records once the last stable offset has passed them`,
        'good',
      )
    if (state === 'aborted')
      report(t`Transaction ${name} is aborted, so read_committed consumers skip its records`)
    if (state === 'failed')
      report(t`Transaction ${name} failed. Begin a new transaction`, 'bad', true)
  }
  if (Object.keys(after.table ?? {}).length > 0) {
    for (const [partition, next] of Object.entries(after.reads)) {
      if (partition in before.reads) continue
      const text = t`${name} restored its table from the changelog, and resumes reading ${partition} at offset ${next}`
      report(text, 'good', true)
    }
  }
  if (settings === undefined) return
  for (const [partition, seek] of Object.entries(after.seeks ?? {})) {
    if (seek.at !== before.seeks?.[partition]?.at)
      report(`${name}, ${partition}: ${describeSeek(seek)}`, 'plain', true)
  }
  if (isAlive(before) && !isAlive(after)) narrateSkipped(name, view, report)
  if ((after.overruns ?? 0) > (before.overruns ?? 0)) {
    const ms = after.exceededMs
    report(
      t`${name} did not poll within max.poll.interval.ms (${ms} ms), so it left its group`,
      'bad',
      true,
    )
  }
  if ((after.refusedCommits ?? 0) > (before.refusedCommits ?? 0)) {
    report(
      t`The coordinator rejected the offset commit of ${name}, which is no longer a group member`,
      'bad',
      true,
    )
  }
  for (const [partition, next] of Object.entries(after.reads)) {
    if (partition in before.reads) continue
    const committed = after.committed?.[partition]
    if (!report.concepts.has('commits') || (committed !== undefined && committed !== next)) {
      report(t`${name} starts reading ${partition} at offset ${next}`)
    } else if (committed !== undefined && committed < (leadersLog(view, partition)?.start ?? 0)) {
      report(
        t`${name} resets its position in ${partition} because the committed offset is no longer in the log`,
        'bad',
      )
    } else if (committed !== undefined) {
      report(t`${name} starts reading ${partition} at offset ${next}, the group's committed offset`)
    } else if (settings.startsAt === 'latest') {
      report(
        t`${name} started reading ${partition} at the log end (offset ${next}) because the group had no committed offset yet`,
      )
    } else
      report(
        t`${name} started reading ${partition} at the earliest offset because the group had no committed offset yet`,
      )
  }
}

function narrateSkipped(name: string, view: View, report: Report): void {
  const count = [...view.work].filter(([place, row]) => {
    return row.heldBy === name && processingStatusOf(view, place, row) === 'missed'
  }).length
  if (count === 0) return
  const text =
    count === 1
      ? t`${name} committed a record that it never processed, so its group skips that record`
      : t`${name} committed ${count} records that it never processed, so its group skips them`
  report(text, 'bad', true)
}

function narrateCoordinator(partition: PartitionRow, view: View, report: Report): void {
  if (!report.concepts.has('coordinator')) return
  for (const group of groupsIn(view)) {
    if (offsetsPartitionOf(view, group) !== partition) continue
    if (partition.leader < 0) report(t`Group ${group} has no coordinator`, 'bad')
    else
      report(
        t`Node ${partition.leader} is the coordinator of group ${group}`,
        'plain',
        partition.epoch > 0,
      )
  }
}

function narrateNode(
  id: string,
  [before, after]: readonly [NodeRow, NodeRow],
  view: View,
  report: Report,
): void {
  if (after.state === 'running' && before.state === 'starting')
    report(t`Node ${id} is ready to serve clients`, 'good')
  if (after.state === 'failed' && before.state !== 'failed')
    report(t`Node ${id} stopped after a fatal error`, 'bad')
  if (!report.concepts.has('elections')) return
  const { failedVotes = 0, votes } = after
  if (failedVotes > (before.failedVotes ?? 0)) narrateFailedRound(id, before, view, report)
  // A starting node also requests votes until it discovers the controller, which is not news.
  const isExpected = after.state === 'starting' && controllerOf(view) !== undefined
  if (votes !== undefined && before.votes === undefined && !isExpected) {
    report(t`Node ${id} cannot reach a controller, so it asks for pre-votes`)
  }
  if (after.role === before.role) return
  if (after.role === 'candidate') {
    report(t`Node ${id} is a candidate in term ${after.epoch} and asks for votes`)
  }
  if (after.role === 'leader') {
    const term = after.epoch
    report(t`Node ${id} was elected controller by a majority in term ${term}`, 'good', true)
  }
  if (after.role === 'resigned' && after.state === 'running') {
    if (after.hasLostMajority === true)
      report(t`Node ${id} lost contact with the majority and resigned as controller`, 'bad', true)
    // A node also resigns when it resumes after a full disk.
    else report(t`Node ${id} resigned as controller`, 'bad', true)
  }
}

/** Narrates a pre-vote or an election that has timed out. `round` is the node just before that. */
function narrateFailedRound(id: string, round: NodeRow, view: View, report: Report): void {
  const got = round.votes?.granted.length ?? 1
  const all = view.nodes.size
  const rejecters = (round.votes?.rejected ?? []).map((one) => view.nodes.get(String(one))!)
  const isFirst = (round.failedVotes ?? 0) === 0
  if (round.role === 'candidate') {
    const voters = [...view.nodes.values()].filter(({ epoch }) => epoch === round.epoch)
    const choices = voters.map(({ votedFor }) => votedFor).filter((one) => one >= 0)
    const isSplit = choices.length > 1 && new Set(choices).size === choices.length
    if (rejecters.length === 0)
      report(t`Node ${id} got ${got} of ${all} votes, because no other node responded`)
    else if (isSplit && voters.every(({ leader }) => leader < 0))
      report(
        t`Node ${id} got ${got} of ${all} votes. The vote was split, so this election has no winner`,
      )
    else report(t`Node ${id} got ${got} of ${all} votes`)
  } else if (controllerOf(view) === undefined) {
    report(
      t`Node ${id} got ${got} of ${all} pre-votes. Without a majority, no metadata can be committed`,
      'bad',
      isFirst,
    )
  } else if (isFirst && rejecters.every(({ leader }) => leader >= 0)) {
    // The cluster keeps working, so narrate only the node's first failed round.
    const text =
      rejecters.length > 0
        ? t`Node ${id} got ${got} of ${all} pre-votes. It starts no election, because the other nodes already follow a controller`
        : t`Node ${id} got ${got} of ${all} pre-votes. It starts no election, because no other node responded`
    report(text, 'bad', true)
  }
}

function narratePartition(
  name: string,
  [before, after]: readonly [PartitionRow, PartitionRow],
  view: View,
  report: Report,
): void {
  const { leader, epoch } = after
  if (leader !== before.leader) {
    const why = reasonOf(before, after, view)
    if (why === undefined && leader < 0) report(t`${name} has no leader`, 'bad', true)
    else if (leader >= 0 && !(report.concepts.has('epochs') && report.concepts.has('controller')))
      report(
        t`Node ${leader} is now the leader of ${name}`,
        'good',
        report.concepts.has('replicas'),
      )
    else if (why === undefined)
      report(t`Node ${leader} is now the leader of ${name} (leader epoch ${epoch})`, 'good', true)
    else if (leader < 0)
      report(
        t`${why}, and no in-sync or eligible replica is available, so ${name} has no leader`,
        'bad',
        true,
      )
    else {
      const text = t`${why}, so the controller elected node ${leader} as the leader of ${name} (leader epoch ${epoch})`
      report(text, 'good', true)
    }
  }
  if (!report.concepts.has('replicas')) return
  for (const node of before.inSync) {
    // A partition without a leader takes no writes, and the message above has explained why.
    if (leader < 0 || after.inSync.includes(node)) continue
    report(
      isUnderMinIsr(after, view)
        ? t`Node ${node} was removed from the ISR of ${name}. The ISR is smaller than min.insync.replicas, so the high watermark stops`
        : t`Node ${node} was removed from the ISR of ${name}, so writes no longer wait for it`,
      'bad',
    )
  }
  for (const node of after.inSync) {
    if (!before.inSync.includes(node)) report(t`Node ${node} rejoined the ISR of ${name}`, 'good')
  }
}

function isUnderMinIsr({ topic, inSync, replicas }: PartitionRow, { settings }: View): boolean {
  const min = settings.get(`${topic} min.insync.replicas`) ?? settings.get('* min.insync.replicas')
  return inSync.length < Math.min(Number(min ?? 1), replicas.length)
}

/** Returns the reason for a leader change, if it is known. */
function reasonOf(before: PartitionRow, after: PartitionRow, view: View): string | undefined {
  const former = before.leader
  const { cause, leader } = after
  if (cause === undefined) return undefined
  // After several changes in one commit, the cause is about a leader that the learner never saw.
  const isOutage = cause === 'fenced' || cause === 'shutdown' || cause === 'resigned'
  if (isOutage && after.epoch > before.epoch + 1) return undefined
  const { state, diskIsFull } = view.nodes.get(String(former)) ?? {}
  if (cause === 'fenced' || cause === 'shutdown') {
    if (state === 'down' || state === 'failed') return t`Node ${former} is down`
    if (state === 'starting') return t`Node ${former} is restarting`
  }
  return {
    fenced: t`Node ${former} missed its heartbeats`,
    shutdown: t`Node ${former} is shutting down`,
    // A broker that was fenced and unfenced in one commit also looks as if it had resigned.
    resigned: diskIsFull ? t`Node ${former} gave up leadership` : undefined,
    preferred: t`Node ${leader} is the preferred leader and is in sync again`,
    'in sync': t`An in-sync replica is back`,
    eligible: t`The ISR is empty and node ${leader} is an eligible leader replica`,
    'last known': t`No replica is in sync or eligible, and node ${leader} was the last known leader`,
    unclean: t`No in-sync or eligible replica is available and unclean leader election is allowed`,
  }[cause]
}

function narrateLog(
  key: string,
  [before, after]: readonly [LogRow, LogRow],
  view: View,
  report: Report,
): void {
  const [node = '', name = ''] = key.split('/')
  if (after.start > before.start && showsLog(report.concepts, view, Number(node), name)) {
    report(t`Node ${node} deleted the records of ${name} before offset ${after.start}`)
  }
  if (after.state === 'leader' && before.state !== 'leader')
    narrateLostWrites(node, name, view, report)
  if (!report.concepts.has('replicas')) return
  // Narrate only the leader's high watermark, because the followers learn it later.
  if (after.state !== 'leader' || after.highWatermark <= before.highWatermark) return
  const last = view.records.get(`${key}/${after.highWatermark - 1}`)
  if (last?.marker !== null) return
  // Skip the steady producer's records, which would flood the narration.
  if (![...view.writes.values()].some((write) => matchesWrite(write, last))) return
  if (view.partitions.get(name)?.epoch !== after.epoch) return
  const { inSync } = view.partitions.get(name)!
  // A follower stays in the ISR for a while after it has lost records.
  if (!inSync.every((id) => view.records.has(`${id}/${name}/${after.highWatermark - 1}`))) return
  const count = inSync.length
  const what = valueOf(last)
  if (count === 1)
    report(t`${what} counts as replicated because the leader is the only in-sync replica`, 'good')
  else report(t`${what} is replicated to all ${count} in-sync replicas`, 'good')
}

function narratePowerLoss(
  key: string,
  gone: readonly RecordRow[],
  view: View,
  report: Report,
): void {
  const [node = ''] = key.split('/')
  const records = gone.filter(({ marker }) => marker === null)
  const [only] = records
  if (only === undefined) return
  const text =
    records.length === 1
      ? t`Node ${node} lost ${valueOf(only)}, which had not been flushed to disk`
      : t`Node ${node} lost ${records.length} records that had not been flushed to disk`
  report(text, 'bad', true)
  for (const write of view.writes.values()) {
    const isGone = records.some((record) => matchesWrite(write, record)) && !hasCopy(write, view)
    if (!isGone || !isLost(write, view)) continue
    report(
      t`${valueOf(write)} was acknowledged but is lost, because no replica has it on disk`,
      'bad',
      true,
    )
  }
}

/** Narrates records that the previous leader acknowledged but the new leader never received. */
function narrateLostWrites(node: string, name: string, view: View, report: Report): void {
  const epoch = view.logs.get(`${node}/${name}`)!.epoch
  const last = [...view.nodes.keys()].find((id) => {
    const log = view.logs.get(`${id}/${name}`)
    return log?.state === 'leader' && log.epoch === epoch - 1
  })
  for (const [offset, write] of lostFrom(name, view)) {
    const record = view.records.get(`${last}/${name}/${offset}`)
    if (record === undefined || !matchesWrite(write, record)) continue
    const what = valueOf(write)
    const text = t`${what} was acknowledged, but the new leader, node ${node}, never received it`
    report(text, 'bad', true)
  }
}

function narrateRemovedRecord(
  key: string,
  before: RecordRow,
  after: RecordRow | undefined,
  { view, report }: { readonly view: View; readonly report: Report },
): void {
  const [node = '', name = '', offset = ''] = key.split('/')
  const log = view.logs.get(`${node}/${name}`)
  if (isInternal(name) || before.marker !== null || log === undefined) return
  if (Number(offset) < log.start || log.unsynced !== undefined) return
  const isSame = after !== undefined && after.value === before.value && after.key === before.key
  if (isSame) return
  const what = valueOf(before)
  if (after === undefined && Number(offset) < log.end) {
    if (isAborted(view, `${node}/${name}`, Number(offset), before))
      return report(
        t`Compaction on node ${node} removed ${what} because its transaction was aborted`,
      )
    let next = Number(offset) + 1
    while (next < log.end && view.records.get(`${node}/${name}/${next}`)?.key !== before.key) next++
    if (before.key === null || next === log.end)
      return report(t`Compaction on node ${node} removed ${what}`)
    return report(
      t`Compaction on node ${node} removed ${what} because a newer record has the same key`,
    )
  }
  // The producer may have sent the record again, to the new leader.
  const prefix = `${view.partitions.get(name)?.leader}/${name}/`
  if ([...view.records].some(([at, one]) => at.startsWith(prefix) && matchesWrite(before, one)))
    return report(t`Node ${node} truncated ${what} from its log. The leader has another copy`)
  const acknowledgedWrite = [...view.writes.values()].find(
    (write) => write.state === 'acknowledged' && write.acks !== '0' && matchesWrite(write, before),
  )
  const cut = t`Node ${node} truncated ${what} from its log because the leader does not have that record`
  const isLast = acknowledgedWrite !== undefined && !hasCopy(acknowledgedWrite, view)
  const text = isLast ? t`${cut}. That was the last copy, so the record is permanently lost` : cut
  report(text, 'bad', acknowledgedWrite !== undefined)
}

function valueOf({ key, value }: Pick<RecordRow, 'key' | 'value'>): string {
  return value === null ? t`the tombstone for “${key}”` : t`“${value}”`
}

function describeAssignment({ members }: GroupRow): string {
  const shares = Object.entries(members).map(([name, partitions]) =>
    partitions.length === 0
      ? t`${name} has no partitions`
      : t`${name} gets ${partitions.join(', ')}`,
  )
  return shares.join('; ')
}
