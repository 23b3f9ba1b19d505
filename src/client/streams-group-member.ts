// One member of a streams group (KIP-1071): the coordinator hands out tasks, and the member gives
// one up before another member gets it. To its caller a task is a partition of some topics. The
// caller sends heartbeats in time, and joins again when one says so.
import { StreamsGroupHeartbeat } from '../../protocol/api/88-streams-group-heartbeat.ts'
import { errors } from '../../protocol/errors.ts'
import type { RequestOf, ResponseOf } from '../../protocol/schema/message.ts'
import { Coordinator } from './admin.ts'
import type { Assignment } from './assignor.ts'
import type { Client } from './client.ts'
import { KafkaError } from './errors.ts'
import type { Committer } from './group-offsets.ts'
import { isForgotten, JOINING, LEAVING } from './member-epochs.ts'
import { numbersByTopic } from './topic-partition.ts'

export type StreamsTopology = NonNullable<RequestOf<typeof StreamsGroupHeartbeat>['topology']>

export interface StreamsTask {
  readonly subtopologyId: string
  readonly partition: number
}

export interface StreamsProtocolOptions {
  /** UUIDs, for the life of the member and of its process. */
  readonly memberId: string
  readonly processId: string
  readonly topology: StreamsTopology
  /** For each task, the topics that have its partition. */
  readonly topicsOf: (tasks: readonly StreamsTask[]) => Promise<(readonly string[])[]>
  /** Told at the end of each join which tasks' state the member is to keep ready. */
  readonly standby: (tasks: readonly StreamsTask[]) => void
  /** Told what is wrong with the group, when that changes. */
  readonly status: (detail: string) => void
  readonly rebalanceTimeoutMs?: number | undefined
}

type Reply = ResponseOf<typeof StreamsGroupHeartbeat>
type TaskIds = NonNullable<Reply['activeTasks']>
type Tasks = Readonly<Record<'activeTasks' | 'standbyTasks' | 'warmupTasks', TaskIds>>

const NONE: Tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] }
const REBALANCE_TIMEOUT_MS = 300_000
const RETRY_MS = 100
const MISSING_INTERNAL_TOPICS = 3
const ASSIGNMENT_DELAYED = 5
/** The first tasks are still to come. */
const PASSING_STATUS: readonly number[] = [MISSING_INTERNAL_TOPICS, ASSIGNMENT_DELAYED]

export class StreamsGroupMember {
  readonly #client: Client
  readonly #groupId: string
  readonly #options: StreamsProtocolOptions
  readonly #coordinator: Coordinator
  #nodeId = -1
  #epoch = JOINING
  #owned = NONE
  /** The latest word of the coordinator. */
  #wanted = NONE
  /** The active tasks of the last join, with their topics. */
  #read: readonly (StreamsTask & { readonly topics: readonly string[] })[] = []
  #status: NonNullable<Reply['status']> = []
  #intervalMs = 0

  constructor(client: Client, groupId: string, options: StreamsProtocolOptions) {
    this.#client = client
    this.#groupId = groupId
    this.#options = options
    this.#coordinator = new Coordinator(client, 'group', groupId)
  }

  /** The node that got its last request; -1 before the first. */
  get coordinator(): number {
    return this.#nodeId
  }

  /** How long the coordinator lets pass between heartbeats. */
  get intervalMs(): number {
    return this.#intervalMs
  }

  committer(): Committer {
    const { memberId } = this.#options
    return { memberId, generationId: this.#epoch, isOfConsumerProtocol: true }
  }

  /** Resolves with what this member is to read from now on. The caller reads nothing any more but
   * `keeps`. Rejects with KafkaError. */
  async join(keeps: Assignment): Promise<Assignment> {
    for (;;) {
      const kept = this.kept()
      const isGivenUp = [...keeps].every(([topic, partitions]) =>
        partitions.every((partition) => kept.get(topic)?.includes(partition)),
      )
      // The caller has to give up more first; the next heartbeat tells it.
      if (!isGivenUp) break
      this.#owned = this.#wanted
      await this.#beat()
      if (!this.#isCurrent()) continue
      const isEarly = this.#status.some(({ statusCode }) => PASSING_STATUS.includes(statusCode))
      if (!isEarly || this.#owned.activeTasks.length > 0) break
      await this.#client.sleep(RETRY_MS)
    }
    const { activeTasks, standbyTasks, warmupTasks } = this.#owned
    const tasks = listOf(activeTasks)
    const topics = await this.#options.topicsOf(tasks)
    this.#read = tasks.map((task, i) => ({ ...task, topics: topics[i]! }))
    this.#options.standby(listOf([...standbyTasks, ...warmupTasks]))
    return this.#partitionsOf(activeTasks)
  }

  /** False when the member is to have other tasks: join again. Rejects with KafkaError. */
  async heartbeat(): Promise<boolean> {
    await this.#beat()
    return this.#isCurrent()
  }

  /** After a heartbeat that said false: what the member may go on reading while it joins again. */
  kept(): Assignment {
    return this.#partitionsOf(this.#wanted.activeTasks)
  }

  /** True when a topic has grown into one of the member's tasks: it has to join again. */
  async isOutdated(): Promise<boolean> {
    const read = this.#read
    const topics = await this.#options.topicsOf(read)
    return read.some((task, i) => task.topics.join() !== topics[i]!.join())
  }

  async leave({ client = this.#client } = {}): Promise<void> {
    if (this.#nodeId < 0) return
    const draft = this.#about(LEAVING)
    this.#beginAgain()
    await client.send(StreamsGroupHeartbeat, draft, { to: this.#nodeId })
  }

  #about(memberEpoch: number) {
    const { memberId } = this.#options
    return { groupId: this.#groupId, memberId, memberEpoch, endpointInformationEpoch: 0 }
  }

  #isCurrent(): boolean {
    return this.#epoch !== JOINING && textOf(this.#wanted) === textOf(this.#owned)
  }

  /** What the member reads of these tasks. */
  #partitionsOf(ids: TaskIds): Assignment {
    const tasks = this.#read.filter(({ subtopologyId, partition }) =>
      ids.some((one) => one.subtopologyId === subtopologyId && one.partitions.includes(partition)),
    )
    return numbersByTopic(
      tasks.flatMap(({ topics, partition }) => topics.map((topic) => ({ topic, partition }))),
    )
  }

  #beginAgain(): void {
    this.#epoch = JOINING
    this.#owned = this.#wanted = NONE
    this.#read = []
  }

  /** Each heartbeat says what the member has, so a lost answer is made up for by the next. */
  async #beat(): Promise<void> {
    const { processId, topology } = this.#options
    const { rebalanceTimeoutMs = REBALANCE_TIMEOUT_MS } = this.#options
    const about = { ...this.#about(this.#epoch), ...this.#owned }
    const first = { rebalanceTimeoutMs, topology, processId, clientTags: [] }
    const draft = this.#epoch === JOINING ? { ...about, ...first } : about
    let reply: Reply
    try {
      this.#nodeId = await this.#coordinator.find()
      reply = await this.#client.send(StreamsGroupHeartbeat, draft, { to: this.#nodeId })
      if (isForgotten(reply.errorCode) && this.#epoch !== JOINING) return this.#beginAgain()
      if (reply.errorCode !== errors.NONE) {
        throw new KafkaError(reply.errorCode, reply.errorMessage ?? `group ${this.#groupId}`)
      }
    } catch (error) {
      this.#coordinator.forget()
      this.#client.askAnother()
      throw error
    }
    this.#take(reply)
  }

  #take({ memberEpoch, heartbeatIntervalMs, status, ...tasks }: Reply): void {
    this.#epoch = memberEpoch
    this.#intervalMs = heartbeatIntervalMs
    const { activeTasks, standbyTasks, warmupTasks } = tasks
    if (activeTasks !== null) {
      this.#wanted = {
        activeTasks,
        standbyTasks: standbyTasks ?? [],
        warmupTasks: warmupTasks ?? [],
      }
    }
    for (const { statusCode, statusDetail } of status ?? []) {
      const isKnown = this.#status.some((one) => one.statusDetail === statusDetail)
      if (!isKnown && statusCode !== ASSIGNMENT_DELAYED) this.#options.status(statusDetail)
    }
    this.#status = status ?? this.#status
  }
}

function listOf(ids: TaskIds): StreamsTask[] {
  return ids.flatMap(({ subtopologyId, partitions }) =>
    partitions.map((partition) => ({ subtopologyId, partition })),
  )
}

function textOf({ activeTasks, standbyTasks, warmupTasks }: Tasks): string {
  const names = (ids: TaskIds) => listOf(ids).map((one) => `${one.subtopologyId}_${one.partition}`)
  return JSON.stringify([activeTasks, standbyTasks, warmupTasks].map((ids) => names(ids).sort()))
}
