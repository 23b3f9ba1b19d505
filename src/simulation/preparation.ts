// Sets up a simulated cluster before the faults begin: feature levels, group configuration and the
// main topic.
import { randomBelow, randomOf } from '../../base/random.ts'
import { CreateTopics } from '../../protocol/api/19-create-topics.ts'
import { IncrementalAlterConfigs } from '../../protocol/api/44-incremental-alter-configs.ts'
import { UpdateFeatures } from '../../protocol/api/57-update-features.ts'
import { errors } from '../../protocol/errors.ts'
import {
  ELR_VERSION,
  GROUP_VERSION,
  KRAFT_VERSION,
  METADATA_VERSION,
  SHARE_VERSION,
  STREAMS_VERSION,
  SUPPORTED_FEATURES,
} from '../broker/controller/features.ts'
import { RESOURCE_GROUP } from '../broker/controller/image.ts'
import type { SimulatedClient } from './clients/client.ts'
import type { Cluster } from './cluster.ts'

/** Metadata version 4.0-IV1, the first that supports eligible leader replicas. */
const LEVEL_WITH_ELR = 23
const TIMEOUT_MS = 5000

export interface PreparationOptions {
  readonly cluster: Cluster
  readonly nodes: readonly number[]
  readonly seed: number
  readonly client: SimulatedClient
  /** Advances time until the condition is true. */
  readonly until: (isTrue: () => boolean) => Promise<void>
}

type Levels = Readonly<Record<string, number>>

export class Preparation {
  readonly #options: PreparationOptions

  constructor(options: PreparationOptions) {
    this.#options = options
  }

  /** Upgrades to kraft.version 1, which stores the voters in the log and allows them to change. */
  letVotersChange(): void {
    this.#send({ [KRAFT_VERSION]: 1 })
  }

  keepEligibleLeaders(): Promise<void> {
    const { max } = SUPPORTED_FEATURES.get(METADATA_VERSION)!
    const higher = randomBelow(randomOf(this.#options.seed, 'level'), max - LEVEL_WITH_ELR + 1)
    // A cluster with changing voters may have been formatted at a higher level, and the controller
    // would reject a downgrade.
    const current = this.#options.cluster.metadata?.features.get(METADATA_VERSION) ?? 0
    const level = Math.max(current, LEVEL_WITH_ELR + higher)
    return this.#raiseFeatureLevels({ [METADATA_VERSION]: level, [ELR_VERSION]: 1 })
  }

  serveAllGroups(): Promise<void> {
    return this.#raiseFeatureLevels({
      [GROUP_VERSION]: 1,
      [SHARE_VERSION]: 2,
      [STREAMS_VERSION]: 1,
    })
  }

  async createTopic(
    name: string,
    numPartitions: number,
    settings: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    const { seed, nodes, client, until } = this.#options
    let isThere = false
    const topic = { name, numPartitions, replicationFactor: Math.min(3, nodes.length) }
    const bytes = randomBelow(randomOf(seed, 'topic'), 2) === 0 ? 2000 : 1_000_000
    const values = Object.entries({ 'internal.segment.bytes': String(bytes), ...settings })
    const configs = values.map(([key, value]) => ({ name: key, value }))
    const topics = [{ ...topic, assignments: [], configs }]
    const draft = () => ({ topics, timeoutMs: TIMEOUT_MS, validateOnly: false })
    const create = (): void => {
      client.call(client.anyNode(), { api: CreateTopics, draft }, (response) => {
        const errorCode = response?.topics[0]?.errorCode
        isThere = errorCode === errors.NONE || errorCode === errors.TOPIC_ALREADY_EXISTS
        if (!isThere) client.later(create)
      })
    }
    create()
    await until(() => isThere)
  }

  /** Sets a group's configuration and resolves when every node has applied it. */
  async configureGroup(group: string, settings: Readonly<Record<string, string>>): Promise<void> {
    const { cluster, nodes, client, until } = this.#options
    const values = Object.entries(settings)
    const configs = values.map(([name, value]) => ({ name, configOperation: 0, value }))
    const resources = [{ resourceType: RESOURCE_GROUP, resourceName: group, configs }]
    const draft = () => ({ resources, validateOnly: false })
    const send = (): void => {
      client.call(client.anyNode(), { api: IncrementalAlterConfigs, draft }, (response) => {
        if (response?.responses[0]?.errorCode !== errors.NONE) client.later(send)
      })
    }
    send()
    await until(() =>
      nodes.every((id) => {
        const known = cluster.node(id)?.parts?.metadata.image().config(RESOURCE_GROUP, group)
        return values.every(([name, value]) => known?.get(name) === value)
      }),
    )
  }

  async #raiseFeatureLevels(levels: Levels): Promise<void> {
    const { cluster, until } = this.#options
    const isDone = (): boolean =>
      Object.entries(levels).every(([name, level]) => {
        return cluster.metadata?.features.get(name) === level
      })
    if (isDone()) return
    this.#send(levels)
    await until(isDone)
  }

  /** Sends UpdateFeatures and retries until the cluster accepts it. */
  #send(levels: Levels): void {
    const { client } = this.#options
    const featureUpdates = Object.entries(levels).map(([feature, maxVersionLevel]) => {
      return { feature, maxVersionLevel }
    })
    const draft = () => ({ featureUpdates, timeoutMs: TIMEOUT_MS })
    client.call(client.anyNode(), { api: UpdateFeatures, draft }, (response) => {
      if (response?.errorCode !== errors.NONE) client.later(() => this.#send(levels))
    })
  }
}
