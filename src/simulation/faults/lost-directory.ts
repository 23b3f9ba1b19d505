// A fault that replaces a disk while another replica is down. For a partition with two replicas,
// one broker is killed and then the other, which is the last in-sync replica. The first broker
// restarts, and the second restarts with an empty disk and therefore a new directory id. The second
// must not become leader, because the first would then truncate its whole log. Writes are suspended
// during the fault, so the first broker has all the records.
import { randomBelow, type Random } from '../../../base/random.ts'
import type { Cluster } from '../cluster.ts'

export interface ReplicaPair {
  readonly partition: string
  readonly first: number
  readonly last: number
}

/**
 * Picks a non-empty partition that has two replicas, both in sync. Returns undefined if there is
 * none.
 */
export function findPair(cluster: Cluster, random: Random): ReplicaPair | undefined {
  const pairs = [...(cluster.metadata?.topicsById.values() ?? [])].flatMap(({ name, partitions }) =>
    partitions.flatMap(({ index, leader, replicas, isr }) => {
      const last = replicas.find((id) => id !== leader)
      const held = cluster.node(leader)?.parts?.partitions.localReplica(name, index)
      const isPair = replicas.length === 2 && isr.length === 2 && last !== undefined
      if (!isPair || (held?.highWatermark ?? 0) === 0) return []
      const partition = `${name}-${index}`
      return [
        { partition, first: leader, last },
        { partition, first: last, last: leader },
      ]
    }),
  )
  return pairs[randomBelow(random, pairs.length)]
}

/**
 * Runs the fault, yielding the condition that each next step waits for. If it is ended early, both
 * brokers are started.
 */
export function* loseDirectory(
  { first, last }: ReplicaPair,
  environment: {
    readonly cluster: Cluster
    /** Suspends writes. Returns true if no write is in flight. */
    readonly hold: () => boolean
    readonly boot: (node: number) => void
    readonly replaceDisk: (node: number) => void
  },
): Generator<() => boolean, void> {
  const { cluster, hold, boot, replaceDisk } = environment
  const isRunning = (id: number) => (): boolean => cluster.node(id)?.state === 'running'
  const isFenced = (id: number) => (): boolean => cluster.metadata?.brokers.get(id)?.fenced === true
  try {
    yield hold
    const until = cluster.clock.monotonic() + 500
    yield () => cluster.clock.monotonic() >= until
    cluster.killNow(first)
    yield isFenced(first)
    cluster.killNow(last)
    boot(first)
    // Once two of the three voters have all the metadata again, the third can safely lose its copy.
    yield isRunning(first)
    replaceDisk(last)
    boot(last)
    yield isRunning(last)
  } finally {
    for (const id of [first, last]) if (cluster.node(id) === undefined) boot(id)
  }
}
