// One batch of a Produce request on its way to the log: finding its partition, and reporting its
// append.
import { errors } from '../../../../protocol/errors.ts'
import { BatchView } from '../../../../protocol/records/batch.ts'
import { hasUsedPolyfill } from '../../../../protocol/records/compression/wasm.ts'
import type { AppendRequest } from '../../partition/append.ts'
import { reject } from '../../partition/append-result.ts'
import type { Partition } from '../../partition/partition.ts'
import { lacksReplicas, type PartitionSettings } from '../../partition/settings.ts'
import { checkFraming, type ValidBatch } from '../../partition/validate.ts'
import type { Mutable } from '../dispatch/handler.ts'
import { isInternalTopic } from '../metadata/internal-topics.ts'
import type { Context, PartitionResponse } from './response.ts'

export interface Write extends Mutable<AppendRequest> {
  bytes: Buffer
  readonly topic: string
  readonly topicId: string
  readonly response: PartitionResponse
  /** The partition and its settings at the time of the validation. */
  partition: Partition | undefined
  settings: PartitionSettings | undefined
  /** The request's next write. */
  next: Write | undefined
}

interface WriteContext extends Pick<Context, 'version' | 'connection' | 'clientId'> {
  readonly node: Pick<Context['node'], 'metadata' | 'partitions' | 'storageLimit' | 'telemetry'>
}

/** The client id with which Apache Kafka's own tools may append to internal topics. */
const ADMIN_CLIENT_ID = '__admin_client'
const SLOW_DECODERS =
  'decompressing lz4, snappy and zstd in much slower JavaScript, because WebAssembly is missing ' +
  'or cannot reserve memory. Run the broker without ulimit -v, and not in jitless mode.'

export function createWrite(
  { version, connection, node }: WriteContext,
  { topic, topicId, records }: { topic: string; topicId: string; records: Buffer | null },
  response: PartitionResponse,
): Write {
  return {
    topic,
    topicId,
    response,
    bytes: records ?? Buffer.alloc(0),
    version,
    origin: 'client',
    received: connection,
    storageLimit: node.storageLimit,
    partition: undefined,
    settings: undefined,
    validation: undefined,
    verification: undefined,
    next: undefined,
  }
}

/** Returns the partition if it can take the write now. Otherwise puts the error in the response. */
export function findPartition(
  context: WriteContext,
  write: Write,
  acks: number,
): Partition | undefined {
  const { node, clientId, version } = context
  const { topic, response } = write
  const { index } = response
  const image = node.metadata.image().topicsByName.get(topic)?.partitions[index]
  if (image === undefined) return response.reject(errors.UNKNOWN_TOPIC_OR_PARTITION)
  if (isInternalTopic(topic) && clientId !== ADMIN_CLIENT_ID) {
    return response.reject(errors.INVALID_TOPIC_EXCEPTION)
  }
  const partition = node.partitions.get(topic, index, image.topicId)
  let errorCode = partition?.check(-1) ?? node.partitions.errorForMissing(topic, index)
  if (partition === undefined) {
    if (version >= 10 && errorCode === errors.NOT_LEADER_OR_FOLLOWER) {
      response.currentLeader = { leaderId: image.leader, leaderEpoch: image.leaderEpoch }
    }
  } else if (errorCode === errors.NONE && acks === -1 && lacksReplicas(image, partition.settings)) {
    errorCode = errors.NOT_ENOUGH_REPLICAS
  }
  if (errorCode !== errors.NONE) {
    node.telemetry?.produced(topic, errorCode)
    return response.reject(errorCode)
  }
  if (Math.abs(acks) <= 1) return partition
  response.take(checkFraming(write) ?? reject(errors.INVALID_REQUIRED_ACKS))
  return undefined
}

/** Reports the outcome of an append to the metrics, the findings and the leniency warnings. */
export function notifyAppend(
  context: Context,
  { topic, log }: Partition,
  write: Write,
  acks: number,
): void {
  const { telemetry, observer, leniencies, notices } = context.node
  if (hasUsedPolyfill()) notices.logOnce(SLOW_DECODERS)
  const { bytes, response } = write
  const { errorCode, baseOffset, index: partition } = response
  telemetry?.produced(topic, errorCode)
  if (errorCode === errors.MESSAGE_TOO_LARGE && acks !== 0) {
    response.oversizedRecords = new BatchView(bytes).recordCount
  }
  if (errorCode !== errors.NONE) return
  if (telemetry !== undefined) {
    const traffic = telemetry.trafficOf(topic)
    traffic.bytesIn += bytes.length
    traffic.recordsIn += response.requiredOffset - baseOffset
  }
  if (observer === undefined && leniencies === undefined) return
  const hasLinkedBlocks = (write.validation as ValidBatch | undefined)?.hasLinkedBlocks
  const isFirst = baseOffset === log.logStartOffset
  const batch = { topic, partition, baseOffset, bytes, hasLinkedBlocks, isFirst }
  observer?.appended(context, batch)
  leniencies?.appended(context, batch)
}
