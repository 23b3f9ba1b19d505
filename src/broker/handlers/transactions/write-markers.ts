// Writes transaction markers to partitions that this broker leads, for WriteTxnMarkers requests and
// for the local transaction coordinator. Markers for __consumer_offsets go through the group
// coordinator, which must update its pending offsets.
import { errors } from '../../../../protocol/errors.ts'
import { txnMarkerBatch } from '../../../../storage/producers/txn-marker.ts'
import type { MarkerOutcome, SentMarker } from '../../coordinator/txn/marker-channel-manager.ts'
import type { TopicPartitions } from '../../coordinator/txn/transaction.ts'
import type { Clock } from '../../../../base/clock.ts'
import { gather } from '../../../../base/gather.ts'
import type { Partition } from '../../partition/partition.ts'
import { type AppendNode, appendReplicated } from '../../partition/append-replicated.ts'
import { GROUP_METADATA_TOPIC } from '../metadata/internal-topics.ts'
import type { Node } from '../dispatch/node.ts'

export type MarkerNode = AppendNode & Pick<Node, 'partitions' | 'groups' | 'verifications'>

/** Calls `done` once, when every marker has been replicated or has failed. */
export function writeMarkers(
  node: MarkerNode,
  marker: SentMarker,
  partitions: readonly TopicPartitions[],
  done: (outcome: MarkerOutcome) => void,
): void {
  const places = partitions.flatMap(({ topic, partitions: indexes }) =>
    indexes.map((index) => ({ topic, index })),
  )
  gather<number>(
    places.map((place) => (written) => writeMarker(node, marker, place, written)),
    (codes) => {
      const byPlace = new Map(places.map(({ topic, index }, i) => [`${topic}-${index}`, codes[i]!]))
      done((topic, index) => byPlace.get(`${topic}-${index}`) ?? errors.NONE)
    },
  )
}

function writeMarker(
  node: MarkerNode,
  marker: SentMarker,
  { topic, index }: { readonly topic: string; readonly index: number },
  written: (errorCode: number) => void,
): void {
  const partition = node.partitions.get(topic, index)
  if (partition === undefined) return written(errors.UNKNOWN_TOPIC_OR_PARTITION)
  const unusable = partition.check(-1)
  if (unusable !== errors.NONE) return written(unusable)
  const { producerId, producerEpoch } = marker
  const verdict = partition.log.producers.validateMarker(producerId, producerEpoch, marker)
  if (verdict.kind === 'error') return written(errors[verdict.error])
  node.verifications.end(partition, producerId)
  if (topic === GROUP_METADATA_TOPIC) return endOffsets(node, marker, index, written)
  // The marker would take an offset, and make the log expect sequence number 0 from the producer.
  if (node.verifications.hasLostState(partition, producerId)) return written(errors.NONE)
  const bytes = txnMarkerBatch(marker, markerTime(partition, producerId, node.clock))
  appendReplicated(node, partition, { bytes, origin: 'coordinator' }, written)
}

/**
 * After a test has advanced the broker's clock, a marker with that time would match every search by
 * timestamp. With samsa.record.age=arrival, it then gets the time of its records.
 */
function markerTime({ log }: Partition, producerId: number, clock: Clock): number {
  const now = clock.now()
  if (clock.isAhead?.() !== true || log.context().limits.agesByArrival !== true) return now
  const last = log.producers.get(producerId)?.lastTimestamp ?? -1
  return last < 0 ? now : Math.min(last, now)
}

/**
 * Passes the marker to the group coordinator. Any error becomes NOT_LEADER_OR_FOLLOWER, because
 * transaction coordinators do not handle group coordinator errors.
 */
function endOffsets(
  { groups }: MarkerNode,
  marker: SentMarker,
  partition: number,
  written: (errorCode: number) => void,
): void {
  const call = { caller: INTERNAL_CALLER, request: marker }
  groups.submitToShard('end-transaction', partition, call, ({ errorCode }) =>
    written(errorCode === errors.NONE ? errorCode : errors.NOT_LEADER_OR_FOLLOWER),
  )
}

const INTERNAL_CALLER = { apiVersion: 0, clientId: '', clientHost: '', connection: -1 }
