// The parts of a reset. To add a kind of state, implement `Part` in parts/ and list it here.
import { withMqttReset } from '../brokers/started.ts'
import type { Cluster, Part, Target } from './part.ts'
import { clientsPart } from './parts/clients.ts'
import { groupsPart } from './parts/groups.ts'
import { OffsetsPart } from './parts/offsets.ts'
import { ProducedPart } from './parts/produced.ts'
import { reportsPart } from './parts/reports.ts'
import { schemasPart } from './parts/schemas.ts'
import { settingsPart } from './parts/settings.ts'
import type { TopicsPart } from './parts/topics.ts'
import { type Waits, waitsPart } from './parts/waits.ts'
import { type SavedState, withTopics } from './saved-state.ts'
import type { TestHistory } from './test-history.ts'

export class Parts {
  readonly produced: ProducedPart
  readonly #cluster: Cluster
  readonly #topics: TopicsPart
  readonly #list: readonly (readonly [string, Part])[]

  constructor(cluster: Cluster, topics: TopicsPart, history: TestHistory, waits: Waits) {
    this.#cluster = cluster
    this.#topics = topics
    this.produced = new ProducedPart(waits.produced)
    // Each phase calls the parts in this order. A part's name is its key in a `SavedState`.
    this.#list = Object.entries<Part>({
      settings: settingsPart(cluster),
      groups: groupsPart(cluster),
      topics,
      // The registry needs its topic emptied, and the seed needs the registry emptied.
      schemas: schemasPart(cluster),
      records: { restore: (target) => topics.restoreRecords(target) },
      offsets: new OffsetsPart(cluster),
      waits: waitsPart(waits),
      produced: this.produced,
      reports: reportsPart(cluster),
      history,
      // Its `freeze` forgets what the others still need to know about the clients.
      clients: clientsPart(cluster),
    })
  }

  /** Call it while the clients' requests wait. Rejects if a transaction is open. */
  async save(): Promise<SavedState> {
    const topics = await this.#topics.copy()
    const state: Record<string, SavedState[string]> = {}
    for (const [name, part] of this.#list) if (part.save) state[name] = await part.save()
    return withTopics(state, topics)
  }

  async run(phase: 'settle' | 'freeze' | 'restore' | 'resume', target: Target): Promise<void> {
    const runAll = async (): Promise<void> => {
      for (const [name, part] of this.#list) await part[phase]?.(target, target.state?.[name])
    }
    await (phase === 'restore' ? withMqttReset(this.#cluster.started, runAll) : runAll())
  }
}
