// Tracks partition assignments for the live timeline. Consumers may join before recording starts,
// so this combines a snapshot of the group members with the assignments in later responses.
import type { ArrivedRequest } from '../../broker/handlers/interceptor.ts'
import type { Connection } from '../../net/connection.ts'
import type { EarlierMember } from '../../telemetry/timeline.ts'
import { ConsumerPositions } from '../groups/consumer-positions.ts'
import { GroupMembers } from '../groups/group-members.ts'
import type { Assignments } from './answered.ts'

/** Past this number of members or groups, those without a connection are forgotten. */
const MAX_MEMBERS = 1000
/** A member that sends no heartbeat for this long was already gone at the start. */
const MAX_SILENCE_MS = 45_000

interface MemberRequest {
  readonly memberId?: string
  readonly memberEpoch?: number
  readonly members?: readonly { readonly memberId: string }[]
}

export class LiveMembers implements Assignments {
  readonly #seen = new GroupMembers(new ConsumerPositions())
  readonly #earlier: Map<string, EarlierMember & { connection?: Connection }>

  constructor(earlier: readonly EarlierMember[]) {
    this.#earlier = new Map(earlier.map((member) => [member.memberId, { ...member }]))
  }

  /** Returns a callback for the response, if that is needed. */
  observe(arrived: ArrivedRequest): ((reply: unknown) => void) | null {
    const { memberId = '', memberEpoch = 0, members = [] } = arrived.request as MemberRequest
    const known = this.#earlier.get(memberId)
    if (known !== undefined) known.connection = arrived.connection
    if (
      arrived.api.name === 'LeaveGroup' ||
      (arrived.api.name.endsWith('Heartbeat') && memberEpoch < 0)
    ) {
      for (const one of [{ memberId }, ...members]) this.#earlier.delete(one.memberId)
    }
    return this.#seen.observe(arrived)
  }

  inGroup(group: string) {
    return this.#seen.inGroup(group)
  }

  withClientId(clientId: string) {
    const seen = this.#seen.withClientId(clientId)
    for (const { memberId } of seen) this.#earlier.delete(memberId)
    const earlier = [...this.#earlier.values()].filter(
      (member) => member.clientId === clientId && member.connection?.isServing() !== false,
    )
    return [...seen, ...earlier]
  }

  /** Forgets members that are gone. `elapsedMs` is the time since the start. */
  prune(elapsedMs: number): void {
    this.#seen.forgetDisconnected(MAX_MEMBERS)
    if (elapsedMs < MAX_SILENCE_MS) return
    for (const [id, { connection }] of this.#earlier) if (!connection) this.#earlier.delete(id)
  }
}
