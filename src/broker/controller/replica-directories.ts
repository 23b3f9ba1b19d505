// Looks up the log directory of each replica (KIP-858), and whether that directory is online. If a
// directory is gone, so are the records of its replicas, even if the broker is running.
import { ONE_UUID, type Uuid, ZERO_UUID } from '../../../base/uuid.ts'
import type { BrokerImage, PartitionImage } from './image.ts'

interface Brokers {
  readonly brokers: ReadonlyMap<number, BrokerImage>
}

/** Kafka's directory ID LOST, which means that the replica is in some failed directory. */
export const LOST: Uuid = 'AAAAAAAAAAAAAAAAAAAAAg'

/**
 * Returns the directory ID for a new replica on this broker. It is UNASSIGNED if the broker has
 * several directories and chooses one itself, and MIGRATING if the broker registered none.
 */
export function directoryOf({ brokers }: Brokers, id: number): Uuid {
  const directories = brokers.get(id)?.directories ?? []
  if (directories.length === 0) return ZERO_UUID
  return directories.length === 1 ? directories[0]! : ONE_UUID
}

/**
 * Returns the directory of the replica on broker `id`. Returns undefined if there is no such
 * replica or the metadata.version does not track directories.
 */
export function directoryIn(
  { replicas, directories }: Pick<PartitionImage, 'replicas' | 'directories'>,
  id: number,
): Uuid | undefined {
  return directories[replicas.indexOf(id)]
}

/**
 * Whether the directory is online on this broker. As in Apache Kafka, it counts as online if its ID
 * is missing, UNASSIGNED or MIGRATING. If the broker registered no directories, every ID except
 * LOST counts as online.
 */
export function hasDirectory({ brokers }: Brokers, id: number, directory: Uuid | undefined) {
  if (directory === undefined || directory === ZERO_UUID || directory === ONE_UUID) return true
  const registered = brokers.get(id)?.directories ?? []
  return directory !== LOST && (registered.length === 0 || registered.includes(directory))
}

/** Returns the replicas whose broker is not in `live` or whose directory has failed. */
export function offlineReplicas(
  state: Brokers,
  partition: PartitionImage,
  live: { has(id: number): boolean },
): number[] {
  return partition.replicas.filter(
    (id) => !live.has(id) || !hasDirectory(state, id, directoryIn(partition, id)),
  )
}
