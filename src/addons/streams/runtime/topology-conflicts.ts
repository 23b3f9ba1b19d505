// Warns if instances with different input topics share an application ID. The group leader assigns
// the tasks of its own topology to all members, so some input is then processed by no instance.
import type { Warnings } from '../../../../base/warnings.ts'
import { errors } from '../../../../protocol/errors.ts'
import { hasCode } from '../../../client/index.ts'
import type { Topology } from '../topology.ts'
import { setMessage } from './failures.ts'
import type { Names } from './plan.ts'
import { listOf } from './waits.ts'

interface TopologyConflictsOptions {
  readonly applicationId: string
  readonly topology: Topology
  readonly names: Names
  readonly warnings: Warnings
}

export class TopologyConflicts {
  readonly #options: TopologyConflictsOptions

  constructor(options: TopologyConflictsOptions) {
    this.#options = options
  }

  /** Returns the distinct topics among `topics` that this instance's topology does not read. */
  unread(topics: readonly string[]): string[] {
    const { topology, names } = this.#options
    const sources = topology.sources()
    return [...new Set(topics)].filter((topic) => !sources.some((one) => names.isRead(one, topic)))
  }

  /** Takes the topics that a member subscribes to, but the group leader does not read. */
  noteUnassigned(topics: readonly string[]): void {
    const { warnings } = this.#options
    const problem = `No instance processes ${listOf(topics)}, which the group leader does not read`
    if (topics.length > 0) warnings.raise('unassigned topics', this.#explain(problem))
    else warnings.resolve('unassigned topics', 'Resolved: the group assigns all input topics')
  }

  /** Takes the topics of the partitions that were assigned to this instance. */
  noteAssigned(topics: readonly string[]): void {
    const { warnings } = this.#options
    const unread = this.unread(topics)
    const problem =
      `This instance was assigned partitions of ${listOf(unread)}, which its topology does not ` +
      'read, so their records are not processed'
    if (unread.length > 0) warnings.raise('foreign topics', this.#explain(problem))
    else warnings.resolve('foreign topics', 'Resolved: this instance reads all assigned partitions')
  }

  /** Adds the remedy to the error with which the streams protocol rejects a second topology. */
  addHint(error: unknown): void {
    if (!hasCode(error, errors.INVALID_REQUEST) || !/topology updates/i.test(error.message)) return
    const { topology, names } = this.#options
    const topics = listOf(topology.whole().topics.map((topic) => names.topic(topic)))
    setMessage(error, this.#explain(`${error.message}. This instance reads ${topics}`))
  }

  #explain(problem: string): string {
    return (
      `${problem}. Different topologies share the applicationId '${this.#options.applicationId}'. ` +
      'Unless one is replacing the other in an upgrade, give each its own applicationId'
    )
  }
}
