// AlterReplicaLogDirs (KIP-113): a broker has one log directory, and all partitions are there.
import { AlterReplicaLogDirs } from '../../../protocol/api/34-alter-replica-log-dirs.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { handle, type RequestContext } from './handler.ts'
import { mayOnCluster } from './rights.ts'

type Request = RequestOf<typeof AlterReplicaLogDirs>
type Reply = ResponseDraft<typeof AlterReplicaLogDirs>

export const alterReplicaLogDirs = handle(
  AlterReplicaLogDirs,
  '1-2',
  (context: RequestContext<Reply>, request: Request): Reply => {
    const { node } = context
    const isAllowed = mayOnCluster(context, 'ALTER')
    const { directory } = node.diskSpace()
    const { topicsByName } = node.metadata.image()
    const codeOf = (path: string, topic: string, index: number): number => {
      if (!isAllowed) return errors.CLUSTER_AUTHORIZATION_FAILED
      if (path !== directory) return errors.LOG_DIR_NOT_FOUND
      if (topicsByName.get(topic)?.partitions[index] === undefined) {
        return errors.UNKNOWN_TOPIC_OR_PARTITION
      }
      const isThere = node.partitions.get(topic, index) !== undefined
      return isThere ? errors.NONE : node.partitions.absence(topic, index)
    }
    const results = request.dirs.flatMap(({ path, topics }) =>
      topics.map(({ name, partitions }) => ({
        topicName: name,
        partitions: partitions.map((partitionIndex) => ({
          partitionIndex,
          errorCode: codeOf(path, name, partitionIndex),
        })),
      })),
    )
    return { throttleTimeMs: 0, results }
  },
)
