// DescribeLogDirs: sizes of partitions by log directory (KIP-113, KIP-827). Of thousands the reply
// is made in slices.
import { inSlices } from '../../../base/slices.ts'
import { DescribeLogDirs, LogDirPartition } from '../../../protocol/api/35-describe-log-dirs.ts'
import { errors } from '../../../protocol/errors.ts'
import { writer } from '../../../protocol/schema/codec.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { EncodedItems } from '../../../protocol/wire/part.ts'
import { Writer } from '../../../protocol/wire/writer.ts'
import { effectiveValue } from '../../config/layers.ts'
import { cordonsDirectories, metadataVersionOf } from '../controller/features.ts'
import { handle, type Later, type RequestContext } from './handler.ts'
import { mayOnCluster } from './rights.ts'

type Request = RequestOf<typeof DescribeLogDirs>
type Reply = ResponseDraft<typeof DescribeLogDirs>
type TopicReply = Reply['results'][number]['topics'][number]
type Context = RequestContext<Reply>

export const describeLogDirs = handle(
  DescribeLogDirs,
  '1-5',
  (context: Context, request: Request): Reply | Later<Reply> => {
    if (!mayOnCluster(context, 'DESCRIBE')) {
      return { throttleTimeMs: 0, errorCode: errors.CLUSTER_AUTHORIZATION_FAILED, results: [] }
    }
    const later = context.later()
    const topics: TopicReply[] = []
    inSlices(context.node.clock, sizes(context, request, topics), (error) => {
      if (error === undefined) later.answer(replyOf(context, topics))
      else {
        context.node.unexpected(error)
        later.close('its request failed')
      }
    })
    return later
  },
)

/** Fills `topics`, a partition in each step. */
function* sizes(
  { node, version }: Context,
  request: Request,
  topics: TopicReply[],
): Generator<void, void> {
  const asked =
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
  for (const { topic, index, log } of node.partitions.all()) {
    if (topic !== name) endTopic()
    name = topic
    if (asked === null || asked.get(topic)?.has(index) === true) {
      const partitionSize = log.sizeInBytes()
      write(encoded, { partitionIndex: index, partitionSize, offsetLag: 0, isFutureKey: false })
      count++
    }
    yield
  }
  endTopic()
}

function replyOf({ node }: Context, topics: readonly TopicReply[]): Reply {
  const { directory, totalBytes, usableBytes } = node.diskSpace()
  const errorCode = errors.NONE
  const isCordoned =
    cordonsDirectories(metadataVersionOf(node.metadata.image())) &&
    effectiveValue(node.configLayers(), 'cordoned.log.dirs').length > 0
  return {
    throttleTimeMs: 0,
    errorCode,
    results: [{ errorCode, logDir: directory, topics, totalBytes, usableBytes, isCordoned }],
  }
}
