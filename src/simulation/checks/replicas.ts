// Inspects all replicas after the faults have ended, to see whether they are in sync and what their
// logs contain.
import type { PartitionImage } from '../../broker/controller/image.ts'
import { batchesIn } from '../clients/batches.ts'
import type { Cluster } from '../cluster.ts'
import { bytesOf } from './history.ts'
import { type StoredRecord, storedRecords } from './log-check.ts'

const READ_BYTES = 1 << 20

/**
 * Returns whether every partition has a full ISR, no open transaction, and the same log end offset
 * and high watermark on all replicas.
 */
export function areReplicasInSync(cluster: Cluster): boolean {
  const topics = [...(cluster.metadata?.topicsById.values() ?? [])]
  return topics.every(({ name, partitions }) =>
    partitions.every((partition) => isPartitionInSync(cluster, name, partition)),
  )
}

function isPartitionInSync(
  cluster: Cluster,
  topic: string,
  { topicId, index, isr, replicas, leader }: PartitionImage,
): boolean {
  if (leader < 0 || isr.length < replicas.length) return false
  const held = replicas.map((id) => cluster.node(id)?.parts?.partitions.localReplica(topic, index))
  const ends = held
    .filter((partition) => partition?.topicId === topicId)
    .flatMap((partition) => [partition!.log.logEndOffset, partition!.highWatermark])
  const isOpen = held.some((one) => one?.log.producers.firstUnstableOffset() !== undefined)
  return !isOpen && ends.length === 2 * replicas.length && new Set(ends).size === 1
}

/** Returns the partition's leader according to the latest metadata, or undefined if it has none. */
export function leaderOf(cluster: Cluster, topic: string, index = 0): number | undefined {
  const leader = cluster.metadata?.topicsByName.get(topic)?.partitions[index]?.leader ?? -1
  return leader < 0 ? undefined : leader
}

/** Returns the records of each partition of a topic. The replicas must be in sync. */
export function storedIn(
  cluster: Cluster,
  topic: string,
  nodes: readonly number[],
): (readonly StoredRecord[])[] {
  const { partitions } = cluster.metadata!.topicsByName.get(topic)!
  return partitions.map(({ index }) =>
    storedRecords(`${topic}-${index}`, logOf(cluster, topic, index, nodes)),
  )
}

/** Returns the partition's whole log from the first of these nodes that has a replica. */
export function logOf(
  cluster: Cluster,
  topic: string,
  index: number,
  nodes: readonly number[],
): Buffer {
  const { log } = nodes
    .map((id) => cluster.node(id)!.parts!.partitions.localReplica(topic, index))
    .find((one) => one !== undefined)!
  const parts: Buffer[] = []
  for (let offset = log.logStartOffset; offset < log.logEndOffset;) {
    const slice = log.read(offset, READ_BYTES, { minOneMessage: true })
    if (slice === 'OFFSET_OUT_OF_RANGE')
      throw new Error(`offset ${offset} of ${topic}-${index} is out of range`)
    const bytes = bytesOf(slice)
    parts.push(bytes)
    offset = batchesIn(bytes).at(-1)!.nextOffset
  }
  return Buffer.concat(parts)
}

/** Yields lines that describe each node's view of the cluster. */
export function* describeNodes(cluster: Cluster, nodes: readonly number[]): Generator<string> {
  for (const id of nodes) {
    const node = cluster.node(id)
    yield `node ${id} is ${node?.state ?? 'dead'}`
    if (node?.broker === undefined) continue
    const { role, epoch, leaderId, highWatermark } = node.parts!.quorum.raft.quorum
    const isFenced = cluster.metadata?.brokers.get(id)?.fenced !== false
    const fenced = isFenced ? 'fenced, ' : ''
    const own = `${fenced}${role.name} in quorum epoch ${epoch} with leader ${leaderId}`
    yield `  ${own}, metadata high watermark ${highWatermark}`
    for (const partition of node.parts!.partitions.opened()) {
      const { name, state, log } = partition
      const ends = `high watermark ${partition.highWatermark}, log end offset ${log.logEndOffset}`
      yield `  ${name}: ${state} in epoch ${partition.leaderEpoch}, ${ends}`
    }
  }
  for (const { topicId, index, leader, leaderEpoch, isr } of cluster.partitions()) {
    yield `${topicId} ${index}: leader ${leader}, leader epoch ${leaderEpoch}, ISR ${isr.join(',')}`
  }
}
