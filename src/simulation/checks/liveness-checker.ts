// Checks liveness. While its processes and links are healthy, a cluster must elect leaders, bring
// replicas in sync and advance high watermarks within a bounded virtual time, and must not fence
// healthy brokers. This checker only observes the cluster.
import type { PartitionImage } from '../../broker/controller/image.ts'
import { RESOURCE_TOPIC } from '../../broker/controller/image.ts'
import type { Cluster } from '../cluster.ts'

/** The time that a newly elected controller gets to commit the records already in its log. */
const SETTLED_MS = 1000
/**
 * The time allowed for a leader that is the only in-sync replica to commit its records. It only has
 * to wait for a pending fsync.
 */
const SOLE_ISR_COMMIT_MS = 1000
/**
 * The time allowed for recovery. It exceeds the simulation's replica.lag.time.max.ms,
 * broker.session.timeout.ms and election time.
 */
const MAX_RECOVERY_MS = 20_000

interface UnfencedState {
  readonly controller: number
  readonly since: number
}

export class LivenessChecker {
  readonly #cluster: Cluster
  readonly #nodes: readonly number[]
  /** The time at which each unmet expectation was first observed. */
  readonly #unmetSince = new Map<string, number>()
  /**
   * For each unfenced broker, the active controller and the time at which the broker was first seen
   * unfenced under that controller.
   */
  readonly #unfencedBrokers = new Map<number, UnfencedState>()

  constructor(cluster: Cluster, nodes: readonly number[]) {
    this.#cluster = cluster
    this.#nodes = nodes
  }

  check(): void {
    const controller = this.#controller()
    const isQuorate = controller !== undefined && this.#areHealthy(this.#nodes)
    for (const id of this.#nodes) this.#checkBroker(id, controller)
    for (const topic of this.#cluster.metadata?.topicsById.values() ?? []) {
      for (const partition of topic.partitions) {
        const name = `${topic.name}-${partition.index}`
        this.#checkLeader(name, partition)
        const { replicas, isr, leader } = partition
        const isFullyReplicated = leader >= 0 && isr.length === replicas.length
        const state = `leader ${leader}, ISR ${isr.join(',')}, replicas ${replicas.join(',')}`
        const key = `${partition.topicId}-${partition.index}`
        this.#expect(
          isFullyReplicated || !isQuorate,
          key,
          MAX_RECOVERY_MS,
          `${name} did not recover: ${state}`,
        )
      }
    }
  }

  /**
   * Returns the quorum leader of the latest epoch known to any running node, or undefined if that
   * epoch has none.
   */
  #controller(): number | undefined {
    let newest = -1
    let found: number | undefined
    for (const id of this.#nodes) {
      const node = this.#cluster.node(id)
      if (node?.state !== 'running') continue
      const { epoch, role } = node.parts!.quorum.raft.quorum
      if (epoch > newest) found = undefined
      newest = Math.max(newest, epoch)
      if (epoch === newest && role.name === 'leader') found = id
    }
    return found
  }

  /** Returns whether all these nodes are healthy and no link between them is cut. */
  #areHealthy(nodes: readonly number[]): boolean {
    return nodes.every(
      (id) =>
        this.#cluster.wellSince(id) < Infinity &&
        nodes.every((other) => this.#cluster.wires.upSince(id, other) < Infinity),
    )
  }

  /**
   * Checks that a serving broker does not become fenced while the controller stays the same and
   * the cluster is healthy.
   */
  #checkBroker(id: number, controller: number | undefined): void {
    const before = this.#unfencedBrokers.get(id)
    const isServing = this.#cluster.metadata?.brokers.get(id)?.fenced === false
    if (isServing && controller !== undefined) {
      if (before?.controller === controller) return
      this.#unfencedBrokers.set(id, { controller, since: this.#cluster.clock.monotonic() })
      return
    }
    this.#unfencedBrokers.delete(id)
    if (before === undefined || controller !== before.controller) return
    // A fencing decision made before an election may be committed after it.
    if (this.#cluster.clock.monotonic() - before.since < SETTLED_MS) return
    // A controller that cannot commit delays its heartbeat responses, so a fault on any node
    // excuses the fencing.
    const isTroubled = this.#nodes.some((a) =>
      this.#nodes.some((b) => this.#cluster.linkedSince(a, b) >= before.since),
    )
    if (isTroubled) return
    const why = `controller ${controller} stayed active and all processes and links were healthy`
    throw new Error(`broker ${id} was fenced although ${why}`)
  }

  /**
   * Checks that a leader that is the only in-sync replica advances its high watermark. It uses the
   * leader's own metadata, because updates from the controller may not reach it.
   */
  #checkLeader(name: string, { topicId, index, leader }: PartitionImage): void {
    const parts = this.#cluster.node(leader)?.parts
    const image = parts?.metadata.image()
    const known = image?.topicsById.get(topicId)?.partitions[index]
    const minInsync = image?.config(RESOURCE_TOPIC, nameOf(name)).get('min.insync.replicas')
    const isAlone =
      known?.isr.length === 1 &&
      Number(minInsync) === 1 &&
      this.#cluster.wellSince(leader) < Infinity &&
      known.replicas.every((id) => id === leader || image?.brokers.get(id)?.fenced !== false)
    const held = isAlone ? parts?.partitions.localReplica(nameOf(name), index) : undefined
    const isLeader = held?.topicId === topicId && held.state === 'leader'
    const isLevel = !isLeader || held.highWatermark >= held.log.logEndOffset
    const ends = isLeader ? `${held.highWatermark} (log end offset ${held.log.logEndOffset})` : ''
    const what =
      `${name}: node ${leader} is the only in-sync replica, but its high watermark is stuck ` +
      `at ${ends}`
    this.#expect(isLevel, `high watermark of ${topicId}-${index}`, SOLE_ISR_COMMIT_MS, what)
  }

  #expect(isFine: boolean, key: string, maxMs: number, violation: string): void {
    if (isFine) {
      this.#unmetSince.delete(key)
      return
    }
    const now = this.#cluster.clock.monotonic()
    const since = this.#unmetSince.get(key) ?? now
    this.#unmetSince.set(key, since)
    if (now - since > maxMs) throw new Error(`${violation} (after ${maxMs / 1000} s)`)
  }
}

function nameOf(partition: string): string {
  return partition.slice(0, partition.lastIndexOf('-'))
}
