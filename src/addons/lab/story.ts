// What an event means, in sentences for people who learn: who leads now and why, which record is
// replicated, which one is lost.
import { type Act, wordsOf } from './acts.ts'
import { controllerOf } from './conditions.ts'
import type { LabEvent } from './events.ts'
import { fateOfWork, groupsIn, homeOf, isAlive, leadersLog } from './group-facts.ts'
import { t, translated } from './language.ts'
import { isLost, isOf, lostFrom } from './loss.ts'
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
  UNREACHED,
} from './tables.ts'

export interface Moment {
  readonly at: number
  readonly text: string
  readonly tone: Tone
  /** Nobody should miss it: who leads has changed, or a record is lost. */
  readonly isNews: boolean
}

export type Tone = 'act' | 'good' | 'bad' | 'plain'

/** `view` is as the event left it. */
export function momentsOf({ act, at, changes }: LabEvent, view: View): Moment[] {
  const moments: Moment[] = []
  const say: Say = (text, tone = 'plain', isNews = false) => {
    moments.push({ at, text, tone, isNews })
  }
  if (act !== undefined && act.do !== 'nothing') say(t`You: ${deedOf(act, view)}`, 'act')
  for (const change of changes) {
    const tell = TELLERS[change.table] as Teller | undefined
    tell?.(change, view, say)
  }
  return moments
}

/** A write names its topic where there is a choice. */
function deedOf(act: Act, view: View): string {
  const words = wordsOf(act)
  if (act.do !== 'write') return words
  const topics = [...view.partitions.values()].map(({ topic }) => topic)
  const hasOthers = topics.some((topic) => topic !== act.topic && !isInternal(topic))
  return hasOthers ? t`${words}, to ${act.topic}` : words
}

/** Topics of Kafka's own are left out: their story is told by what they hold. */
export function isInternal(name: string): boolean {
  return name.startsWith('__')
}

type Say = (text: string, tone?: Tone, isNews?: boolean) => void
type Teller = (change: Change, view: View, say: Say) => void
type Rows<Name extends keyof Tables> = {
  readonly key: string
  readonly before: Tables[Name] | undefined
  readonly after: Tables[Name] | undefined
}

const TELLERS: Partial<Record<keyof Tables, unknown>> = {
  nodes: ({ key, before, after }: Rows<'nodes'>, view: View, say: Say): void => {
    if (before === undefined || after === undefined) return
    tellOfNode(key, [before, after], view, say)
  },
  partitions: ({ key, before, after }: Rows<'partitions'>, view: View, say: Say): void => {
    if (after === undefined) return
    if (isInternal(key)) {
      if (after.leader !== before?.leader) tellOfCoordinator(after, view, say)
    } else if (before !== undefined) tellOfPartition(key, [before, after], view, say)
    else if (after.leader < 0) say(t`${key} is there, and has no leader`, 'bad')
    else say(t`${key} is there: node ${after.leader} leads it`)
  },
  logs: ({ key, before, after }: Rows<'logs'>, view: View, say: Say): void => {
    const [, name = ''] = key.split('/')
    if (isInternal(name) || before === undefined || after === undefined) return
    if (after.unsynced === undefined) tellOfLog(key, [before, after], view, say)
    else tellOfPowerLoss(key, Object.values(after.unsynced), view, say)
  },
  records: ({ key, before, after }: Rows<'records'>, view: View, say: Say): void => {
    if (before !== undefined) tellOfLoss(key, before, after, { view, say })
  },
  writes: ({ before, after }: Rows<'writes'>, _view: View, say: Say): void => {
    if (after !== undefined) tellOfWrite(before, after, say)
  },
  requests: ({ after }: Rows<'requests'>, _view: View, say: Say): void => {
    if (after === undefined || after.state === 'sent') return
    const what = translated(after.what)
    if (after.error === null) say(t`Done: ${what}`, 'good')
    else say(t`Kafka refuses to ${what}: ${translated(after.error)}`, 'bad', true)
  },
  lost: ({ after }: Rows<'lost'>, _view: View, say: Say): void => {
    if (after === undefined) return
    say(t`“${translated(after.text)}” never arrives: its connection broke`, 'bad')
  },
  groups: ({ key, after }: Rows<'groups'>, _view: View, say: Say): void => {
    const isFirst = after?.generation === 0 || Object.keys(after?.members ?? {}).length === 0
    if (after !== undefined && !isFirst)
      say(t`The group ${key} shares the partitions out: ${sharesOf(after)}`)
  },
  clients: ({ before, after }: Rows<'clients'>, view: View, say: Say): void => {
    if (before !== undefined && after !== undefined) tellOfClient([before, after], view, say)
  },
  work: ({ key, before, after }: Rows<'work'>, view: View, say: Say): void => {
    if (after === undefined || after.times <= (before?.times ?? 0)) return
    const [group = '', name = '', offset = ''] = key.split('/')
    const record = view.records.get(`${view.partitions.get(name)?.leader}/${name}/${offset}`)
    if (record === undefined) return
    const what = valueOf(record)
    if (after.times > 1) say(t`The group ${group} has done ${what} ${after.times} times now`, 'bad')
    else if (after.isOvertaken) {
      say(t`The group ${group} does ${what} after a younger record with the same key`, 'bad', true)
    }
  },
}

function tellOfWrite(before: WriteRow | undefined, after: WriteRow, say: Say): void {
  const what = valueOf(after)
  const why = translated(after.error ?? '')
  // Trouble passes: the producer tries again.
  if (after.state === 'sending' && after.error !== null && after.error !== before?.error) {
    if (after.error === UNREACHED)
      say(t`${what} waits: the producer gets no answer, and tries again`)
    else say(t`${what} is refused for now: ${why}. The producer tries again`, 'bad', true)
  }
  if (after.state === before?.state) return
  if (after.state === 'acknowledged') {
    if (after.acks === '0')
      say(t`The producer has sent ${what}, and does not ask what became of it`)
    else say(t`The producer is told that ${what} is written`, 'good')
  }
  if (after.state !== 'failed') return
  if (after.error !== UNREACHED) say(t`${what} is not written: ${why}`, 'bad', true)
  else say(t`The producer gives up on ${what}: no answer came, so it may be written`, 'bad', true)
}

function tellOfClient(
  [before, after]: readonly [ClientRow, ClientRow],
  view: View,
  say: Say,
): void {
  const { name, settings, state } = after
  if (after.kind === 'producer' && state !== before.state) {
    if (state === 'committed')
      say(t`The transaction ${name} is committed: its records count`, 'good')
    if (state === 'aborted') say(t`The transaction ${name} is aborted: its records do not count`)
    if (state === 'failed') say(t`The transaction ${name} has failed: begin again`, 'bad', true)
  }
  if (settings === undefined) return
  if (isAlive(before) && !isAlive(after)) tellOfMissed(name, view, say)
  if ((after.overruns ?? 0) > (before.overruns ?? 0)) {
    const ms = settings.pollIntervalMs
    say(t`${name} has not polled for ${ms} ms, so it is out of its group`, 'bad', true)
  }
  if ((after.refusedCommits ?? 0) > (before.refusedCommits ?? 0)) {
    say(t`The coordinator refuses the commit of ${name}: it is no member any more`, 'bad', true)
  }
  for (const [partition, next] of Object.entries(after.reads)) {
    if (partition in before.reads) continue
    const committed = view.offsets.get(`${settings.group}/${partition}`)
    if (committed !== undefined && committed < (leadersLog(view, partition)?.start ?? 0)) {
      say(t`${name} begins ${partition} anew: the log no longer has the committed offset`, 'bad')
    } else if (committed !== undefined) {
      say(t`${name} begins ${partition} at offset ${next}: its group has committed that`)
    } else if (settings.startsAt === 'latest') {
      say(t`${name} begins ${partition} at the end, offset ${next}: nothing is committed`)
    } else say(t`${name} begins ${partition} with the oldest record: nothing is committed`)
  }
}

function tellOfMissed(name: string, view: View, say: Say): void {
  const count = [...view.work].filter(([place, row]) => {
    return row.heldBy === name && fateOfWork(view, place, row) === 'missed'
  }).length
  if (count === 0) return
  const text =
    count === 1
      ? t`${name} had committed a record that it had not done: its group misses it`
      : t`${name} had committed ${count} records that it had not done: its group misses them`
  say(text, 'bad', true)
}

function tellOfCoordinator(partition: PartitionRow, view: View, say: Say): void {
  for (const group of groupsIn(view)) {
    if (homeOf(view, group) !== partition) continue
    if (partition.leader < 0) say(t`The group ${group} has no coordinator`, 'bad')
    else say(t`Node ${partition.leader} is the coordinator of the group ${group}`)
  }
}

function tellOfNode(
  id: string,
  [before, after]: readonly [NodeRow, NodeRow],
  view: View,
  say: Say,
): void {
  if (after.state === 'running' && before.state === 'starting')
    say(t`Node ${id} serves clients now`, 'good')
  if (after.state === 'failed' && before.state !== 'failed') say(t`Node ${id} gives up`, 'bad')
  const { failedVotes = 0, votes } = after
  if (failedVotes > (before.failedVotes ?? 0)) {
    const [got, all] = [before.votes?.granted.length ?? 1, view.nodes.size]
    const isFirst = failedVotes === 1
    // A candidate has won the pre-vote, so whoever refuses it now has voted otherwise.
    if (before.role === 'candidate' && (before.votes?.refused.length ?? 0) > 0) {
      say(t`Node ${id} gets ${got} of ${all} votes: the votes are split, so nobody wins`)
    } else if (controllerOf(view) === undefined) {
      const text = t`Node ${id} gets ${got} of ${all} votes: no majority, so nothing can be committed`
      say(text, 'bad', isFirst)
    } else if (isFirst) {
      // The cluster goes on meanwhile, and the ballot of the node counts the repetitions.
      say(t`Node ${id} gets ${got} of ${all} votes: the others have a controller`, 'bad', true)
    }
  }
  // A node that starts asks too, and is told who the controller is.
  const isExpected = after.state === 'starting' && controllerOf(view) !== undefined
  if (votes !== undefined && before.votes === undefined && !isExpected) {
    say(t`Node ${id} hears no controller and asks for votes`)
  }
  if (after.role === before.role) return
  if (after.role === 'leader') {
    const term = after.epoch
    say(t`Node ${id} is the controller now: a majority voted for it in term ${term}`, 'good', true)
  }
  if (after.role === 'resigned' && after.state === 'running') {
    say(t`Node ${id} hears from no majority, and is no longer the controller`, 'bad', true)
  }
}

function tellOfPartition(
  name: string,
  [before, after]: readonly [PartitionRow, PartitionRow],
  view: View,
  say: Say,
): void {
  const { leader, epoch } = after
  if (leader !== before.leader) {
    const why = reasonOf(before.leader, after, view)
    if (leader < 0) say(t`${why}, and nobody else was in sync: ${name} has no leader`, 'bad', true)
    else {
      const text = t`${why}, so the controller makes node ${leader} the leader of ${name}, in epoch ${epoch}`
      say(text, 'good', true)
    }
  }
  for (const node of before.inSync) {
    if (after.inSync.includes(node)) continue
    say(t`Node ${node} is no longer in sync with ${name}: nobody waits for it`, 'bad')
  }
  for (const node of after.inSync) {
    if (!before.inSync.includes(node)) say(t`Node ${node} is in sync with ${name} again`, 'good')
  }
}

/** Why `leader` does not lead any more. */
function reasonOf(leader: number, after: PartitionRow, view: View): string {
  if (after.isUnclean === true) {
    return t`No replica in sync is running, and unclean.leader.election.enable is set`
  }
  const state = view.nodes.get(String(leader))?.state
  if (state === undefined) return t`A replica that was in sync is back`
  if (state === 'stopping') return t`Node ${leader} is stopping`
  const isCut = [...view.cuts.keys()].some((link) => link.split('>').includes(String(leader)))
  if (state === 'running' && !isCut) {
    const isPreferred = after.leader === after.replicas[0]
    const back = t`Node ${after.leader} is first among the replicas, and it is in sync again`
    return isPreferred ? back : t`Node ${leader} gives up its place`
  }
  if (state === 'running' || state === 'paused') return t`Node ${leader} was silent for too long`
  if (state === 'starting') return t`Node ${leader} is starting again`
  return t`Node ${leader} is dead`
}

function tellOfLog(
  key: string,
  [before, after]: readonly [LogRow, LogRow],
  view: View,
  say: Say,
): void {
  const [node = '', name = ''] = key.split('/')
  if (after.start > before.start) {
    say(t`Node ${node} deletes the records of ${name} before offset ${after.start}`)
  }
  if (after.state === 'leader' && before.state !== 'leader') tellOfLost(node, name, view, say)
  // The leader knows first; the others hear of it.
  if (after.state !== 'leader' || after.highWatermark <= before.highWatermark) return
  const last = view.records.get(`${key}/${after.highWatermark - 1}`)
  if (last?.marker !== null) return
  // The records of the steady producer would drown everything else.
  if (![...view.writes.values()].some((write) => isOf(write, last))) return
  const count = view.partitions.get(name)?.inSync.length ?? 0
  const what = valueOf(last)
  if (count === 1) say(t`${what} counts as replicated: nobody else is in sync`, 'good')
  else say(t`${what} is replicated: all ${count} in sync have it`, 'good')
}

function tellOfPowerLoss(key: string, gone: readonly RecordRow[], view: View, say: Say): void {
  const [node = ''] = key.split('/')
  const records = gone.filter(({ marker }) => marker === null)
  const [only] = records
  if (only === undefined) return
  const text =
    records.length === 1
      ? t`Node ${node} had ${valueOf(only)} in memory only: it never reached the disk`
      : t`Node ${node} had ${records.length} records in memory only: they never reached the disk`
  say(text, 'bad', true)
  for (const write of view.writes.values()) {
    const isGone = records.some((record) => isOf(write, record)) && !hasCopy(write, view)
    if (!isGone || !isLost(write, view)) continue
    say(t`${valueOf(write)} was acknowledged, and is lost: no disk has it`, 'bad', true)
  }
}

function hasCopy(write: WriteRow, view: View): boolean {
  return [...view.nodes.keys()].some((id) => {
    const record = view.records.get(`${id}/${write.topic}-${write.partition}/${write.offset}`)
    return record !== undefined && isOf(write, record)
  })
}

/** What the last leader had acknowledged and the new one never got. */
function tellOfLost(node: string, name: string, view: View, say: Say): void {
  const epoch = view.logs.get(`${node}/${name}`)!.epoch
  const last = [...view.nodes.keys()].find((id) => {
    const log = view.logs.get(`${id}/${name}`)
    return log?.state === 'leader' && log.epoch === epoch - 1
  })
  for (const [offset, write] of lostFrom(name, view)) {
    const record = view.records.get(`${last}/${name}/${offset}`)
    if (record === undefined || !isOf(write, record)) continue
    const what = valueOf(write)
    const text = t`${what} is lost: the producer was told that it is written, and node ${node}, which leads now, never got it`
    say(text, 'bad', true)
  }
}

function tellOfLoss(
  key: string,
  before: RecordRow,
  after: RecordRow | undefined,
  { view, say }: { readonly view: View; readonly say: Say },
): void {
  const [node = '', name = '', offset = ''] = key.split('/')
  const log = view.logs.get(`${node}/${name}`)
  if (isInternal(name) || before.marker !== null || log === undefined) return
  if (Number(offset) < log.start || log.unsynced !== undefined) return
  const isSame = after !== undefined && after.value === before.value && after.key === before.key
  if (isSame) return
  const what = valueOf(before)
  if (after === undefined && Number(offset) < log.end) {
    if (before.value === null) return say(t`Node ${node} compacts ${what} away`)
    return say(t`Node ${node} compacts ${what} away: its key has a newer record`)
  }
  const told = [...view.writes.values()].find(
    (write) => write.state === 'acknowledged' && write.acks !== '0' && isOf(write, before),
  )
  const cut = t`Node ${node} cuts ${what} from the end of its log, because the leader does not have it`
  const isLast = told !== undefined && !hasCopy(told, view)
  const text = isLast ? t`${cut}. That was the last copy of it: it is lost for good` : cut
  say(text, 'bad', told !== undefined)
}

function valueOf({ key, value }: Pick<RecordRow, 'key' | 'value'>): string {
  return value === null ? t`the deletion of “${key}”` : t`“${value}”`
}

function sharesOf({ members }: GroupRow): string {
  const shares = Object.entries(members).map(([name, partitions]) =>
    partitions.length === 0 ? t`${name} reads nothing` : t`${name} reads ${partitions.join(', ')}`,
  )
  return shares.join('; ')
}
