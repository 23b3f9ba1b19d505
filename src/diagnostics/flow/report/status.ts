// Gives each group one status. It states what the requests prove, and guesses no cause.
import { type GroupStatus, STATUS_TITLES } from '../../../telemetry/group-status.ts'
import type { Problem } from '../../../telemetry/problem.ts'
import { clientName, joinNames } from './names.ts'
import type { Group } from './groups.ts'
import { stallOf } from './stalls.ts'
import { positionText, type PartitionPosition, positionsOf } from './group-positions.ts'
import type { Survey } from './survey.ts'
import { blockingTransaction, OLD_TRANSACTION_MS, type OpenTransaction } from './transactions.ts'

const RESUMED_HINT =
  ' Committed offsets override auto.offset.reset. To read earlier records, reset the offsets.'
const LONG_TRANSACTION_FIX =
  'Its producer is still writing. Consumers with read_committed resume when the transaction ends. ' +
  'If they need the records sooner, shorten the commit or checkpoint interval of that producer.'
const IDLE_TRANSACTION_FIX =
  'Consumers with read_committed resume when the transaction ends. Check whether its producer is ' +
  'still running, and whether it commits or aborts each transaction. It may also have a long ' +
  'commit or checkpoint interval.'

interface Verdict extends Pick<GroupStatus, 'kind' | 'message'> {
  readonly problem?: Problem
}

export interface Assessment extends Verdict {
  readonly group: Group
  readonly standings: readonly PartitionPosition[]
}

export function assess(survey: Survey, group: Group): Assessment {
  const standings = positionsOf(survey, group)
  const verdict =
    membershipOf(survey, group, standings) ??
    obstacleOf(survey, group.id, standings) ??
    progressOf(group.id, standings)
  return { ...verdict, group, standings }
}

/** `warnings` are the group's current ones. A warning about a repeated record says the most. */
export function statusOf(assessment: Assessment, warnings: readonly Problem[]): GroupStatus {
  const repeated = warnings.find(
    ({ kind }) => kind === 'stuck-on-record' || kind === 'repeated-record',
  )
  // A group that skips records, or repeats them for ever, can be at the end of its partitions.
  const contrary = assessment.kind === 'caught-up' ? warnings[0] : undefined
  const kind = repeated ? 'stalled' : contrary ? 'warning' : assessment.kind
  const { message } = repeated ?? contrary ?? assessment
  const isWarning = warnings.some((one) => one.message === message)
  return { group: assessment.group.id, kind, title: STATUS_TITLES[kind], message, isWarning }
}

function membershipOf(
  { tracker }: Survey,
  { id, members, isStable }: Group,
  standings: readonly PartitionPosition[],
): Verdict | undefined {
  if (members.length === 0) {
    // A consumer with a manual assignment is no member.
    if (standings.some((one) => one.claim?.isAssigned === false && one.readers.length > 0))
      return undefined
    const waiting = standings.filter(({ hasLag }) => hasLag).map(positionText)
    const more = waiting.length > 0 ? ` Records are waiting from ${joinNames(waiting)}.` : ''
    return { kind: 'no-members', message: `Group ${id} has no members.${more}` }
  }
  // The tracker knows a member from the response to its join, which comes before any assignment.
  const gone = members.filter(({ memberId, assigned }) => {
    const peer = tracker.members.byId.get(memberId)?.peer
    return peer === undefined ? assigned.length > 0 : !peer.isOpen
  })
  if (gone.length > 0) {
    const names = joinNames(gone.map(({ clientId }) => clientName(clientId)))
    const message =
      `Group ${id} is waiting for a member that is not connected: ${names}. A member keeps its ` +
      'partitions until it returns or its session expires.'
    return { kind: 'waiting-for-member', message }
  }
  if (!isStable) {
    return { kind: 'rebalancing', message: `Group ${id} is waiting for a new assignment.` }
  }
  if (standings.length > 0) return undefined
  return { kind: 'no-partitions', message: `No member of group ${id} is assigned a partition.` }
}

function obstacleOf(
  survey: Survey,
  group: string,
  standings: readonly PartitionPosition[],
): Verdict | undefined {
  const down = standings.find(({ topic }) => survey.faults.topics.has(topic))
  if (down !== undefined) {
    const message = `Group ${group} reads ${down.topic}, which is affected by a broker fault.`
    return { kind: 'stalled', message }
  }
  if (!standings.some(({ hasLag }) => hasLag)) return undefined
  const stall = stallOf(survey, group, standings)
  if (stall !== undefined) return { kind: 'stalled', message: stall.message, problem: stall }
  return transactionWait(survey, group, standings)
}

function transactionWait(
  survey: Survey,
  group: string,
  standings: readonly PartitionPosition[],
): Verdict | undefined {
  const blocked = standings.flatMap((standing) => {
    const transaction = blockingTransaction(standing, survey.transactions)
    return transaction === undefined ? [] : { ...standing, ...transaction }
  })
  const old = blocked.filter(({ isOld }) => isOld)
  const idle = old.find((transaction) => !isStillWritten(survey, transaction))
  const first = idle ?? old[0] ?? blocked[0]
  if (first === undefined) return undefined

  const { topic, partition, transactionalId, isOld, readers } = first
  const offset = partition.lastStableOffset
  const age = isOld ? `, which has been open for over ${OLD_TRANSACTION_MS / 1000} seconds` : ''
  const message =
    `Group ${group} is waiting at ${positionText({ ...first, offset })} for the transaction of ` +
    `${transactionalId}${age}.`
  const problem: Problem = {
    kind: 'open-transaction',
    severity: idle === undefined ? 'notice' : 'warning',
    message,
    fix: idle === undefined ? LONG_TRANSACTION_FIX : IDLE_TRANSACTION_FIX,
    clientId: readers[0]!.peer.clientId,
    group,
    topic,
    partition: partition.index,
    offset,
    timestamp: survey.now,
  }
  return { kind: 'waiting-for-transaction', message, ...(isOld && { problem }) }
}

/** A healthy job, such as Flink's, can commit only once a minute and keep writing in between. */
function isStillWritten({ traffic, now }: Survey, { producerId }: OpenTransaction): boolean {
  return now - (traffic.transactionalWrites.get(producerId) ?? -Infinity) < OLD_TRANSACTION_MS
}

function progressOf(group: string, standings: readonly PartitionPosition[]): Verdict {
  const lagging = standings.filter(({ hasLag }) => hasLag)
  const places = new Set(lagging.filter(({ offset }) => offset !== undefined).map(positionText))
  if (places.size > 0) {
    const message = `Group ${group} has records to read or commit from ${joinNames([...places])}.`
    return { kind: 'behind', message }
  }
  if (lagging.length > 0) {
    const names = joinNames(lagging.map(({ topic, partition }) => `${topic}-${partition.index}`))
    const message = `Group ${group} has no committed offset in ${names}, and no known position.`
    return { kind: 'unknown', message }
  }
  const oneBehind = standings.find(hasCommittedLastRecord)
  if (oneBehind !== undefined) {
    const offset = oneBehind.claim!.committedOffset
    const message =
      `Group ${group} has committed ${positionText({ ...oneBehind, offset })}, so it receives that last ` +
      `record again at each start. If it has processed the record, it has to commit ${offset + 1}.`
    return { kind: 'behind', message }
  }
  const resumed = standings.flatMap(({ topic, partition, claim, readers }) => {
    const offset = claim?.resumedAt ?? 0
    const isResumed = offset > 0 && readers.some(({ startOffset }) => startOffset === offset)
    return isResumed ? `${topic}-${partition.index} at committed offset ${offset}` : []
  })
  const isUncommitted = standings.some(
    ({ isCommitting, readers }) => !isCommitting && readers.some(({ meter }) => meter.records > 0),
  )
  const what = isUncommitted ? 'has fetched all records without committing them' : 'is caught up'
  const after = resumed.length > 0 ? `, after resuming ${joinNames(resumed)}` : ''
  const hasReceived = standings.some(({ readers }) =>
    readers.some(({ meter }) => meter.records > 0),
  )
  const hint = resumed.length > 0 && !hasReceived ? RESUMED_HINT : ''
  return { kind: 'caught-up', message: `Group ${group} ${what}${after}.${hint}` }
}

function hasCommittedLastRecord(standing: PartitionPosition): boolean {
  const { claim, tracked, partition, readers } = standing
  if (claim === undefined || claim.committedOffset < 0 || tracked!.isLastInTransaction) return false
  // A commit before the record was received is the consumer's start position.
  if (readers.every(({ servedAt }) => servedAt > claim.committedAt)) return false
  // A record that was appended but never written, as on a full disk, does not count.
  const { lastRecordOffset } = tracked!
  return claim.committedOffset === lastRecordOffset && lastRecordOffset < partition.highWatermark
}
