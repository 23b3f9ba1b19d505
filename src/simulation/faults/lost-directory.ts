// A disk that is replaced while others are down. Of a partition with two replicas one broker is
// killed, then the other, which is the last in sync. The first comes back, and the second with an
// empty disk, and so with another directory id. It must not lead: the first would truncate its
// records to nothing. Nothing is written meanwhile, so that the first has everything.
import { below, type Random } from '../../../base/random.ts'
import type { Cluster } from '../cluster.ts'

export interface Pair {
  readonly partition: string
  readonly first: number
  readonly last: number
}

/** A partition with records whose two replicas are in sync; undefined without one. */
export function findPair(cluster: Cluster, random: Random): Pair | undefined {
  const pairs = [...(cluster.metadata?.topicsById.values() ?? [])].flatMap(({ name, partitions }) =>
    partitions.flatMap(({ index, leader, replicas, isr }) => {
      const last = replicas.find((id) => id !== leader)
      const held = cluster.node(leader)?.parts?.partitions.held(name, index)
      const isPair = replicas.length === 2 && isr.length === 2 && last !== undefined
      if (!isPair || (held?.highWatermark ?? 0) === 0) return []
      const partition = `${name}-${index}`
      return [
        { partition, first: leader, last },
        { partition, first: last, last: leader },
      ]
    }),
  )
  return pairs[below(random, pairs.length)]
}

/** Yields what the next step waits for. When it is ended early, both brokers run. */
export function* loseDirectory(
  { first, last }: Pair,
  around: {
    readonly cluster: Cluster
    /** Nothing is written from now on; true when nothing is on its way. */
    readonly hold: () => boolean
    readonly boot: (node: number) => void
    readonly replaceDisk: (node: number) => void
  },
): Generator<() => boolean, void> {
  const { cluster, hold, boot, replaceDisk } = around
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
    // Two of three voters know all metadata again: the third may lose what it had.
    yield isRunning(first)
    replaceDisk(last)
    boot(last)
    yield isRunning(last)
  } finally {
    for (const id of [first, last]) if (cluster.node(id) === undefined) boot(id)
  }
}
