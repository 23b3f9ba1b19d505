// Returns the topics and their records to a saved state, or to the declarations and the seed.
//
// Topics are emptied in place. The reset then starts new leader epochs, and tells the consumers
// where to restart (restart-offsets.ts). librdkafka 2.5 and newer rewind without an error, unless
// the partition has seeded or saved records.
import { isStreamsTopic } from '../../../../protocol/streams-topics.ts'
import { RETAINED_TOPIC, SESSIONS_TOPIC } from '../../../addons/mqtt/own-topics.ts'
import { withoutTimestampRules } from '../../../addons/seed/topics.ts'
import { isInternalTopic } from '../../../broker/handlers/metadata/internal-topics.ts'
import type { Client } from '../../../client/client.ts'
import { formatTopicPartition } from '../../../client/topic-partition.ts'
import {
  hasOtherNodes,
  imageOf,
  runningInternals,
  type StartedCluster,
  whileFrozen,
  withMqttReset,
} from '../../brokers/started.ts'
import { remembersCommits } from '../../interceptor/leader-epochs.ts'
import { type DeclaredTopics, layoutsOf } from '../declared-topics.ts'
import type { Cluster, Part, Target } from '../part.ts'
import {
  createTopics,
  type Layouts,
  restoreLayouts,
  restoreMetadata,
  restoreTopics,
} from '../restore-topics.ts'
import { LogCopier } from '../saved-logs.ts'
import type { SavedState, SavedTopics } from '../saved-state.ts'

export class TopicsPart implements Part {
  readonly #started: StartedCluster
  readonly #client: () => Client
  readonly #declared: DeclaredTopics
  readonly #copier: LogCopier
  /** The topics that running consumers read, and those among them that need a new leader epoch. */
  #read = { all: new Set<string>(), needEpochs: new Set<string>() }
  #seedLayouts: Layouts = new Map()
  /** The MQTT port would recreate its topic with other leaders. */
  #mqttLayouts: Layouts = new Map()

  constructor({ started, client }: Cluster, declared: DeclaredTopics) {
    this.#started = started
    this.#client = client
    this.#declared = declared
    this.#copier = new LogCopier(started)
  }

  /** Creates the declared topics and applies the seed. */
  async start(): Promise<void> {
    // The topics of an earlier run may differ from the seed. Without layouts, a reset recreates
    // them.
    if (this.#started.isSeeded === true) return
    await this.#createDeclared()
    await withMqttReset(this.#started, () => this.#applySeed())
    this.#mqttLayouts = layoutsOf(imageOf(this.#started), [RETAINED_TOPIC])
    this.#started.instruments.traffic.readers.logsRestored(endOffsetsOf(this.#started))
  }

  /** Copies these topics, or all of the user's. Rejects if one of them has an open transaction. */
  async copy(given?: readonly string[]): Promise<SavedTopics> {
    const names = given ?? (await this.#userTopics())
    const image = imageOf(this.#started)
    const logs = await this.#copier.save(this.#client(), new Set(names))
    return new Map(
      Array.from(layoutsOf(image, names), ([name, layout]) => {
        const { id } = image.topicsByName.get(name)!
        return [name, { id, layout, logs: logs.get(name) ?? new Map() }]
      }),
    )
  }

  /** Brings back the topics and leaders that the running consumers need in order to finish. */
  async settle({ state }: Target): Promise<void> {
    const started = this.#started
    const { traffic } = started.instruments
    if (traffic.clients.consumers().length === 0) return
    const moved = await whileFrozen(started, async () => {
      const before = imageOf(started).topicsByName
      const changed = await restoreLayouts(started, this.#client(), this.#layouts(state))
      const isNew = (name: string): boolean =>
        before.get(name)?.id !== imageOf(started).topicsByName.get(name)?.id
      traffic.staleMetadata.topicsRecreated(changed.filter(isNew), traffic.clients.consumers())
      traffic.readers.topicsRecreated(changed.filter(isNew))
      await this.#raiseEpochs(new Set())
      return changed
    })
    traffic.activity.topicsMoved(moved)
  }

  freeze(): void {
    const { clients } = this.#started.instruments.traffic
    this.#read = {
      all: clients.topicsReadBy(() => true),
      needEpochs: clients.topicsReadBy(remembersCommits),
    }
  }

  /** Restores the layouts, and empties the logs. */
  async restore({ state, logs }: Target): Promise<void> {
    const layouts = this.#layouts(state)
    const forSeed = Array.from(this.#seeded(state), ([name, { replicas, config }]) => {
      return [name, { replicas, config: withoutTimestampRules(config) }] as const
    })
    await restoreTopics(this.#started, this.#client(), new Map([...layouts, ...forSeed]))
    // A running consumer has to notice the reset, and a seed is written to empty topics.
    const seeded = state === undefined ? (this.#started.seed?.topics ?? []) : []
    const rewritten = new Set([...this.#read.all, ...seeded])
    await this.#copier.clear(new Map([...logs].filter(([name]) => !rewritten.has(name))))
    await this.#createDeclared()
    await this.#raiseEpochs(this.#read.needEpochs)
    for (const name of layouts.keys()) this.#client().invalidateTopic(name)
  }

  /** Writes the seed and the saved records to the emptied logs. */
  async restoreRecords({ state, logs }: Target): Promise<void> {
    const seeded = this.#seeded(state)
    if (state === undefined) await this.#applySeed()
    await this.#copier.restore(logs)
    if (seeded.size > 0) await restoreLayouts(this.#started, this.#client(), seeded)
    this.#started.instruments.traffic.readers.logsRestored(endOffsetsOf(this.#started))
  }

  async #userTopics(): Promise<string[]> {
    const own = [SESSIONS_TOPIC, (await this.#started.registry?.save())?.topic]
    const names = [...imageOf(this.#started).topicsByName.keys()]
    return names.filter((name) => !isInternalTopic(name) && !own.includes(name))
  }

  /** Returns the layouts of the topics to which the reset writes the seed. */
  #seeded(state: SavedState | undefined): Layouts {
    return state === undefined && !hasOtherNodes(this.#started) ? this.#seedLayouts : new Map()
  }

  async #raiseEpochs(topics: ReadonlySet<string>): Promise<void> {
    if (hasOtherNodes(this.#started)) return
    const leaderEpochs = this.#started.instruments.traffic.epochs.next(
      topics,
      imageOf(this.#started),
    )
    if (leaderEpochs.size > 0) await restoreMetadata(this.#started, { leaderEpochs })
  }

  /** Creates the declared topics that are missing. */
  async #createDeclared(): Promise<void> {
    const { nodes } = this.#started
    const missing = Object.entries(this.#declared.all()).filter(
      ([name]) => !imageOf(this.#started).topicsByName.has(name),
    )
    if (missing.length === 0) return
    await createTopics(this.#started, this.#client(), Object.fromEntries(missing))
    await nodes?.syncMetadata()
    this.#declared.updateLayouts(imageOf(this.#started))
  }

  async #applySeed(): Promise<void> {
    const { seed, nodes } = this.#started
    if (seed === undefined) return
    await seed.apply(this.#client(), this.#started)
    await nodes?.syncMetadata()
    if (this.#seedLayouts.size === 0)
      this.#seedLayouts = layoutsOf(imageOf(this.#started), seed.topics)
  }

  #layouts(state: SavedState | undefined): Layouts {
    if (hasOtherNodes(this.#started)) return new Map()
    const saved = state && Array.from(state.topics, ([name, { layout }]) => [name, layout] as const)
    return new Map([
      ...streamsLayoutsOf(this.#started),
      ...this.#mqttLayouts,
      ...this.#declared.layouts,
      ...(saved ?? this.#seedLayouts),
    ])
  }
}

/** A running streams application does not survive the deletion of its internal topics. */
function streamsLayoutsOf(started: StartedCluster): Layouts {
  const image = imageOf(started)
  const groups = started.instruments.traffic.clients.streamsGroups()
  const names = [...image.topicsByName.keys()].filter((name) =>
    groups.some((id) => isStreamsTopic(name, id)),
  )
  return layoutsOf(image, names)
}

function endOffsetsOf(started: StartedCluster): Map<string, number> {
  const ends = new Map<string, number>()
  for (const { partitions } of runningInternals(started)) {
    for (const { topic, index: partition, leads, log } of partitions.opened())
      if (leads) ends.set(formatTopicPartition({ topic, partition }), log.logEndOffset)
  }
  return ends
}
