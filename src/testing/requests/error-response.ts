// Builds responses that fail a whole request. They carry the error code wherever the version has a
// field for it, and the protocol's defaults in all other fields.
import { apis } from '../../../protocol/api/index.ts'
import { isPresent, type Kind } from '../../../protocol/schema/kind.ts'
import type { ArrivedRequest } from '../../broker/handlers/dispatch/interceptor.ts'

type Fields = Readonly<Record<string, unknown>>

type Lists = (request: Fields, errorCode: number) => Fields

/**
 * Builds the response lists that have one error code per group, key or partition of the request.
 */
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

/** Returns whether this API's response can report an error for the whole request. */
export function canReportError(apiName: string): boolean {
  if (LISTS[apiName] !== undefined) return true
  const api = apis.find(({ name }) => name === apiName)
  return api?.response.kind.members()?.some(({ name }) => name === 'errorCode') === true
}

export function errorResponse(
  { api, version, request }: ArrivedRequest,
  errorCode: number,
): Fields {
  const lists = LISTS[api.name]?.(request, errorCode)
  return complete(api.response.kind, version, { errorCode, ...lists })
}

/**
 * Fits `given` to a version: drops the fields that the version lacks, and fills in defaults for
 * missing ones.
 */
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

function elements(request: unknown, name: string, more: Fields): readonly Fields[] {
  if (!Array.isArray(request)) return []
  return request.map((entry: string | Fields) => ({
    ...more,
    [name]: typeof entry === 'string' ? entry : entry[name],
  }))
}
