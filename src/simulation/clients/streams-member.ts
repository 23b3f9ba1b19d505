// A simulated streams group member (KIP-1071) that acts like a Kafka Streams thread. It takes the
// tasks that the coordinator assigns and reports them in its next heartbeat, but processes no
// records.
import { StreamsGroupHeartbeat } from '../../../protocol/api/88-streams-group-heartbeat.ts'
import type { RequestOf, ResponseOf } from '../../../protocol/schema/message.ts'
import type { Client } from '../../client/client.ts'
import { JOINING, LEAVING } from '../../client/consumer/member-epochs.ts'
import { Membership } from './membership.ts'

type Heartbeat = RequestOf<typeof StreamsGroupHeartbeat>
export type Topology = NonNullable<Heartbeat['topology']>
type Tasks = NonNullable<Heartbeat['activeTasks']>
type OwnTasks = Pick<Heartbeat, 'activeTasks' | 'standbyTasks' | 'warmupTasks'>
type HeartbeatResponse = ResponseOf<typeof StreamsGroupHeartbeat>

const HEARTBEAT_MS = 1000
const REBALANCE_TIMEOUT_MS = 60_000
const NO_TASKS = { activeTasks: [], standbyTasks: [], warmupTasks: [] }

export interface StreamsMemberOptions {
  readonly client: Client
  readonly groupId: string
  readonly memberId: string
  readonly topology: Topology
  readonly sessionTimeoutMs: number
  /** Returns the only broker whose heartbeat responses extend `ownsUntil`. */
  coordinator(): number | undefined
  /** Called with the names of the member's active tasks whenever they are updated. */
  changed(active: readonly string[]): void
}

export class StreamsMember {
  readonly #options: StreamsMemberOptions
  readonly #membership: Membership<HeartbeatResponse>
  #tasks: OwnTasks = NO_TASKS
  /** When the member sent the last heartbeat that the coordinator accepted. */
  #sessionRenewedAt = 0

  constructor(options: StreamsMemberOptions) {
    this.#options = options
    const { client, groupId } = options
    this.#membership = new Membership({
      client,
      groupId,
      intervalMs: HEARTBEAT_MS,
      send: (memberEpoch, to) => this.#send(memberEpoch, to),
      accepted: ({ activeTasks, standbyTasks, warmupTasks }, sentAt, to) => {
        if (to === options.coordinator()) this.#sessionRenewedAt = sentAt
        if (activeTasks !== null) this.#setTasks({ activeTasks, standbyTasks, warmupTasks })
      },
      forgotten: () => this.#setTasks(NO_TASKS),
    })
  }

  /** The earliest time at which the group may reassign the member's tasks. */
  get ownsUntil(): number {
    return this.#sessionRenewedAt + this.#options.sessionTimeoutMs
  }

  leave(): Promise<void> {
    this.#setTasks(NO_TASKS)
    return this.#membership.leave()
  }

  #send(memberEpoch: number, to: number): Promise<HeartbeatResponse> {
    const { client, groupId, memberId, topology } = this.#options
    const about = { groupId, memberId, memberEpoch, endpointInformationEpoch: -1 }
    // Send the full state every time, because the coordinator may have changed or a response may
    // have been lost.
    const state = {
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      topology: memberEpoch === JOINING ? topology : null,
      processId: memberId,
      clientTags: [],
      ...this.#tasks,
    }
    const draft = memberEpoch === LEAVING ? about : { ...about, ...state }
    return client.send(StreamsGroupHeartbeat, draft, { to })
  }

  #setTasks(tasks: OwnTasks): void {
    this.#tasks = tasks
    this.#options.changed(namesOf(tasks.activeTasks ?? []))
  }
}

function namesOf(tasks: Tasks): string[] {
  return tasks.flatMap(({ subtopologyId, partitions }) =>
    partitions.map((partition) => `task ${subtopologyId}_${partition}`),
  )
}
