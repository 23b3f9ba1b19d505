// OffsetFetch: queries the coordinator of each group and combines the results. Versions below 8
// request a single group. From version 10 on, topics are identified by ID.
import { ZERO_UUID } from '../../../base/uuid.ts'
import { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import type { MetadataImage } from '../controller/image.ts'
import type {
  Caller,
  OffsetFetchResponseGroup,
  OffsetFetchResponseTopic,
} from '../coordinator/group/messages.ts'
import type { GroupCoordinatorService } from '../coordinator/group-coordinator-service.ts'
import { gather } from '../../../base/gather.ts'
import { callerOf } from './groups/group-caller.ts'
import { handle } from './dispatch/handler.ts'
import { type Requester, authorize, splitTopics } from './security/permissions.ts'

type Request = RequestOf<typeof OffsetFetch>
type Response = ResponseDraft<typeof OffsetFetch>
type Group = Request['groups'][number]
type Topic = NonNullable<Group['topics']>[number]

export const offsetFetch = handle(OffsetFetch, '1-10', (context, request) => {
  const { node, version } = context
  const groups = version >= 8 ? request.groups : [onlyGroup(request)]
  const scope: FetchScope = {
    groups: node.groups,
    image: node.metadata.image(),
    caller: callerOf(context),
    requireStable: request.requireStable,
    by: context,
  }
  const later = context.defer()
  gather<OffsetFetchResponseGroup>(
    groups.map((group) => (found) => fetchGroup(scope, group, found)),
    (found) => later.respond(toResponse(version, found)),
  )
  return later
})

interface FetchScope {
  readonly groups: GroupCoordinatorService
  readonly image: MetadataImage
  readonly caller: Caller
  readonly requireStable: boolean
  readonly by: Requester
}

function onlyGroup({ groupId, topics }: Request): Group {
  const named = topics?.map((topic) => ({ ...topic, topicId: ZERO_UUID })) ?? null
  return { groupId, memberId: null, memberEpoch: -1, topics: named }
}

function fetchGroup(
  scope: FetchScope,
  group: Group,
  found: (response: OffsetFetchResponseGroup) => void,
): void {
  const { caller, image, requireStable, by } = scope
  if (!authorize(by, 'DESCRIBE', 'GROUP', group.groupId)) {
    return found(groupError(group, errors.GROUP_AUTHORIZATION_FAILED, caller.apiVersion))
  }
  const byId = caller.apiVersion >= 10
  const named = byId && group.topics !== null ? withNames(image, group.topics) : group.topics
  const isKnown = ({ name }: Topic): boolean => !byId || name !== ''
  const unknown = named?.filter((topic) => !isKnown(topic)) ?? []
  const request = splitTopics(by, 'DESCRIBE', named?.filter(isKnown) ?? [], ({ name }) => name)
  const topics = named === null ? null : request.allowed
  const call = { caller, request: { ...group, topics, requireStable } }
  scope.groups.submit('offset-fetch', group.groupId, call, ({ errorCode, response }) => {
    if (response === null) return found(groupError(group, errorCode, caller.apiVersion))
    if (response.errorCode !== errors.NONE) return found(response)
    const fetched = topics === null ? filterAuthorized(scope, response.topics) : response.topics
    const hidden = request.rejected.map((one) => noOffsets(one, errors.TOPIC_AUTHORIZATION_FAILED))
    const missing = unknown.map((topic) => noOffsets(topic, errors.UNKNOWN_TOPIC_ID))
    found({ ...response, topics: [...fetched, ...hidden, ...missing] })
  })
}

/** Filters the offsets down to the topics that the client is authorized to describe. */
function filterAuthorized(
  { by, image, caller }: FetchScope,
  topics: readonly OffsetFetchResponseTopic[],
): readonly OffsetFetchResponseTopic[] {
  const { allowed } = splitTopics(by, 'DESCRIBE', topics, ({ name }) => name)
  return caller.apiVersion >= 10 ? withIds(image, allowed) : allowed
}

function withNames(image: MetadataImage, topics: readonly Topic[]): Topic[] {
  return topics.map((topic) => ({
    ...topic,
    name: image.topicsById.get(topic.topicId)?.name ?? '',
  }))
}

/** Adds topic IDs. Offsets of topics that no longer exist have no ID and are omitted. */
function withIds(
  image: MetadataImage,
  topics: readonly OffsetFetchResponseTopic[],
): OffsetFetchResponseTopic[] {
  return topics.flatMap((topic) => {
    const topicId = image.topicsByName.get(topic.name)?.id
    return topicId === undefined ? [] : [{ ...topic, topicId }]
  })
}

/** Version 1 has no top-level error code, so the error is reported for each partition. */
function groupError(group: Group, errorCode: number, version: number): OffsetFetchResponseGroup {
  const { groupId } = group
  if (version >= 2) return { groupId, errorCode, topics: [] }
  const topics = (group.topics ?? []).map((topic) => noOffsets(topic, errorCode))
  return { groupId, errorCode, topics }
}

function noOffsets(topic: Topic, errorCode: number): OffsetFetchResponseTopic {
  const { name, topicId, partitionIndexes } = topic
  const partitions = partitionIndexes.map((partitionIndex) => ({
    partitionIndex,
    committedOffset: -1,
    committedLeaderEpoch: -1,
    metadata: '',
    errorCode,
  }))
  return { name, topicId, partitions }
}

function toResponse(version: number, groups: readonly OffsetFetchResponseGroup[]): Response {
  if (version >= 8) return { topics: [], groups }
  const [group] = groups
  const { errorCode = errors.NONE, topics = [] } = group ?? {}
  return { errorCode, topics, groups: [] }
}
