// Reproduces the race that KIP-903 fixes by checking broker epochs in ISR changes. A replica
// catches up, and its leader asks the controller to add it to the ISR. Before that request arrives,
// the replica's broker is killed and restarts with an empty disk. It must not join the ISR on the
// basis of data that its previous process had.
import { randomBelow, type Random } from '../../../base/random.ts'
import type { Cluster } from '../cluster.ts'

/**
 * The partition and the nodes involved in the fault. The controller may or may not have a replica.
 */
export interface DiskReplacementTarget {
  readonly topic: string
  readonly index: number
  readonly leader: number
  readonly controller: number
  readonly replica: number
}

/**
 * Picks a non-empty partition and one of its in-sync followers, such that neither the leader nor
 * that follower is the active controller. Returns undefined if there is none.
 */
export function findReplacementTarget(
  cluster: Cluster,
  random: Random,
  nodes: readonly number[],
): DiskReplacementTarget | undefined {
  const places = nodes.flatMap((leader) => {
    const { quorum, partitions } = cluster.node(leader)!.parts!
    const controller = quorum.raft.quorum.leaderId
    if (controller < 0 || controller === leader) return []
    return [...partitions.opened()].flatMap(({ topic, index, replicas, highWatermark }) =>
      (highWatermark > 0 ? (replicas?.assignment.isr ?? []) : [])
        .filter((id) => id !== leader && id !== controller)
        .map((replica) => ({ topic, index, leader, controller, replica })),
    )
  })
  return places[randomBelow(random, places.length)]
}

/**
 * Runs the fault, yielding the condition that each next step waits for. If it is ended early, the
 * links are restored and the broker is started.
 */
export function* replaceDisk(
  { topic, index, leader, controller, replica }: DiskReplacementTarget,
  environment: {
    readonly cluster: Cluster
    readonly random: Random
    readonly boot: (node: number) => void
    /** Deletes the killed node's partition data. */
    readonly emptyDisk: (node: number) => void
  },
): Generator<() => boolean, void> {
  const { cluster, random, boot, emptyDisk } = environment
  const { clock } = cluster
  const partsOf = (id: number) => {
    const node = cluster.node(id)
    return node?.state === 'running' ? node.parts : undefined
  }
  const epochAt = (id: number): number =>
    partsOf(id)?.metadata.image().brokers.get(replica)?.epoch ?? -1
  const isServing = (id: number, formerEpoch: number): boolean =>
    epochAt(id) > formerEpoch &&
    partsOf(id)?.metadata.image().brokers.get(replica)?.fenced === false
  const endOf = (id: number) => partsOf(id)?.partitions.localReplica(topic, index)?.log.logEndOffset
  const after = (ms: number): (() => boolean) => {
    const until = clock.monotonic() + ms
    return () => clock.monotonic() >= until
  }
  try {
    const first = epochAt(leader)
    cluster.killNow(replica)
    yield () => !isServing(leader, first - 1)
    cut(cluster, leader, replica)
    boot(replica)
    yield () => isServing(leader, first)
    // Cutting this link holds back the leader's ISR change request while the replica restarts.
    cut(cluster, leader, controller)
    restore(cluster, leader, replica)
    yield () => endOf(replica) === endOf(leader)
    yield after(randomBelow(random, 50))
    const second = epochAt(controller)
    cut(cluster, leader, replica)
    cluster.killNow(replica)
    emptyDisk(replica)
    boot(replica)
    yield () => isServing(controller, second)
    restore(cluster, leader, controller)
    yield after(randomBelow(random, 3000))
  } finally {
    restore(cluster, leader, controller)
    restore(cluster, leader, replica)
    if (cluster.node(replica) === undefined) boot(replica)
  }
}

function cut({ wires }: Cluster, a: number, b: number): void {
  wires.cut(a, b)
  wires.cut(b, a)
}

function restore({ wires }: Cluster, a: number, b: number): void {
  wires.restore(a, b)
  wires.restore(b, a)
}
