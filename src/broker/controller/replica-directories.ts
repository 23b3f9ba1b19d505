// In which log directory of its broker each replica is (KIP-858), and whether that directory is
// there: the records of a replica are gone with its directory, whatever the broker serves by now.
import { ONE_UUID, type Uuid, ZERO_UUID } from '../../../base/uuid.ts'
import type { BrokerImage, PartitionImage } from './image.ts'

interface Brokers {
  readonly brokers: ReadonlyMap<number, BrokerImage>
}

/** Directory id LOST: somewhere in a directory that failed. */
export const LOST: Uuid = 'AAAAAAAAAAAAAAAAAAAAAg'

/** A broker with one directory is told it; with several it chooses itself: UNASSIGNED. */
export function directoryOf({ brokers }: Brokers, id: number): Uuid {
  const directories = brokers.get(id)?.directories ?? []
  if (directories.length === 0) return ZERO_UUID
  return directories.length === 1 ? directories[0]! : ONE_UUID
}

/** undefined where the metadata level does not know of directories, or `id` has no replica. */
export function directoryIn(
  { replicas, directories }: Pick<PartitionImage, 'replicas' | 'directories'>,
  id: number,
): Uuid | undefined {
  return directories[replicas.indexOf(id)]
}

/** Apache Kafka's rule: what the controller does not know counts as there. */
export function hasDirectory({ brokers }: Brokers, id: number, directory: Uuid | undefined) {
  if (directory === undefined || directory === ZERO_UUID || directory === ONE_UUID) return true
  const registered = brokers.get(id)?.directories ?? []
  return directory !== LOST && (registered.length === 0 || registered.includes(directory))
}

/** Those whose broker is none of the `live` ones, or whose directory has failed. */
export function offlineReplicas(
  state: Brokers,
  partition: PartitionImage,
  live: { has(id: number): boolean },
): number[] {
  return partition.replicas.filter(
    (id) => !live.has(id) || !hasDirectory(state, id, directoryIn(partition, id)),
  )
}
