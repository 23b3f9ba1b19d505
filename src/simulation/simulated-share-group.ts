// A simulated share group. Its members join, leave and crash, and randomly accept, release, reject
// or ignore records. At the end, every record of the topic must be accepted or archived.
import { randomBelow } from '../../base/random.ts'
import { randomUuid } from '../../base/uuid.ts'
import { type ClientProcess, startClient } from './clients/client-process.ts'
import { MemberPool, type GroupEnvironment } from './clients/member-pool.ts'
import type { StoredRecord } from './checks/log-check.ts'
import { ShareStatePoller } from './clients/share-state-poller.ts'
import { ShareConsumer } from './clients/share-consumer.ts'
import { ShareLedger, type ShareRules } from './checks/share-ledger.ts'

const MAX_WORK_MS = 6000
/**
 * The request timeouts that members choose from. With the Java client's 30 seconds, a member waits
 * long enough to see a partition leader give up on a state write.
 */
const TIMEOUTS_MS = [4000, 30_000, 30_000]
/** The id offset of the client that polls the group's lag. */
const POLLER_ID_OFFSET = 900

export interface SimulatedShareGroupOptions extends GroupEnvironment {
  readonly group: string
  readonly topic: string
  readonly rules: ShareRules
}

export class SimulatedShareGroup {
  readonly group: string
  readonly #options: SimulatedShareGroupOptions
  readonly ledger: ShareLedger
  readonly #pool: MemberPool<ShareConsumer>
  readonly #poller: ShareStatePoller

  constructor(options: SimulatedShareGroupOptions) {
    const { group, topic, cluster, nodes, random, rules, broken, firstId } = options
    this.group = group
    this.#options = options
    const ledger = new ShareLedger({ cluster, topic, broken, ...rules })
    this.ledger = ledger
    // Processing sometimes takes longer than a short record lock lasts.
    const maxWorkMs = Math.min(1.2 * rules.lockMs, MAX_WORK_MS)
    const join = (_name: string, { client }: ClientProcess): ShareConsumer => {
      const memberId = randomUuid(random)
      const timeoutMs = TIMEOUTS_MS[randomBelow(random, TIMEOUTS_MS.length)]!
      const member = { client, nodes, groupId: group, memberId, topic, random, ledger }
      return new ShareConsumer({ ...member, maxWorkMs, timeoutMs })
    }
    this.#pool = new MemberPool({ ...options, kind: 'share consumer', join })
    const name = `clerk of ${group}`
    const { client } = startClient(cluster, { id: firstId + POLLER_ID_OFFSET, name, nodes })
    this.#poller = new ShareStatePoller({ client, group, topic, ledger })
  }

  act(): void {
    this.#pool.act()
  }

  /** Makes all members leave or crash. */
  disband(): void {
    while (this.#pool.members.length > 0) this.#pool.act()
  }

  hurry(): void {
    for (const member of this.#pool.members) member.hurry(true)
  }

  /** Makes the members accept all remaining records. */
  finish(): void {
    this.#pool.finish()
    this.hurry()
    this.#poller.isThorough = true
  }

  /**
   * Reverses `finish`, so that faults can resume. Members leave fast mode, and the poller stops
   * reading the full share state, which would fence former leaders.
   */
  linger(): void {
    for (const member of this.#pool.members) member.hurry(false)
    this.#poller.isThorough = false
  }

  /**
   * Describes the first partition that may still have lag, or else the first record that was lost
   * or is not finished. Returns undefined if there is none.
   */
  missing(partitions: readonly (readonly StoredRecord[])[]): string | undefined {
    const { places } = this.#poller
    const open = partitions.findIndex((records, index) => {
      return this.ledger.due(index, records).length > 0 && places.get(index)?.lag !== 0
    })
    if (open < 0) return this.ledger.missing(partitions)
    return `the lag of ${this.#options.topic}-${open} is ${places.get(open)?.lag ?? 'unknown'}`
  }
}
