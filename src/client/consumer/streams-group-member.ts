// A member of a streams group (KIP-1071). The coordinator assigns tasks, and a member must release
// a task before another member receives it. Each task is reported to the caller as partitions: the
// task's partition number in each of its source topics. The caller must send heartbeats on time and
// call `join` again when a heartbeat returns false.
import { Backoff } from '../../../base/retry.ts'
import { StreamsGroupHeartbeat } from '../../../protocol/api/88-streams-group-heartbeat.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseOf } from '../../../protocol/schema/message.ts'
import type { Assignment } from './assignor.ts'
import type { Client } from '../client.ts'
import { KafkaError } from '../errors.ts'
import type { ConsumerGroupMetadata } from '../admin/group-offsets.ts'
import { Coordinator } from '../connection/coordinator.ts'
import { isMembershipLost, JOINING, LEAVING } from './member-epochs.ts'
import { numbersByTopic } from '../topic-partition.ts'

export type StreamsTopology = NonNullable<RequestOf<typeof StreamsGroupHeartbeat>['topology']>

export interface StreamsTask {
  readonly subtopologyId: string
  readonly partition: number
}

export interface StreamsProtocolOptions {
  /**
   * A UUID that stays the same for the member's lifetime. `processId` is the equivalent for its
   * process.
   */
  readonly memberId: string
  readonly processId: string
  readonly topology: StreamsTopology
  /** Returns, for each task, the source topics that have the task's partition. */
  readonly topicsOf: (tasks: readonly StreamsTask[]) => Promise<(readonly string[])[]>
  /**
   * Called at the end of each join with the standby and warm-up tasks, whose state the member must
   * keep up to date.
   */
  readonly standby: (tasks: readonly StreamsTask[]) => void
  /** Called when the coordinator reports a new problem with the group. */
  readonly status: (detail: string) => void
  readonly rebalanceTimeoutMs?: number | undefined
}

type Response = ResponseOf<typeof StreamsGroupHeartbeat>
type TaskIds = NonNullable<Response['activeTasks']>
type Tasks = Readonly<Record<'activeTasks' | 'standbyTasks' | 'warmupTasks', TaskIds>>

const NONE: Tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] }
const REBALANCE_TIMEOUT_MS = 300_000
const MISSING_INTERNAL_TOPICS = 3
const ASSIGNMENT_DELAYED = 5
/** Temporary statuses that mean the first assignment is not ready yet. */
const TRANSIENT_STATUSES: readonly number[] = [MISSING_INTERNAL_TOPICS, ASSIGNMENT_DELAYED]

export class StreamsGroupMember {
  readonly #client: Client
  readonly #groupId: string
  readonly #options: StreamsProtocolOptions
  readonly #coordinator: Coordinator
  #nodeId = -1
  #epoch = JOINING
  #owned = NONE
  /** The latest assignment received from the coordinator. */
  #target = NONE
  /** The active tasks of the last join, with their topics. */
  #activeTasks: readonly (StreamsTask & { readonly topics: readonly string[] })[] = []
  #status: NonNullable<Response['status']> = []
  #intervalMs = 0

  constructor(client: Client, groupId: string, options: StreamsProtocolOptions) {
    this.#client = client
    this.#groupId = groupId
    this.#options = options
    this.#coordinator = new Coordinator(client, 'group', groupId)
  }

  /**
   * The node id of the coordinator that received the last request, or -1 before the first request.
   */
  get coordinator(): number {
    return this.#nodeId
  }

  /** The heartbeat interval set by the coordinator. */
  get intervalMs(): number {
    return this.#intervalMs
  }

  committer(): ConsumerGroupMetadata {
    const { memberId } = this.#options
    return { memberId, generationId: this.#epoch, isOfConsumerProtocol: true }
  }

  /**
   * Joins the group or applies a new assignment, and resolves with the member's partitions. The
   * caller must have stopped reading all partitions except `keeps`. Rejects with KafkaError,
   * PeerError or ClientError.
   */
  async join(keeps: Assignment): Promise<Assignment> {
    const backoff = new Backoff(this.#client.clock, { maxMs: 100 })
    for (;;) {
      const kept = this.retainedPartitions()
      const isGivenUp = [...keeps].every(([topic, partitions]) =>
        partitions.every((partition) => kept.get(topic)?.includes(partition)),
      )
      // The caller must release more partitions first. The next heartbeat reports this by returning
      // false.
      if (!isGivenUp) break
      this.#owned = this.#target
      await this.#sendHeartbeat()
      if (!this.#isCurrent()) continue
      const isEarly = this.#status.some(({ statusCode }) => TRANSIENT_STATUSES.includes(statusCode))
      if (!isEarly || this.#owned.activeTasks.length > 0) break
      await backoff.wait()
    }
    const { activeTasks, standbyTasks, warmupTasks } = this.#owned
    const tasks = listOf(activeTasks)
    const topics = await this.#options.topicsOf(tasks)
    this.#activeTasks = tasks.map((task, i) => ({ ...task, topics: topics[i]! }))
    this.#options.standby(listOf([...standbyTasks, ...warmupTasks]))
    return this.#partitionsOf(activeTasks)
  }

  /**
   * Sends a heartbeat. Returns false if the tasks have changed or the member was removed from the
   * group. The caller must then call `join` again. Rejects with KafkaError, PeerError or
   * ClientError.
   */
  async heartbeat(): Promise<boolean> {
    await this.#sendHeartbeat()
    return this.#isCurrent()
  }

  /**
   * Returns the partitions that the member may keep reading while it rejoins. Call it after
   * `heartbeat` has returned false.
   */
  retainedPartitions(): Assignment {
    return this.#partitionsOf(this.#target.activeTasks)
  }

  /**
   * Returns true if the topics of one of the member's tasks have changed, for example because a
   * topic gained partitions. The member must then rejoin.
   */
  async isOutdated(): Promise<boolean> {
    const read = this.#activeTasks
    const topics = await this.#options.topicsOf(read)
    return read.some((task, i) => task.topics.join() !== topics[i]!.join())
  }

  async leave({ client = this.#client } = {}): Promise<void> {
    if (this.#nodeId < 0) return
    const draft = this.#baseRequest(LEAVING)
    this.#resetState()
    await client.send(StreamsGroupHeartbeat, draft, { to: this.#nodeId })
  }

  #baseRequest(memberEpoch: number) {
    const { memberId } = this.#options
    return { groupId: this.#groupId, memberId, memberEpoch, endpointInformationEpoch: 0 }
  }

  #isCurrent(): boolean {
    return this.#epoch !== JOINING && textOf(this.#target) === textOf(this.#owned)
  }

  /** Returns the partitions that the member currently reads for the given tasks. */
  #partitionsOf(ids: TaskIds): Assignment {
    const tasks = this.#activeTasks.filter(({ subtopologyId, partition }) =>
      ids.some((one) => one.subtopologyId === subtopologyId && one.partitions.includes(partition)),
    )
    return numbersByTopic(
      tasks.flatMap(({ topics, partition }) => topics.map((topic) => ({ topic, partition }))),
    )
  }

  #resetState(): void {
    this.#epoch = JOINING
    this.#owned = this.#target = NONE
    this.#activeTasks = []
  }

  /**
   * Sends one heartbeat. Every heartbeat lists the member's tasks, so the next one recovers from a
   * lost response.
   */
  async #sendHeartbeat(): Promise<void> {
    const { processId, topology } = this.#options
    const { rebalanceTimeoutMs = REBALANCE_TIMEOUT_MS } = this.#options
    const about = { ...this.#baseRequest(this.#epoch), ...this.#owned }
    const first = { rebalanceTimeoutMs, topology, processId, clientTags: [] }
    const draft = this.#epoch === JOINING ? { ...about, ...first } : about
    let response: Response
    try {
      this.#nodeId = await this.#coordinator.find()
      response = await this.#client.send(StreamsGroupHeartbeat, draft, { to: this.#nodeId })
      if (isMembershipLost(response.errorCode) && this.#epoch !== JOINING) return this.#resetState()
      if (response.errorCode !== errors.NONE) {
        throw new KafkaError(response.errorCode, response.errorMessage ?? `group ${this.#groupId}`)
      }
    } catch (error) {
      this.#coordinator.invalidate()
      this.#client.rotateBroker()
      throw error
    }
    this.#applyResponse(response)
  }

  #applyResponse({ memberEpoch, heartbeatIntervalMs, status, ...tasks }: Response): void {
    this.#epoch = memberEpoch
    this.#intervalMs = heartbeatIntervalMs
    const { activeTasks, standbyTasks, warmupTasks } = tasks
    if (activeTasks !== null) {
      this.#target = {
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
