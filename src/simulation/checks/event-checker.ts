// Checks the brokers' events against their state:
// - Every change of a leader, an ISR or a group's members has an event.
// - No node reports a partition's change twice, even after a restart.
// - The cause of a partition's change agrees with the change and with what happened to the node.
// - The cause of a group's change agrees with the member's requests.
import { getOrCreate } from '../../../base/maps.ts'
import type { BrokerInternals } from '../../broker/broker.ts'
import type { MetadataImage } from '../../broker/controller/image.ts'
import type * as events from '../../telemetry/broker-event.ts'
import type { Cluster } from '../cluster.ts'
import { GroupCauses } from './group-causes.ts'

export class EventChecker {
  readonly #cluster: Cluster
  readonly #groupCauses: GroupCauses
  /** The departures that each node has reported. */
  readonly #departures = new Set<string>()
  /** The latest partition epoch that each node reported, and in which each state was reported. */
  readonly #epochs = new Map<string, number>()
  readonly #images = new WeakMap<BrokerInternals, { image: MetadataImage; snapshots: number }>()
  /** The members of each loaded shard, according to its first inspection and the events since. */
  readonly #members = new WeakMap<object, Set<string>>()
  /** Kept for `check`, because the broker would catch an exception from its listener. */
  #violation: string | undefined

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    cluster.observer = this.#groupCauses = new GroupCauses(cluster.clock)
    cluster.eventListeners.push((id, event) => {
      if (!this.#accept(id, event)) this.#violation ??= `node ${id}: ${JSON.stringify(event)}`
    })
  }

  check(nodes: readonly number[]): void {
    if (this.#violation) throw new Error(`wrong or repeated event on ${this.#violation}`)
    for (const id of nodes) {
      const node = this.#cluster.node(id)
      if (node?.parts && node.state !== 'failed') this.#checkNode(id, node.parts)
    }
  }

  #checkNode(id: number, parts: BrokerInternals): void {
    const last = this.#images.get(parts)
    const image = parts.metadata.image()
    const snapshots = parts.metadata.receivedSnapshots()
    this.#images.set(parts, { image, snapshots })
    // A node that catches up from a snapshot gets no change records to report.
    const previous = last?.snapshots === snapshots ? last.image : undefined
    for (const { name, partitions } of previous === image ? [] : image.topicsById.values()) {
      for (const after of partitions) {
        const before = previous?.topicsById.get(after.topicId)?.partitions[after.index]
        const state = stateKey(after, after)
        if (!before || stateKey(after, before) === state) continue
        if ((this.#epochs.get(state) ?? -1) <= before.partitionEpoch)
          throw new Error(`${name}-${after.index} changed on node ${id} without an event`)
      }
    }
    for (const shard of parts.groups.loadedShards().values()) {
      const actual = [...shard.hard.groups].flatMap(([group, stored]) => {
        const live = stored.type === 'classic' ? shard.soft.groups.get(group) : stored
        return Array.from(live?.members.keys() ?? [], (memberId) => `${group} ${memberId}`)
      })
      const reported = [...getOrCreate(this.#members, shard, () => new Set(actual))].sort().join()
      if (actual.sort().join() !== reported)
        throw new Error(`node ${id} has the members [${actual.join()}], but reported [${reported}]`)
    }
  }

  #accept(id: number, event: events.BrokerEvent): boolean {
    const keyOf = (one: events.GroupChange) => `${id} ${one.group} ${one.memberId} ${one.cause}`
    // A member that timed out may be back by the end of the rebalance.
    const isTrue = (one: events.GroupChange) =>
      this.#departures.has(keyOf(one)) || this.#groupCauses.isTrue(id, one)
    if (event.kind === 'rebalanced') return event.causes.length > 0 && event.causes.every(isTrue)
    if (event.kind === 'partitions-changed')
      return event.changes.every((one) => this.#isNew(id, one) && this.#isCause(event, one))
    if (!('group' in event)) return true
    if (!this.#groupCauses.isTrue(id, event)) return false
    if (event.kind === 'member-left') this.#departures.add(keyOf(event))
    const { groups } = this.#cluster.node(id)!.parts!
    const members = this.#members.get(groups.loadedShards().get(groups.partitionOf(event.group))!)
    const key = `${event.group} ${event.memberId}`
    if (members === undefined) return true
    return event.kind === 'member-left' ? members.delete(key) : members.size < members.add(key).size
  }

  #isNew(id: number, change: events.ChangedPartition): boolean {
    const epoch = change.after.partitionEpoch
    const own = `${id} ${change.topicId}-${change.index}`
    const state = stateKey(change, change.after)
    const isNew = epoch > (this.#epochs.get(own) ?? -1)
    this.#epochs.set(own, epoch).set(state, Math.max(epoch, this.#epochs.get(state) ?? -1))
    return isNew
  }

  #isCause(
    { cause, broker = -1 }: events.PartitionsEvent,
    change: events.ChangedPartition,
  ): boolean {
    const { before, after } = change
    const wasIn = before.isr.includes(broker)
    const isIn = after.isr.includes(broker)
    if (cause === 'caught-up') return !wasIn && isIn
    if (cause === 'lagged') return wasIn && !isIn && before.leader === after.leader
    if (cause === 'unfenced' || cause === 'unclean') return before.leader < 0
    if (cause === 'preferred') return before.leader < 0 || after.isr.includes(before.leader)
    if (cause === 'shutdown' && !this.#cluster.askedToStop.has(broker)) return false
    return broker < 0 || before.leader < 0 || (wasIn && after.leader !== broker)
  }
}

function stateKey(of: { topicId: string; index: number }, state: events.Leadership): string {
  return `${of.topicId}-${of.index} ${state.leader} ${state.isr.toSorted((a, b) => a - b).join()}`
}
