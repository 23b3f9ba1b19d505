// Remembers the connections that have received input.
import type { Connection } from '../../../net/connection.ts'
import { type HazardContext, MAX_TRACKED } from '../behavior.ts'
import type { PartitionRead } from '../partition-read.ts'

export class InputReaders {
  readonly #context: HazardContext
  readonly #groups = new WeakMap<Connection, readonly string[]>()
  /** The latest reader of each topic that is in no consumer group. */
  readonly #ungrouped = new Map<string, Connection>()

  constructor(context: HazardContext) {
    this.#context = context
  }

  add(read: PartitionRead): void {
    const { members } = this.#context.cluster
    const { connection } = read.source
    if (read.groups.length > 0) return void this.#groups.set(connection, members.groupsOf(read))
    // A member may still fetch a partition that it has lost.
    const mayBeMember =
      this.#groups.has(connection) || members.withClientId(read.clientId).length > 0
    if (mayBeMember || !this.#context.selectsReader(read)) return
    if (this.#ungrouped.size < MAX_TRACKED) this.#ungrouped.set(read.topic, connection)
  }

  groupsOn(connection: Connection): readonly string[] {
    return this.#groups.get(connection) ?? []
  }

  /** Whether a consumer with manual assignment, or a share consumer, reads the topic. */
  hasUngrouped(topic: string): boolean {
    return this.#ungrouped.get(topic)?.isServing() === true
  }
}
