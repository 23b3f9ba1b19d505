// DescribeLogDirs: returns partition sizes by log directory (KIP-113, KIP-827). The response is
// built in time slices, because there may be thousands of partitions.
import { inSlices } from '../../../base/slices.ts'
import { DescribeLogDirs, LogDirPartition } from '../../../protocol/api/35-describe-log-dirs.ts'
import { errors } from '../../../protocol/errors.ts'
import { writer } from '../../../protocol/schema/codec.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { EncodedItems } from '../../../protocol/wire/part.ts'
import { Writer } from '../../../protocol/wire/writer.ts'
import { cordonsDirectories, metadataVersionOf } from '../controller/features.ts'
import type { LogDirectory } from '../partition/log-directory.ts'
import { handle, type DeferredResponse, type RequestContext } from './dispatch/handler.ts'
import { authorizeOnCluster } from './security/permissions.ts'

type Request = RequestOf<typeof DescribeLogDirs>
type Response = ResponseDraft<typeof DescribeLogDirs>
type Result = Response['results'][number]
type TopicResponse = Result['topics'][number]
type Context = RequestContext<Response>

export const describeLogDirs = handle(
  DescribeLogDirs,
  '1-5',
  (context: Context, request: Request): Response | DeferredResponse<Response> => {
    if (!authorizeOnCluster(context, 'DESCRIBE')) {
      return { throttleTimeMs: 0, errorCode: errors.CLUSTER_AUTHORIZATION_FAILED, results: [] }
    }
    const later = context.defer()
    const results: Result[] = []
    inSlices(context.node.clock, describe(context, request, results), (error) => {
      if (error === undefined) later.respond({ throttleTimeMs: 0, errorCode: errors.NONE, results })
      else {
        context.node.unexpected(error)
        later.close('an unexpected error occurred while handling the request')
      }
    })
    return later
  },
)

/** Fills `results`, one partition per step. */
function* describe(context: Context, request: Request, results: Result[]): Generator<void, void> {
  const { node } = context
  const { directories } = node.partitions
  for (const path of directories.paths) {
    const logDir = directories.toAbsolutePath(path)
    const directory = directories.online().find((each) => each.path === path)
    const topics =
      directory === undefined ? [] : yield* collectPartitionSizes(context, request, directory)
    const space = directory && node.partitions.spaceOf(directory)
    const isCordoned =
      cordonsDirectories(metadataVersionOf(node.metadata.image())) && directories.isCordoned(path)
    results.push(
      space === undefined
        ? { errorCode: errors.KAFKA_STORAGE_ERROR, logDir, topics: [] }
        : { errorCode: errors.NONE, logDir, topics, ...space, isCordoned },
    )
  }
}

function* collectPartitionSizes(
  { node: { partitions }, version }: Context,
  request: Request,
  directory: LogDirectory,
): Generator<void, TopicResponse[]> {
  const topics: TopicResponse[] = []
  const requested =
    request.topics === null
      ? null
      : new Map(request.topics.map(({ topic, partitions }) => [topic, new Set(partitions)]))
  const write = writer(LogDirPartition, version)
  const encoded = new Writer(4096)
  let name: string | undefined
  let count = 0
  const endTopic = (): void => {
    if (name !== undefined && count > 0) {
      topics.push({ name, partitions: new EncodedItems(count, encoded.toBuffer()) })
    }
    count = 0
  }
  for (const partition of partitions.all()) {
    const { topic, index } = partition
    if (topic !== name) endTopic()
    name = topic
    const future = partitions.futureOf(partition)
    const isFutureKey = future?.directory === directory
    const isHere = isFutureKey || partitions.directories.of(partition) === directory
    if (isHere && (requested === null || requested.get(topic)?.has(index) === true)) {
      const log = isFutureKey ? future.log : partition.log
      const offsetLag = Math.max(0, partition.log.logEndOffset - log.logEndOffset)
      const partitionSize = log.sizeInBytes()
      write(encoded, { partitionIndex: index, partitionSize, offsetLag, isFutureKey })
      count++
    }
    yield
  }
  endTopic()
  return topics
}
