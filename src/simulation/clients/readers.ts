// A simulated consumer group of real consumers that join, leave and crash at random, and commit
// what they have read. Two members must never own a partition at the same time, and every committed
// record must eventually be read.
import { randomUuid } from '../../../base/uuid.ts'
import { OwnershipTracker, coordinatorIn } from '../checks/ownership-tracker.ts'
import type { ClientProcess } from './client-process.ts'
import { LabConsumer, type Work } from './consumer-client.ts'
import { MemberPool, type GroupEnvironment } from './member-pool.ts'
import type { StoredRecord } from '../checks/log-check.ts'
import { SESSION_TIMEOUT_MS } from '../simulation-settings.ts'

export interface ReadersOptions extends GroupEnvironment {
  readonly group: string
  readonly protocol: 'classic' | 'consumer'
  readonly topic: string
}

export class SimulatedReaders {
  readonly group: string
  readonly #options: ReadersOptions
  readonly #pool: MemberPool<LabConsumer>
  readonly #consumers = new Map<string, LabConsumer>()
  readonly #ownership = new OwnershipTracker((name) => this.#consumers.get(name)?.ownsUntil ?? 0)
  /** The values that have been read, by partition. */
  readonly #readValues = new Map<number, Set<string>>()

  constructor(options: ReadersOptions) {
    this.#options = options
    this.group = options.group
    const join = (name: string, process: ClientProcess): LabConsumer => this.#join(name, process)
    this.#pool = new MemberPool({ ...options, kind: 'reader', join })
  }

  act(): void {
    this.#pool.act()
  }

  addMember(): void {
    this.#pool.add()
  }

  /** Ensures that the group has a member to read the remaining records. */
  finish(): void {
    this.#pool.finish()
  }

  /**
   * Describes the first committed value that no member has read, or returns undefined if there is
   * none.
   */
  missing(partitions: readonly (readonly StoredRecord[])[]): string | undefined {
    for (const [index, records] of partitions.entries()) {
      const seen = this.#readValues.get(index)
      const found = records.find(({ value, isAborted }) => !isAborted && seen?.has(value) !== true)
      if (found !== undefined) return `no member has read ${found.value}`
    }
    return undefined
  }

  #join(name: string, { client }: ClientProcess): LabConsumer {
    const { cluster, topic, group, protocol, random, broken } = this.#options
    const work: Work = {
      take: async ({ partition, value }) => {
        const seen = this.#readValues.get(partition) ?? new Set()
        this.#readValues.set(partition, seen.add(String(value)))
      },
    }
    const consumer = new LabConsumer({
      client,
      group,
      ...(protocol === 'consumer' ? { memberId: randomUuid(random) } : {}),
      topic,
      commits: 'after each batch',
      onlyCommitted: true,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      coordinator: () => coordinatorIn(cluster, group),
      workMs: 0,
      work,
      changed: ({ reads }) => {
        const now = cluster.clock.monotonic()
        const violation = this.#ownership.change(name, Object.keys(reads), now)
        if (violation !== undefined) broken(violation)
      },
    })
    this.#consumers.set(name, consumer)
    return consumer
  }
}
