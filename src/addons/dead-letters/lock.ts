// Lets only one run at a time send back the dead letters of a topic, because two would both find no
// proof. The lock is a consumer group. Each run offers a protocol of its own, so the coordinator
// rejects a second member. The lock of a killed run ends with its session.
import type { Random } from '../../../base/random.ts'
import { Backoff, retry, sleep } from '../../../base/retry.ts'
import { errors } from '../../../protocol/errors.ts'
import { deleteGroup } from '../../client/admin/groups.ts'
import { RANGE } from '../../client/consumer/assignor.ts'
import { SESSION_TIMEOUT_MS } from '../../client/consumer/group-member.ts'
import { type Client, GroupMember, hasCode } from '../../client/index.ts'

export interface LockOptions {
  readonly random: Random
  readonly signal?: AbortSignal | undefined
  /** Called once if another run has the lock. */
  readonly onWait?: () => void
}

/** The default of group.min.session.timeout.ms. */
const SHORT_SESSION_MS = 6000
const HEARTBEAT_MS = 1000
const MAX_WAIT_MS = 60_000

export class SendBackLock {
  readonly #client: Client
  readonly #groupId: string
  readonly #released = new AbortController()
  /** Undefined if the user may not join the group. Runs are then not kept apart. */
  #member: GroupMember | undefined
  /** When the last successful heartbeat was sent. The monotonic clock stops during sleep. */
  #confirmedAt = -Infinity

  private constructor(client: Client, topic: string) {
    this.#client = client.fork()
    this.#groupId = `samsa-dead-letters-${topic}`
  }

  /** Returns undefined if another run keeps the lock. Rejects with the errors of the client. */
  static async acquire(client: Client, topic: string, options: LockOptions) {
    const lock = new SendBackLock(client, topic)
    let isHeld = false
    try {
      isHeld = await lock.#join(options)
      return isHeld ? lock : undefined
    } finally {
      if (!isHeld) await lock.#client.close()
    }
  }

  /** Returns false if the session has expired, as it does while a machine sleeps. */
  async isHeld(): Promise<boolean> {
    const client = this.#client
    if (Math.abs(client.clock.now() - this.#confirmedAt) < 2 * HEARTBEAT_MS) return true
    return retry(client.clock, () => this.#heartbeat(), {
      timeoutMs: client.requestTimeoutMs,
      isRetriable: (error) => client.isTransient(error),
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#released.abort()
    try {
      await this.#member?.leave()
      if (this.#member !== undefined) await deleteGroup(this.#client, this.#groupId)
    } catch {
      // The session expires, and the broker deletes an empty group later.
    }
    await this.#client.close()
  }

  async #join({ random, signal, onWait }: LockOptions): Promise<boolean> {
    const backoff = new Backoff(this.#client.clock, { timeoutMs: MAX_WAIT_MS, signal })
    const assignor = { ...RANGE, name: `run-${Math.floor(random.float() * 2 ** 52)}` }
    for (let sessionTimeoutMs = SHORT_SESSION_MS; ;) {
      const options = { assignor, sessionTimeoutMs, rebalanceTimeoutMs: sessionTimeoutMs }
      const member = new GroupMember(this.#client, this.#groupId, [], options)
      try {
        await member.join()
        this.#member = member
        void this.#keepAlive()
        return true
      } catch (error) {
        await member.leave().catch(() => undefined)
        if (hasCode(error, errors.GROUP_AUTHORIZATION_FAILED)) return true
        if (
          hasCode(error, errors.INVALID_SESSION_TIMEOUT) &&
          sessionTimeoutMs < SESSION_TIMEOUT_MS
        ) {
          sessionTimeoutMs = SESSION_TIMEOUT_MS
          continue
        }
        if (!hasCode(error, errors.INCONSISTENT_GROUP_PROTOCOL)) throw error
      }
      if (backoff.failures === 0) onWait?.()
      if (await backoff.wait()) continue
      signal?.throwIfAborted()
      return false
    }
  }

  async #keepAlive(): Promise<void> {
    const { signal } = this.#released
    while (!signal.aborted) {
      // `isHeld` reports a failure that lasts.
      await this.#heartbeat().catch(() => undefined)
      await sleep(this.#client.clock, HEARTBEAT_MS, signal)
    }
  }

  async #heartbeat(): Promise<boolean> {
    const sentAt = this.#client.clock.now()
    const isHeld = (await this.#member?.heartbeat()) ?? true
    this.#confirmedAt = isHeld ? sentAt : -Infinity
    return isHeld
  }
}
