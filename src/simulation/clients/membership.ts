// The heartbeat loop of a simulated share group or streams group member. It looks up the
// coordinator before each heartbeat, and rejoins if the group has removed the member.
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/client.ts'
import { coordinatorOf } from '../../client/connection/coordinator.ts'
import { KafkaError } from '../../client/errors.ts'
import { isMembershipLost, JOINING, LEAVING } from '../../client/consumer/member-epochs.ts'

const RETRY_MS = 300

interface Response {
  readonly errorCode: number
  readonly memberEpoch: number
}

export interface MembershipOptions<Result extends Response> {
  readonly client: Client
  readonly groupId: string
  readonly intervalMs: number
  readonly send: (memberEpoch: number, to: number) => Promise<Result>
  /**
   * Called for each accepted heartbeat, with the time it was sent and the broker it was sent to.
   */
  readonly accepted: (response: Result, sentAt: number, to: number) => void
  /**
   * Called when a heartbeat fails, after which the coordinator may lack the state that the member
   * sent earlier.
   */
  readonly lost?: () => void
  /** Called when the group has removed the member, which has therefore lost its assignment. */
  readonly forgotten?: () => void
}

export class Membership<Result extends Response> {
  readonly #options: MembershipOptions<Result>
  #epoch = JOINING
  #hasLeft = false

  constructor(options: MembershipOptions<Result>) {
    this.#options = options
    void this.#heartbeatLoop()
  }

  get hasLeft(): boolean {
    return this.#hasLeft
  }

  /**
   * Leaves the group without retrying. If the request is lost, the coordinator waits for the
   * session to expire.
   */
  async leave(): Promise<void> {
    const { client, groupId, send } = this.#options
    this.#hasLeft = true
    await coordinatorOf(client, groupId)
      .then((to) => send(LEAVING, to))
      .catch(() => undefined)
    await client.close()
  }

  async #heartbeatLoop(): Promise<void> {
    const { client, intervalMs, lost } = this.#options
    while (!this.#hasLeft) {
      const isAccepted = await this.#sendHeartbeat().then(
        () => true,
        () => false,
      )
      if (!isAccepted) lost?.()
      await client.sleep(isAccepted ? intervalMs : RETRY_MS)
    }
  }

  async #sendHeartbeat(): Promise<void> {
    const { client, groupId, send, accepted, forgotten } = this.#options
    const to = await coordinatorOf(client, groupId)
    const sentAt = client.clock.monotonic()
    const response = await send(this.#epoch, to)
    if (this.#hasLeft) return
    if (isMembershipLost(response.errorCode)) {
      this.#epoch = JOINING
      forgotten?.()
    }
    if (response.errorCode !== errors.NONE) throw new KafkaError(response.errorCode, groupId)
    this.#epoch = response.memberEpoch
    accepted(response, sentAt, to)
  }
}
