// Turns committed metadata into events about nodes, topics, leaders and ISRs.
import { getOrCreate } from '../../../base/maps.ts'
import type * as events from '../../telemetry/broker-event.ts'
import { type MetadataImage, type PartitionImage, RESOURCE_TOPIC } from './image.ts'
import type { PublishedImage } from './metadata-loader.ts'
import { RECOVERING } from './partition-change.ts'
import type { MetadataRecord } from './records.ts'
import type { MetadataState } from './state.ts'
import { applyChangeRecord } from './topics.ts'

export type DecisionCause = Pick<events.PartitionsEvent, 'cause' | 'broker'>

export class MetadataEvents {
  readonly #causes = new WeakMap<MetadataRecord, DecisionCause>()
  readonly #pending: events.PartitionsEvent[] = []
  /** The pending events of the latest decision, by cause and broker. */
  readonly #open = new Map<string, events.PartitionsEvent>()
  #decision: DecisionCause | undefined
  /** Undefined until the node has caught up with the log. */
  #image: MetadataImage | undefined
  #controllerEpoch = -1

  decided(records: readonly MetadataRecord[], cause: DecisionCause): void {
    for (const record of records) this.#causes.set(record, cause)
  }

  /** Call this before the record is applied to `state`. */
  committed(state: MetadataState, record: MetadataRecord): void {
    if (record.name !== 'PartitionChangeRecord') return
    let why = this.#causes.get(record)
    const { topicId, partitionId: index, replicas } = record.value
    const topic = state.topicsById.get(topicId)
    const before = topic?.partitions[index]
    if (!topic || !before || (why ?? this.#image) === undefined) return
    const after = applyChangeRecord(before, record.value)
    const removed = before.isr.find((id) => !after.isr.includes(id))
    const broker = removed ?? after.isr.find((id) => !before.isr.includes(id))
    if (broker === undefined && before.leader === after.leader) return
    if (why !== this.#decision) this.#open.clear()
    this.#decision = why
    // One AlterPartition request can expand some ISRs, shrink others and complete reassignments.
    if (why?.cause === 'caught-up') {
      const cause = removed === undefined ? 'caught-up' : 'lagged'
      why = replicas === null ? { cause, broker } : { cause: 'reassigned' }
    }
    const election = electionOf(before, after, why?.broker)
    const change = { topic: topic.name, topicId, index, before, after, election }
    const event = getOrCreate(this.#open, `${why?.cause} ${why?.broker}`, () => {
      this.#pending.push({ kind: 'partitions-changed', ...why, changes: [] })
      return this.#pending.at(-1)!
    })
    event.changes.push(change)
  }

  /** Returns the events since the last call. */
  take(published: PublishedImage | undefined): events.MetadataChange[] {
    const ofImage = published && this.#image ? imageEvents(this.#image, published) : []
    this.#image = published?.image ?? this.#image
    this.#open.clear()
    return [...ofImage, ...this.#pending.splice(0)]
  }

  /** Returns an event for the first call in each epoch of the quorum that has a leader. */
  elected(node: number, epoch: number): events.NodeEvent[] {
    if (node < 0 || epoch <= this.#controllerEpoch) return []
    this.#controllerEpoch = epoch
    return [{ kind: 'controller-elected', node, epoch }]
  }
}

function electionOf(
  before: PartitionImage,
  after: PartitionImage,
  broker: number | undefined,
): events.ChangedPartition['election'] {
  const { leader } = after
  if (leader < 0 || before.isr.includes(leader)) return undefined
  if (before.eligibleLeaderReplicas.includes(leader)) return 'eligible'
  if (after.leaderRecoveryState !== RECOVERING) return undefined
  // A broker that registers after a crash stops being eligible in this very change.
  const isElrEmpty = before.eligibleLeaderReplicas.every((id) => id === broker)
  return isElrEmpty && before.lastKnownElr.includes(leader) ? 'last known' : 'unclean'
}

function* imageEvents(
  previous: MetadataImage,
  { image, delta }: PublishedImage,
): Generator<events.NodeEvent | events.TopicEvent> {
  for (const { id: node, before, after } of delta.brokers) {
    const wasOnline = before?.fenced === false && before.epoch === after?.epoch
    if (after?.fenced === false && !wasOnline) yield { kind: 'broker-joined', node }
  }
  for (const { name: topic, before, after } of delta.topics) {
    if (after === undefined) yield { kind: 'topic-deleted', topic }
    else if (after.partitions.length > (before?.partitions.length ?? 0)) {
      const leaders = after.partitions.map(({ leader }) => leader)
      const replicas = after.partitions[0]!.replicas.length
      yield { kind: before ? 'topic-grown' : 'topic-created', topic, leaders, replicas }
    }
  }
  for (const { type, name: topic } of delta.configs) {
    // Only the configuration of topics is printed.
    if (type !== RESOURCE_TOPIC || !image.topicsByName.has(topic)) continue
    const before = previous.config(type, topic)
    const after = image.config(type, topic)
    const keys = [...new Set([...before.keys(), ...after.keys()])]
    const changed = keys.filter((key) => before.get(key) !== after.get(key))
    if (changed.length > 0)
      yield {
        kind: 'topic-configured',
        topic,
        configs: changed.map((key) => [key, after.get(key)]),
      }
  }
}
