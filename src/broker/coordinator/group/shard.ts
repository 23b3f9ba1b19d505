// A group shard is the state machine for one partition of __consumer_offsets, like Apache Kafka's
// GroupCoordinatorShard. It routes each input to the code for the group protocol, offsets or admin
// requests, and applies records from the log.
import { errors } from '../../../../protocol/errors.ts'
import type { HostInput, StateMachine } from '../../machine/machine.ts'
import { applyMarker, applyOffset } from '../offsets/committed-offsets.ts'
import { commitOffsets, commitTxnOffsets } from '../offsets/commit.ts'
import { deleteOffsets, forgetTopics } from '../offsets/delete.ts'
import { fetchOffsets } from '../offsets/fetch.ts'
import { cleanUp, deleteGroups, describeGroups, listGroups } from './administer.ts'
import { connectionClosed, ghostTimerFired } from './classic/ghosts.ts'
import { heartbeat, sessionTimerFired } from './classic/heartbeat.ts'
import { joinGroup } from './classic/join.ts'
import { leaveGroup } from './classic/leave.ts'
import {
  joinFailure,
  joinTimerFired,
  prepareRebalance,
  syncTimerFired,
} from './classic/rebalance.ts'
import { renewSession } from './classic/session.ts'
import { syncGroup } from './classic/sync.ts'
import {
  heartbeatToConsumerGroup,
  joinConsumerGroup,
  leaveConsumerGroup,
  syncWithConsumerGroup,
} from './consumer/classic-members.ts'
import { describeConsumerGroups } from './consumer/describe.ts'
import { isJustDowngraded } from './consumer/downgrade.ts'
import { consumerHeartbeat } from './consumer/heartbeat.ts'
import { answerShareRequest } from './share/protocol.ts'
import type { GroupReply, GroupRequest, Token } from './messages.ts'
import { otherProtocolOf, otherProtocols, protocolOfRecord } from './protocols.ts'
import type { GroupRecord } from './records.ts'
import {
  type DeletedTopic,
  type ShardImage,
  type ShardState,
  type Turn,
  allGroups,
  answer,
  append,
  arm,
  createShardState,
  findGroup,
  parseTimerKey,
  timerKey,
} from './shard-state.ts'
import { applyClassicRecord, ensureGroup } from './stored-groups.ts'
import { describeStreamsGroups } from './streams/describe.ts'
import { streamsHeartbeat } from './streams/heartbeat.ts'

export type GroupInput =
  | GroupRequest
  | { readonly kind: 'connection-closed'; readonly connection: number }
  | { readonly kind: 'topics-deleted'; readonly topics: readonly DeletedTopic[] }
  | { readonly kind: 'topics-cleared'; readonly topics: readonly DeletedTopic[] }

export interface GroupTypes {
  state: ShardState
  input: GroupInput
  record: GroupRecord
  token: Token
  reply: GroupReply
  image: ShardImage
  message: never
}

export const groupMachine: StateMachine<GroupTypes> = {
  name: 'group coordinator',
  create: createShardState,
  decide(state, input, around) {
    const turn: Turn = { state, around, records: [], bytes: 0, effects: [] }
    route(turn, input)
    return turn
  },
  apply,
}

function route(turn: Turn, input: GroupInput | HostInput): void {
  switch (input.kind) {
    case 'join':
      return join(turn, input)
    case 'sync':
      return sync(turn, input)
    case 'connection-closed':
      return connectionClosed(turn, input.connection)
    case 'topics-deleted':
      for (const protocol of otherProtocols) protocol.topicsDeleted?.(turn, input.topics)
      return forgetTopics(turn, input.topics)
    case 'topics-cleared':
      return forgetTopics(turn, input.topics)
    case 'timer':
      return timerFired(turn, input.key)
    case 'loaded':
      return loaded(turn)
    default:
      return answer(turn, input.token, replyAtOnce(turn, input))
  }
}

type Input<Kind> = Extract<GroupInput, { readonly kind: Kind }>

/**
 * Routes a JoinGroup request. An empty consumer or streams group is replaced by a classic group. A
 * non-empty consumer group accepts the classic member.
 */
function join(turn: Turn, input: Input<'join'>): void {
  const { caller, request, token } = input
  const { groupId, memberId } = request
  const other = otherProtocolOf(turn.state, groupId)
  if (other === undefined) return joinGroup(turn, input)
  if (other.isEmpty(turn, groupId) && other.type !== 'share') {
    if (memberId !== '') return answer(turn, token, joinFailure(errors.UNKNOWN_MEMBER_ID, memberId))
    other.delete(turn, groupId)
    return joinGroup(turn, input)
  }
  const reply =
    other.type === 'consumer'
      ? joinConsumerGroup(turn, caller, request)
      : joinFailure(errors.INCONSISTENT_GROUP_PROTOCOL, '')
  answer(turn, token, reply)
}

function sync(turn: Turn, input: Input<'sync'>): void {
  if (!isConsumerGroup(turn, input.request)) return syncGroup(turn, input)
  answer(turn, input.token, syncWithConsumerGroup(turn, input.caller, input.request))
}

function isConsumerGroup(turn: Turn, { groupId }: { readonly groupId: string }): boolean {
  return turn.state.hard.groups.get(groupId)?.type === 'consumer'
}

/** The requests that get their response in the same decision, without waiting for other members. */
type PromptRequest = Exclude<GroupRequest, { kind: 'join' | 'sync' }>

function replyAtOnce(turn: Turn, input: PromptRequest): GroupReply {
  switch (input.kind) {
    case 'heartbeat':
      return {
        throttleTimeMs: 0,
        errorCode: isConsumerGroup(turn, input.request)
          ? heartbeatToConsumerGroup(turn, input.caller, input.request)
          : heartbeat(turn, input.caller, input.request),
      }
    case 'leave':
      return isConsumerGroup(turn, input.request)
        ? leaveConsumerGroup(turn, input.request)
        : leaveGroup(turn, input.request)
    case 'describe':
      return describeGroups(turn, input.caller, input.request.groups)
    case 'list':
      return listGroups(turn, input.request)
    case 'delete':
      return deleteGroups(turn, input.request.groups)
    case 'offset-commit':
      return commitOffsets(turn, input.caller, input.request)
    case 'txn-offset-commit':
      return commitTxnOffsets(turn, input.caller, input.request)
    case 'end-transaction':
      append(turn, { kind: 'marker', marker: input.request })
      return errors.NONE
    case 'offset-fetch':
      return fetchOffsets(turn, input.caller, input.request)
    case 'offset-delete':
      return deleteOffsets(turn, input.request)
    case 'consumer-heartbeat':
      return consumerHeartbeat(turn, input.caller, input.request)
    case 'streams-heartbeat':
      return streamsHeartbeat(turn, input.caller, input.request)
    case 'streams-describe':
      return describeStreamsGroups(turn, input.request.groups)
    case 'consumer-describe':
      return describeConsumerGroups(turn, input.request.groups)
    default:
      return answerShareRequest(turn, input)
  }
}

function timerFired(turn: Turn, key: string): void {
  const timer = parseTimerKey(key)
  const { kind, groupId, memberId } = timer
  const other = otherProtocols.find(({ type }) => kind.startsWith(`${type}-`))
  if (other !== undefined) return other.timerFired(turn, timer)
  if (kind === 'expiry') {
    const isDone = cleanUp(turn)
    return armExpiry(turn, isDone ? undefined : 0)
  }
  if (kind === 'topics') return forgetTopics(turn, turn.state.soft.deletedTopics.splice(0))
  if (kind === 'ghost') return ghostTimerFired(turn, key)
  const group = findGroup(turn, groupId)
  if (group === undefined) return
  if (kind === 'session') sessionTimerFired(turn, group, memberId)
  else if (kind === 'join') joinTimerFired(turn, group)
  else syncTimerFired(turn, group)
}

/**
 * Starts all session timeouts afresh, because members could not send heartbeats while the shard was
 * loading.
 */
function loaded(turn: Turn): void {
  for (const group of allGroups(turn)) {
    for (const member of group.members.values()) renewSession(turn, group, member)
    // If group.max.size was lowered below the group's size, a rebalance keeps only the members that
    // rejoin first.
    const isTooLarge = group.members.size > turn.around.image.settings.broker['group.max.size']
    if (isTooLarge || isJustDowngraded(turn.state, group.groupId)) prepareRebalance(turn, group)
  }
  for (const protocol of otherProtocols) protocol.loaded(turn)
  armExpiry(turn)
}

function armExpiry(turn: Turn, delayMs?: number): void {
  const intervalMs = turn.around.image.settings.broker['offsets.retention.check.interval.ms']
  arm(turn, timerKey('expiry'), delayMs ?? intervalMs)
}

function apply({ hard }: ShardState, record: GroupRecord, offset: number): void {
  const { offsets } = hard
  switch (record.kind) {
    case 'group':
      return applyClassicRecord(hard, record.group, record.value)
    case 'offset': {
      const { group, value } = record
      if (value !== null) ensureGroup(hard, group)
      const stored = value === null ? null : { ...value, recordOffset: offset }
      return applyOffset(offsets, record, stored, record.producerId)
    }
    case 'marker':
      return applyMarker(offsets, record.marker.producerId, record.marker.isCommit)
    case 'protocol':
      return protocolOfRecord(record.name).apply(hard, record)
  }
}
