// The API v3 routes for consumer groups, their members, assignments and lag.
import { errors } from '../../../../protocol/errors.ts'
import { LAST_STABLE } from '../../../client/readers/consume.ts'
import {
  type DescribedGroup,
  type DescribedMember,
  describeEachGroup,
} from '../../../client/admin/describe-groups.ts'
import { describeConsumerGroup, groupTypeOf } from '../../../client/admin/describe-groups.ts'
import { hasCode } from '../../../client/errors.ts'
import {
  eachPartition,
  formatTopicPartition,
  type TopicPartition,
} from '../../../client/topic-partition.ts'
import { json, type ServedResponse } from '../../../net/rest/exchange.ts'
import { byText, reject } from '../call.ts'
import { listGroups } from '../../../client/admin/groups.ts'
import { groupProgress, offsetLag } from '../../../client/admin/lag.ts'
import { type Cluster, type ClusterCall, type ClusterRoutes, listOf } from './resources.ts'
import { unknownOffsetError } from '../../../client/admin/topic-offsets.ts'

type Group = DescribedGroup & { readonly coordinator: number }

interface Lag extends TopicPartition {
  readonly current: number
  readonly end: number
  readonly lag: number
  readonly owner: DescribedMember | undefined
}

const GROUPS = 'consumer-groups'
const GROUP = `/${GROUPS}/{group}`
const MEMBER = `${GROUP}/consumers/{member}`

export const GROUP_ROUTES: ClusterRoutes = {
  [`GET /${GROUPS}`]: async (call) => {
    const groups = (await allGroups(call)).map((group) => groupOf(call.cluster, group))
    return listOf(call, 'ConsumerGroup', groups)
  },
  [`GET ${GROUP}`]: async (call, id) => json(groupOf(call.cluster, await requireGroup(call, id))),
  [`GET ${GROUP}/consumers`]: async (call, id) => {
    const members = (await requireGroup(call, id)).members.toSorted(byText((one) => one.memberId))
    const shown = members.map((member) => memberOf(call.cluster, id, member))
    return listOf(call, 'Consumer', shown)
  },
  [`GET ${MEMBER}`]: async (call, id, memberId) =>
    json(memberOf(call.cluster, id, await requireMember(call, id, memberId))),
  [`GET ${MEMBER}/assignments`]: async (call, id, memberId) => {
    const assigned = eachPartition((await requireMember(call, id, memberId)).assigned)
    const shown = assigned.map((one) => assignmentOf(call.cluster, id, memberId, one))
    return listOf(call, 'ConsumerAssignment', shown)
  },
  [`GET ${MEMBER}/assignments/{topic}/partitions/{id}`]: async (call, id, memberId, ...place) => {
    const found = findPartition(
      eachPartition((await requireMember(call, id, memberId)).assigned),
      place,
    )
    if (found === undefined)
      reject(404, `The partition ${place.join('-')} is not assigned to ${memberId}.`)
    return json(assignmentOf(call.cluster, id, memberId, found))
  },
  [`GET ${GROUP}/lags`]: async (call, id) => {
    const shown = (await lagsOf(call, id)).map((lag) => lagOf(call.cluster, id, lag))
    return listOf(call, 'ConsumerLag', shown)
  },
  [`GET ${GROUP}/lags/{topic}/partitions/{id}`]: async (call, id, ...place) => {
    const found = findPartition(await lagsOf(call, id), place)
    if (found === undefined)
      reject(404, `The group ${id} has no committed offset for ${place.join('-')}.`)
    return json(lagOf(call.cluster, id, found))
  },
  [`GET ${GROUP}/lag-summary`]: lagSummary,
}

/**
 * Returns all consumer groups, excluding share groups, streams groups and groups of other protocols
 * such as Connect.
 */
async function allGroups({ client }: ClusterCall): Promise<Group[]> {
  const listed = (await listGroups(client))
    .filter(isConsumerGroup)
    .map(({ groupId, groupType, node }) => ({ group: groupId, type: groupTypeOf(groupType), node }))
    .filter(({ type }) => type === 'classic' || type === 'consumer')
  const described = await describeEachGroup(client, listed)
  const groups = listed.flatMap(({ group, node }) => {
    const found = described.get(group)
    return found?.errorCode === errors.NONE ? { ...found, coordinator: node } : []
  })
  return groups.toSorted(byText(({ groupId }) => groupId))
}

function isConsumerGroup({ protocolType }: { readonly protocolType: string }): boolean {
  return protocolType === '' || protocolType === 'consumer'
}

async function requireGroup({ client }: ClusterCall, id: string): Promise<Group> {
  const group = await describeConsumerGroup(client, id).catch((error: unknown) => {
    if (!hasCode(error, errors.GROUP_ID_NOT_FOUND)) throw error
  })
  if (group && group.state !== 'Dead' && isConsumerGroup(group)) return group
  return reject(404, `The consumer group ${id} does not exist.`)
}

async function requireMember(
  call: ClusterCall,
  id: string,
  member: string,
): Promise<DescribedMember> {
  const found = (await requireGroup(call, id)).members.find(({ memberId }) => memberId === member)
  return found ?? reject(404, `The group ${id} has no consumer ${member}.`)
}

function findPartition<Item extends TopicPartition>(
  items: readonly Item[],
  [topic, id]: readonly string[],
): Item | undefined {
  return items.find((item) => item.topic === topic && `${item.partition}` === id)
}

/**
 * Returns the lag per partition, largest first, measured against the last stable offset. Rejects
 * with 404 instead of returning an empty list.
 */
async function lagsOf(call: ClusterCall, id: string): Promise<Lag[]> {
  const { client } = call
  const { type, members } = await requireGroup(call, id)
  const owners = new Map(
    members.flatMap((member) =>
      eachPartition(member.assigned).map((one) => [formatTopicPartition(one), member] as const),
    ),
  )
  const rows = await groupProgress(client, { group: id, type }, [], LAST_STABLE)
  const lags = rows.flatMap(({ topic, partition, position, end, isDeleted }) => {
    if (position === undefined || isDeleted) return []
    if (end === undefined) throw unknownOffsetError({ topic, partition })
    const current = position.offset
    const owner = owners.get(formatTopicPartition({ topic, partition }))
    return { topic, partition, current, end, lag: Math.max(0, offsetLag(current, end)), owner }
  })
  if (lags.length === 0) reject(404, `The group ${id} has no committed offsets.`)
  return lags.toSorted((a, b) => b.lag - a.lag)
}

async function lagSummary(call: ClusterCall, id: string): Promise<ServedResponse> {
  const { cluster } = call
  const lags = await lagsOf(call, id)
  const { topic, partition, lag, owner } = lags[0]!
  const name = `/consumer-group=${id}/lag-summary`
  return json({
    ...cluster.resource('ConsumerGroupLagSummary', [GROUPS, id, 'lag-summary'], name),
    consumer_group_id: id,
    max_lag_consumer_id: owner?.memberId ?? '',
    max_lag_instance_id: owner?.instanceId ?? null,
    max_lag_client_id: owner?.clientId ?? '',
    max_lag_topic_name: topic,
    max_lag_partition_id: partition,
    max_lag: lag,
    total_lag: lags.reduce((sum, one) => sum + one.lag, 0),
    max_lag_consumer: cluster.related(GROUPS, id, 'consumers', owner?.memberId ?? ''),
    max_lag_partition: cluster.related('topics', topic, 'partitions', partition),
  })
}

function groupOf(cluster: Cluster, group: Group): object {
  const { groupId: id, type, state, protocolType, assignor, members, coordinator } = group
  return {
    ...cluster.resource('ConsumerGroup', [GROUPS, id], `/consumer-group=${id}`),
    consumer_group_id: id,
    is_simple: type === 'classic' && protocolType === '',
    partition_assignor: assignor,
    state: state.replaceAll(/(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase(),
    type: type.toUpperCase(),
    is_mixed_consumer_group: type === 'consumer' && members.some((one) => one.isUpgraded !== true),
    coordinator: cluster.related('brokers', coordinator),
    consumers: cluster.related(GROUPS, id, 'consumers'),
    lag_summary: cluster.related(GROUPS, id, 'lag-summary'),
  }
}

function memberOf(cluster: Cluster, id: string, member: DescribedMember): object {
  const { memberId, instanceId, clientId } = member
  const path = [GROUPS, id, 'consumers', memberId]
  return {
    ...cluster.resource('Consumer', path, `/consumer-group=${id}/consumer=${memberId}`),
    consumer_group_id: id,
    consumer_id: memberId,
    instance_id: instanceId,
    client_id: clientId,
    assignments: cluster.related(...path, 'assignments'),
  }
}

function assignmentOf(
  cluster: Cluster,
  id: string,
  memberId: string,
  { topic, partition }: TopicPartition,
): object {
  const place = [topic, 'partitions', partition]
  const path = [GROUPS, id, 'consumers', memberId, 'assignments', ...place]
  const name = `/consumer-group=${id}/consumer=${memberId}/assignment=${topic}`
  return {
    ...cluster.resource('ConsumerAssignment', path, `${name}/partition=${partition}`),
    consumer_group_id: id,
    consumer_id: memberId,
    topic_name: topic,
    partition_id: partition,
    partition: cluster.related('topics', ...place),
    lag: cluster.related(GROUPS, id, 'lags', ...place),
  }
}

function lagOf(cluster: Cluster, id: string, found: Lag): object {
  const { topic, partition, current, end, lag, owner } = found
  const path = [GROUPS, id, 'lags', topic, 'partitions', partition]
  const name = `/consumer-group=${id}/lag=${topic}/partition=${partition}`
  return {
    ...cluster.resource('ConsumerLag', path, name),
    consumer_group_id: id,
    topic_name: topic,
    partition_id: partition,
    consumer_id: owner?.memberId ?? '',
    instance_id: owner?.instanceId ?? null,
    client_id: owner?.clientId ?? '',
    current_offset: current,
    log_end_offset: end,
    lag,
  }
}
