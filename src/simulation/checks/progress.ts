// What has to go on by itself and does not. A cluster whose processes and links are well elects
// leaders, brings replicas in sync, raises high watermarks and lets healthy brokers serve, each
// within a bound of virtual time. It looks and changes nothing.
import type { PartitionImage } from '../../broker/controller/image.ts'
import { RESOURCE_TOPIC } from '../../broker/controller/image.ts'
import type { Cluster } from '../cluster.ts'

/** After its election a controller has committed what its log held. */
const SETTLED_MS = 1000
/** With nobody to wait for, a leader commits what it has at once; a sync may be on its way. */
const ALONE_MS = 1000
/** More than replica.lag.time.max.ms, broker.session.timeout.ms and an election of a simulated
 * cluster. */
const MOST_MS = 20_000

interface Serving {
  readonly controller: number
  readonly since: number
}

export class Progress {
  readonly #cluster: Cluster
  readonly #nodes: readonly number[]
  /** Since when something stands still. */
  readonly #stuck = new Map<string, number>()
  /** Brokers that are not fenced: since when, and under which controller. */
  readonly #serving = new Map<number, Serving>()

  constructor(cluster: Cluster, nodes: readonly number[]) {
    this.#cluster = cluster
    this.#nodes = nodes
  }

  look(): void {
    const controller = this.#controller()
    const isQuorate = controller !== undefined && this.#areWell(this.#nodes)
    for (const id of this.#nodes) this.#lookAtBroker(id, controller)
    for (const topic of this.#cluster.metadata?.topicsById.values() ?? []) {
      for (const partition of topic.partitions) {
        const name = `${topic.name}-${partition.index}`
        this.#lookAtLeader(name, partition)
        const { replicas, isr, leader } = partition
        const isWhole = leader >= 0 && isr.length === replicas.length
        const state = `${leader} leads, in sync are ${isr.join(',')} of ${replicas.join(',')}`
        const key = `${partition.topicId}-${partition.index}`
        this.#expect(isWhole || !isQuorate, key, MOST_MS, `${name} does not recover: ${state}`)
      }
    }
  }

  /** The leader of the newest epoch that any running node knows; undefined while it has none. */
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

  /** All of them run, and all links between them are whole. */
  #areWell(nodes: readonly number[]): boolean {
    return nodes.every(
      (id) =>
        this.#cluster.wellSince(id) < Infinity &&
        nodes.every((other) => this.#cluster.wires.wholeSince(id, other) < Infinity),
    )
  }

  #troubledAt(a: number, b: number): number {
    const { wires } = this.#cluster
    return Math.max(
      this.#cluster.wellSince(a),
      this.#cluster.wellSince(b),
      wires.wholeSince(a, b),
      wires.wholeSince(b, a),
    )
  }

  /** A broker that the active controller let serve stays unfenced while both are well. */
  #lookAtBroker(id: number, controller: number | undefined): void {
    const before = this.#serving.get(id)
    const isServing = this.#cluster.metadata?.brokers.get(id)?.fenced === false
    if (isServing && controller !== undefined) {
      if (before?.controller === controller) return
      this.#serving.set(id, { controller, since: this.#cluster.clock.monotonic() })
      return
    }
    this.#serving.delete(id)
    if (before === undefined || controller !== before.controller) return
    // What was decided before an election may be committed behind it.
    if (this.#cluster.clock.monotonic() - before.since < SETTLED_MS) return
    // A controller that cannot commit holds back its answers to heartbeats.
    const isTroubled = this.#nodes.some((a) =>
      this.#nodes.some((b) => this.#troubledAt(a, b) >= before.since),
    )
    if (isTroubled) return
    const why = `controller ${controller}, all processes and all links are well`
    throw new Error(`broker ${id} is fenced, though ${why}`)
  }

  /** By what the leader itself knows: news from the controller may not reach it. */
  #lookAtLeader(name: string, { topicId, index, leader }: PartitionImage): void {
    const parts = this.#cluster.node(leader)?.parts
    const image = parts?.metadata.image()
    const known = image?.topicsById.get(topicId)?.partitions[index]
    const minInsync = image?.config(RESOURCE_TOPIC, nameOf(name)).get('min.insync.replicas')
    const isAlone =
      known?.isr.length === 1 &&
      Number(minInsync) === 1 &&
      this.#cluster.wellSince(leader) < Infinity &&
      known.replicas.every((id) => id === leader || image?.brokers.get(id)?.fenced !== false)
    const held = isAlone ? parts?.partitions.held(nameOf(name), index) : undefined
    const isLeader = held?.topicId === topicId && held.state === 'leader'
    const isLevel = !isLeader || held.highWatermark >= held.log.logEndOffset
    const ends = isLeader ? `${held.highWatermark} of ${held.log.logEndOffset}` : ''
    const what = `${name}: the high watermark of node ${leader}, alone in sync, stays at ${ends}`
    this.#expect(isLevel, `high watermark of ${topicId}-${index}`, ALONE_MS, what)
  }

  #expect(isFine: boolean, key: string, mostMs: number, complaint: string): void {
    if (isFine) {
      this.#stuck.delete(key)
      return
    }
    const now = this.#cluster.clock.monotonic()
    const since = this.#stuck.get(key) ?? now
    this.#stuck.set(key, since)
    if (now - since > mostMs) throw new Error(`${complaint} (${mostMs / 1000} s)`)
  }
}

function nameOf(partition: string): string {
  return partition.slice(0, partition.lastIndexOf('-'))
}
