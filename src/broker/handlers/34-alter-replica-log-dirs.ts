// AlterReplicaLogDirs: moves replicas to another log directory of this broker, or chooses the
// directory for a replica that a reassignment will create (KIP-113). The response is sent once the
// moves have started.
import { isSamePath } from '../../../storage/fs/path.ts'
import { inSlices } from '../../../base/slices.ts'
import { AlterReplicaLogDirs } from '../../../protocol/api/34-alter-replica-log-dirs.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { hasFutureName } from '../../../storage/directory/removal.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import type { Node } from './dispatch/node.ts'
import { authorizeOnCluster } from './security/permissions.ts'

type Request = RequestOf<typeof AlterReplicaLogDirs>
type Response = ResponseDraft<typeof AlterReplicaLogDirs>
type PartitionResult = Response['results'][number]['partitions'][number]

export const alterReplicaLogDirs = handle(
  AlterReplicaLogDirs,
  '1-2',
  (context: RequestContext<Response>, request: Request) => {
    const { node } = context
    const isAllowed = authorizeOnCluster(context, 'ALTER')
    const later = context.defer()
    const byTopic = new Map<string, PartitionResult[]>()
    // The work is done in time slices, because each move creates a directory and fsyncs its parent.
    function* steps(): Generator<void, void> {
      for (const { path, topics } of request.dirs) {
        for (const { name, partitions: indexes } of topics) {
          const partitions = byTopic.get(name) ?? []
          byTopic.set(name, partitions)
          for (const partitionIndex of indexes) {
            const errorCode = isAllowed
              ? move(node, path, name, partitionIndex)
              : errors.CLUSTER_AUTHORIZATION_FAILED
            partitions.push({ partitionIndex, errorCode })
            yield
          }
        }
      }
    }
    inSlices(node.clock, steps(), (error) => {
      const results = Array.from(byTopic, ([topicName, partitions]) => ({ topicName, partitions }))
      if (error === undefined) return later.respond({ throttleTimeMs: 0, results })
      node.unexpected(error)
      later.close('an unexpected error occurred while handling the request')
    })
    return later
  },
)

/**
 * Starts one move and returns its error code. The checks run in the same order as in Apache Kafka.
 */
function move(node: Node, requested: string, topic: string, index: number): number {
  const { partitions } = node
  const { directories } = partitions
  if (!hasFutureName(topic, index)) return errors.INVALID_TOPIC_EXCEPTION
  const wanted = directories.toAbsolutePath(requested)
  const path = directories.paths.find((each) =>
    isSamePath(directories.toAbsolutePath(each), wanted),
  )
  if (path === undefined) return errors.LOG_DIR_NOT_FOUND
  const target = directories.online().find((each) => each.path === path)
  if (target === undefined) return errors.KAFKA_STORAGE_ERROR
  if (directories.isCordoned(path)) return errors.INVALID_REPLICA_ASSIGNMENT
  const partition = partitions.localReplica(topic, index)
  if (partition !== undefined) {
    return partitions.move(partition, target) ? errors.NONE : errors.KAFKA_STORAGE_ERROR
  }
  const absence = partitions.errorForMissing(topic, index)
  if (absence === errors.KAFKA_STORAGE_ERROR) return absence
  directories.prefer({ topic, index }, target)
  const isKnown = node.metadata.image().topicsByName.get(topic)?.partitions[index] !== undefined
  return isKnown ? errors.REPLICA_NOT_AVAILABLE : errors.UNKNOWN_TOPIC_OR_PARTITION
}
