// Serves the request versions that Apache Kafka 4.0 removed, for samsa.like=3.x. Most differ from
// the oldest remaining version only in their encoding, so its handler serves them. This file has
// the exceptions, which behave as on Apache Kafka 3.9 in KRaft mode.
import type { ListOffsets } from '../../../../protocol/api/02-list-offsets.ts'
import type { OffsetCommit } from '../../../../protocol/api/08-offset-commit.ts'
import type { OffsetFetch } from '../../../../protocol/api/09-offset-fetch.ts'
import { errors } from '../../../../protocol/errors.ts'
import { removedVersionsOf } from '../../../../protocol/removed-versions.ts'
import type { RequestOf, ResponseDraft } from '../../../../protocol/schema/message.ts'
import type { Log } from '../../../../storage/log/log.ts'
import { CONSUMER, EARLIEST, LATEST, partitionToList } from '../02-list-offsets.ts'
import { rejectTopic, classifyTopics } from '../groups/committed-topics.ts'
import type { Handler, RequestContext } from './handler.ts'
import { authorize, splitTopics } from '../security/permissions.ts'

type Context = RequestContext<unknown>
type ListRequest = RequestOf<typeof ListOffsets>
type ListedPartition = ListRequest['topics'][number]['partitions'][number] & {
  readonly maxNumOffsets?: number
}

const VERSION_0: Readonly<Record<string, Handler['serve']>> = {
  ListOffsets: listSegmentOffsets,
  OffsetCommit: rejectZooKeeperCommit,
  OffsetFetch: rejectZooKeeperFetch,
}

/** Returns a handler for each removed version of the handler's API, indexed by version. */
export function removedVersionHandlers(handler: Handler): Handler[] {
  const encoding = removedVersionsOf(handler.api)
  return Array.from({ length: encoding.versions.max + 1 }, (_, version) => {
    const serve = version === 0 ? VERSION_0[handler.api.name] : undefined
    return { ...handler, min: version, max: version, encoding, ...(serve && { serve }) }
  })
}

/** Version 0 stores offsets in ZooKeeper. */
function rejectZooKeeperCommit(
  context: Context,
  { groupId, topics }: RequestOf<typeof OffsetCommit>,
): ResponseDraft<typeof OffsetCommit> {
  const reject = (errorCode: number) => ({
    topics: topics.map((topic) => rejectTopic(topic, errorCode)),
  })
  if (!authorize(context, 'READ', 'GROUP', groupId))
    return reject(errors.GROUP_AUTHORIZATION_FAILED)
  const sorted = classifyTopics(context.node.metadata.image(), topics, { byId: false, by: context })
  return sorted.valid.length === 0
    ? { topics: sorted.rejected }
    : reject(errors.UNSUPPORTED_VERSION)
}

function rejectZooKeeperFetch(
  context: Context,
  { groupId, topics }: RequestOf<typeof OffsetFetch>,
): ResponseDraft<typeof OffsetFetch> {
  const isAllowed = authorize(context, 'DESCRIBE', 'GROUP', groupId)
  const errorCode = isAllowed ? errors.UNSUPPORTED_VERSION : errors.GROUP_AUTHORIZATION_FAILED
  const failed = { committedOffset: -1, metadata: '', errorCode }
  return {
    topics: (topics ?? []).map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, ...failed })),
    })),
  }
}

/** Version 0 knows no record timestamps. It lists the boundaries of segments, newest first. */
function listSegmentOffsets(
  context: Context,
  request: ListRequest,
): ResponseDraft<typeof ListOffsets> {
  const { allowed, rejected } = splitTopics(context, 'DESCRIBE', request.topics, ({ name }) => name)
  const topics = [...allowed, ...rejected].map(({ name, partitions }, i) => ({
    name,
    partitions: partitions.map((requested) => {
      const { partitionIndex } = requested
      const found =
        i < allowed.length
          ? lookUp(context, request, name, requested)
          : errors.TOPIC_AUTHORIZATION_FAILED
      if (typeof found === 'number') return { partitionIndex, errorCode: found }
      // `offset` is not sent. It is for the code that observes responses.
      return {
        partitionIndex,
        errorCode: errors.NONE,
        oldStyleOffsets: found,
        offset: found[0] ?? -1,
      }
    }),
  }))
  return { topics }
}

/** Returns the offsets, or an error code. */
function lookUp(
  { node }: Context,
  request: ListRequest,
  topic: string,
  requested: ListedPartition,
): number[] | number {
  const { timestamp, maxNumOffsets = 1 } = requested
  if (timestamp < EARLIEST) return errors.UNSUPPORTED_VERSION
  const partition = partitionToList(node, request, topic, requested)
  if (typeof partition === 'number') return partition
  if (maxNumOffsets < 0) return errors.UNKNOWN_SERVER_ERROR
  const list = (): number[] => {
    const offsets = boundariesUpTo(partition.log, timestamp, node.clock.now())
      .reverse()
      .slice(0, maxNumOffsets)
    const end = request.replicaId === CONSUMER ? partition.highWatermark : Infinity
    const readable = offsets.filter((offset) => offset <= end)
    return readable.length < offsets.length ? [end, ...readable] : offsets
  }
  return partition.guardRead<number[] | number>(list, (errorCode) => errorCode)
}

/** A segment's start has the time of the segment's last write, and the log's end has `now`. */
function boundariesUpTo(log: Log, timestamp: number, now: number): number[] {
  const segments = [...log.segments()]
  const offsets = segments.map(({ baseOffset }) => Math.max(baseOffset, log.logStartOffset))
  if (log.writtenEndOffset > segments.at(-1)!.baseOffset) offsets.push(log.writtenEndOffset)
  if (timestamp === LATEST) return offsets
  if (timestamp === EARLIEST) return offsets.slice(0, 1)
  const times = segments.map(({ path }) => log.context().fs.stat(path)?.mtimeMs)
  const last = offsets.findLastIndex((_, i) => (times[i] ?? now) <= timestamp)
  return offsets.slice(0, last + 1)
}
