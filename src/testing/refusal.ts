// Replies that refuse a request as a whole: the error where the version has a place for it, and the
// defaults of the protocol everywhere else.
import { apis } from '../../protocol/api/index.ts'
import { isPresent, type Kind } from '../../protocol/schema/kind.ts'
import type { ArrivedRequest } from '../broker/handlers/interceptor.ts'

type Fields = Readonly<Record<string, unknown>>

type Lists = (request: Fields, errorCode: number) => Fields

/** Lists of a reply with one error for each group, key or partition of the request. */
const LISTS: Readonly<Record<string, Lists>> = {
  FindCoordinator: ({ coordinatorKeys }, errorCode) => ({
    coordinators: elements(coordinatorKeys, 'key', { nodeId: -1, port: -1, errorCode }),
  }),
  DescribeGroups: ({ groups }, errorCode) => ({
    groups: elements(groups, 'groupId', { errorCode }),
  }),
  ConsumerGroupDescribe: describedGroups,
  ShareGroupDescribe: describedGroups,
  StreamsGroupDescribe: describedGroups,
  DescribeShareGroupOffsets: ({ groups }, errorCode) => ({
    groups: elements(groups, 'groupId', { errorCode }),
  }),
  DeleteGroups: ({ groupsNames }, errorCode) => ({
    results: elements(groupsNames, 'groupId', { errorCode }),
  }),
  OffsetFetch: ({ groups }, errorCode) => ({ groups: elements(groups, 'groupId', { errorCode }) }),
  AddPartitionsToTxn: ({ v3AndBelowTopics }, partitionErrorCode) => ({
    resultsByTopicV3AndBelow: (v3AndBelowTopics as readonly TxnTopic[]).map((topic) => ({
      name: topic.name,
      resultsByPartition: topic.partitions.map((partitionIndex) => {
        return { partitionIndex, partitionErrorCode }
      }),
    })),
  }),
}

function describedGroups({ groupIds }: Fields, errorCode: number): Fields {
  return { groups: elements(groupIds, 'groupId', { errorCode }) }
}

interface TxnTopic {
  readonly name: string
  readonly partitions: readonly number[]
}

/** Whether such a request can be answered with an error that concerns all of it. */
export function canRefuse(apiName: string): boolean {
  if (LISTS[apiName] !== undefined) return true
  const api = apis.find(({ name }) => name === apiName)
  return api?.response.kind.members()?.some(({ name }) => name === 'errorCode') === true
}

export function wholeRefusal({ api, version, request }: ArrivedRequest, errorCode: number): Fields {
  const lists = LISTS[api.name]?.(request as Fields, errorCode)
  return complete(api.response.kind, version, { errorCode, ...lists })
}

/** `given` as the version has it: what it lacks is left out, what is missing gets its default. */
export function complete(struct: Kind, version: number, given: Fields): Fields {
  const whole: Record<string, unknown> = {}
  for (const member of struct.members() ?? []) {
    if (!isPresent(member, version)) continue
    const { name, kind } = member
    const value = given[name]
    if (value === undefined) {
      whole[name] = member.default === undefined ? kind.zero() : member.default
    } else if (Array.isArray(value) && kind.members() !== undefined) {
      whole[name] = value.map((element) => complete(kind, version, element as Fields))
    } else whole[name] = value
  }
  return whole
}

function elements(asked: unknown, name: string, more: Fields): readonly Fields[] {
  if (!Array.isArray(asked)) return []
  return asked.map((one: string | Fields) => ({
    ...more,
    [name]: typeof one === 'string' ? one : one[name],
  }))
}
