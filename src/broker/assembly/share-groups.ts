// Creates the components that deliver records from this broker's partitions to share groups.
import type { Node } from '../handlers/dispatch/node.ts'
import type { BrokerEnvironment } from '../lifecycle/environment.ts'
import { SharePartitionManager } from '../share/share-partition-manager.ts'
import type { ShareRules } from '../share/share-partition.ts'
import { ShareSessionCache } from '../share/share-sessions.ts'
import { DeadLetterWriter } from '../share/dead-letter-queue.ts'

/** The maximum total number of partitions in all share sessions. */
const MAX_SESSION_PARTITIONS = 1_000_000
/** The share.version level that introduced the dead letter queue. */
const DEAD_LETTER_FEATURE_LEVEL = 2

/**
 * `nodeNow` is a getter, because the `Node` is built from the components that this function
 * returns.
 */
export function shareGroups(
  { clock, deadlines, survivors }: BrokerEnvironment,
  nodeNow: () => Node,
): Pick<Node, 'shares' | 'shareSessions'> {
  let deadLetterWriter: DeadLetterWriter | undefined
  const shares = new SharePartitionManager({
    clock,
    deadlines,
    persister: {
      read: (request, done) => nodeNow().sharePersister.read(request, done),
      write: (request, done) => nodeNow().sharePersister.write(request, done),
    },
    deadLetters: {
      enqueue(...record) {
        deadLetterWriter ??= new DeadLetterWriter(nodeNow())
        deadLetterWriter.enqueue(...record)
      },
    },
    rulesOf: (groupId) => rulesOf(nodeNow(), groupId),
    resetOf: (groupId) => nodeNow().groupConfig(groupId)['share.auto.offset.reset'],
    fixedStartOf: (groupId, { topic, index }) => survivors?.shareStartOf(groupId, topic, index),
    searches: { add: (steps) => nodeNow().partitions.largeBatches.add(steps) },
  })
  const limits = () => ({
    sessions: nodeNow().groups.settings().broker['group.share.max.share.sessions'],
    partitions: MAX_SESSION_PARTITIONS,
  })
  const shareSessions = new ShareSessionCache(limits, {
    memberLeft: (groupId, memberId) => shares.release(groupId, memberId),
    groupLeft: (groupId) => shares.close(groupId),
    groupDisconnected: (groupId) => shares.forgetStartOffsets(groupId),
  })
  return { shares, shareSessions }
}

function rulesOf(node: Node, groupId: string): ShareRules {
  const config = node.groupConfig(groupId)
  const level = node.metadata.image().features.get('share.version') ?? 0
  return {
    deliveryCountLimit: config['share.delivery.count.limit'],
    maxRecordLocks: config['share.partition.max.record.locks'],
    lockDurationMs: config['share.record.lock.duration.ms'],
    isRenewEnabled: config['share.renew.acknowledge.enable'],
    hasDeadLetters:
      level >= DEAD_LETTER_FEATURE_LEVEL && config['errors.deadletterqueue.topic.name'] !== '',
  }
}
