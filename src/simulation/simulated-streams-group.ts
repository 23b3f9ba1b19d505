// A simulated streams group whose threads join, leave and crash. The brokers must create its
// internal topics exactly once and assign its tasks. No task may run on two threads at once, and at
// the end every task must be running.
import { randomUuid } from '../../base/uuid.ts'
import { OwnershipTracker, coordinatorIn } from './checks/ownership-tracker.ts'
import type { ClientProcess } from './clients/client-process.ts'
import { MemberPool, type GroupEnvironment } from './clients/member-pool.ts'
import { StreamsMember, type Topology } from './clients/streams-member.ts'

const REPARTITION = 'app-words-repartition'
const CHANGELOG = 'app-counts-changelog'

export interface SimulatedStreamsGroupOptions extends GroupEnvironment {
  readonly group: string
  readonly topic: string
  /** The topic's partition count. */
  readonly partitions: number
  readonly sessionTimeoutMs: number
}

export class SimulatedStreamsGroup {
  readonly group: string
  readonly #options: SimulatedStreamsGroupOptions
  readonly #pool: MemberPool<StreamsMember>
  readonly #threads = new Map<string, StreamsMember>()
  readonly #ownership = new OwnershipTracker((name) => this.#threads.get(name)?.ownsUntil ?? 0)
  /** The active tasks of each thread. */
  readonly #activeTasks = new Map<string, readonly string[]>()
  /** The ids of the internal topics, by name. */
  readonly #topicIds = new Map<string, string>()

  constructor(options: SimulatedStreamsGroupOptions) {
    this.group = options.group
    this.#options = options
    const join = (name: string, process: ClientProcess): StreamsMember => this.#join(name, process)
    this.#pool = new MemberPool({ ...options, kind: 'stream thread', join })
  }

  act(): void {
    this.#pool.act()
  }

  finish(): void {
    this.#pool.finish()
  }

  /**
   * Describes a missing internal topic or a task that is not running, or returns undefined if there
   * is none.
   */
  missing(): string | undefined {
    const { cluster, partitions } = this.#options
    for (const name of [REPARTITION, CHANGELOG]) {
      const count = cluster.metadata?.topicsByName.get(name)?.partitions.length ?? 0
      if (count !== partitions) return `${name} has ${count} partitions, expected ${partitions}`
    }
    const present = new Set(this.#pool.members)
    const running = [...this.#threads].flatMap(([name, thread]) =>
      present.has(thread) ? (this.#activeTasks.get(name) ?? []) : [],
    )
    const tasks = ['0', '1'].flatMap((subtopology) =>
      Array.from({ length: partitions }, (_, index) => `task ${subtopology}_${index}`),
    )
    const idle = tasks.find((task) => !running.includes(task))
    return idle === undefined ? undefined : `no thread runs ${idle}`
  }

  #join(name: string, { client }: ClientProcess): StreamsMember {
    const { group, topic, random, sessionTimeoutMs, cluster, broken } = this.#options
    const thread = new StreamsMember({
      client,
      groupId: group,
      memberId: randomUuid(random),
      topology: wordCountTopology(topic),
      sessionTimeoutMs,
      coordinator: () => coordinatorIn(cluster, group),
      changed: (active) => {
        this.#activeTasks.set(name, active)
        const violation = this.#ownership.change(name, active, cluster.clock.monotonic())
        if (violation !== undefined) broken(violation)
        this.#checkInternalTopics()
      },
    })
    this.#threads.set(name, thread)
    return thread
  }

  /** Checks that no internal topic has been recreated, which would lose its contents. */
  #checkInternalTopics(): void {
    const { cluster, broken } = this.#options
    for (const name of [REPARTITION, CHANGELOG]) {
      const id = cluster.metadata?.topicsByName.get(name)?.id
      if (id === undefined) continue
      const known = this.#topicIds.get(name) ?? id
      this.#topicIds.set(name, known)
      if (id !== known) broken(`the internal topic ${name} was created twice`)
    }
  }
}

/** Returns a word count topology, which repartitions by word and stores the counts. */
function wordCountTopology(topic: string): Topology {
  const nothing = {
    sourceTopics: [],
    sourceTopicRegex: [],
    stateChangelogTopics: [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
  }
  const internal = (name: string) => ({
    name,
    partitions: 0,
    replicationFactor: 3,
    topicConfigs: [],
  })
  return {
    epoch: 0,
    subtopologies: [
      {
        ...nothing,
        subtopologyId: '0',
        sourceTopics: [topic],
        repartitionSinkTopics: [REPARTITION],
      },
      {
        ...nothing,
        subtopologyId: '1',
        repartitionSourceTopics: [internal(REPARTITION)],
        stateChangelogTopics: [internal(CHANGELOG)],
      },
    ],
  }
}
