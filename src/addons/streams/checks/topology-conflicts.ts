// Keeps different jobs from sharing an application ID, where each would get a part of the input.
//
// Each member tells the group leader which topics it reads and writes. Only members that are alive
// take part in a rebalance, so an instance that has crashed never keeps out its edited successor.
// Members of releases up to 0.10.0 tell nothing, and are not rejected.
import { errors } from '../../../../protocol/errors.ts'
import { hasCode } from '../../../client/index.ts'
import { StreamsError } from '../errors.ts'
import type { Topology } from '../topology.ts'
import { checksumOf } from '../runtime/commit-metadata.ts'
import { setMessage } from '../runtime/failures.ts'
import type { Names } from '../runtime/plan.ts'
import { listOf } from '../runtime/waits.ts'

/** The job of a member, as it tells the group leader. */
export interface Job {
  /** The checksum of its input, output and repartition topics. */
  readonly checksum: number
  readonly description: string
  /** True if a rebalance has admitted this member. */
  readonly isAdmitted: boolean
}

export class TopologyConflicts {
  readonly #topology: Topology
  readonly #names: Names
  #isAdmitted = false

  constructor(topology: Topology, names: Names) {
    this.#topology = topology
    this.#names = names
  }

  job(): Job {
    const { nodes } = this.#topology.whole()
    const sorted = (topics: string[]) => [...new Set(topics)].sort()
    const inputs = sorted(
      this.#topology
        .sources()
        .flatMap(({ topics, pattern }) => (pattern ? [...topics, String(pattern.whole)] : topics)),
    )
    const outputs = sorted(
      nodes.flatMap((node) =>
        node.kind === 'sink' && typeof node.topic === 'string' ? node.topic : [],
      ),
    )
    const list = (topics: string[]) => listOf(topics.map((topic) => this.#names.topic(topic)))
    return {
      checksum: checksumOf(JSON.stringify([inputs, outputs])),
      description: `reads ${list(inputs)}${outputs.length > 0 ? ` and writes ${list(outputs)}` : ''}`,
      isAdmitted: this.#isAdmitted,
    }
  }

  /** Called on the leader. Returns the job that keeps the group, which is one that already runs. */
  choose(jobs: readonly Job[]): Job {
    const own = this.job()
    return [own, ...jobs].find(({ isAdmitted }) => isAdmitted) ?? own
  }

  /** Throws the error for an instance that the leader has rejected in favor of another job. */
  reject(other: string): never {
    throw new StreamsError(
      'APPLICATION_ID_IN_USE',
      this.#explain(`This instance ${this.job().description}, but a running instance ${other}`),
    )
  }

  /**
   * Accepts an assignment. A leader of an earlier release shows another job only by the topics that
   * it has `assigned` to this instance, or has left `unassigned`.
   */
  admit(assigned: readonly string[], unassigned: readonly string[]): void {
    if (this.#isAdmitted) return
    const sources = this.#topology.sources()
    const isRead = (topic: string) => sources.some((one) => this.#names.isRead(one, topic))
    const foreign = assigned.filter((topic) => !isRead(topic))
    if (foreign.length > 0) this.reject(`reads ${listOf(foreign)}`)
    if (unassigned.some(isRead)) this.reject(`does not read ${listOf(unassigned.filter(isRead))}`)
    this.#isAdmitted = true
  }

  /** Adds the remedy to the error with which the streams protocol rejects a second topology. */
  addHint(error: unknown): void {
    if (!hasCode(error, errors.INVALID_REQUEST) || !/topology updates/i.test(error.message)) return
    setMessage(error, this.#explain(`${error.message}. This instance ${this.job().description}`))
  }

  #explain(problem: string): string {
    return (
      `${problem}. Different topologies cannot share the applicationId '${this.#names.applicationId}'. ` +
      'Give each its own applicationId. If one replaces the other, stop all old instances first'
    )
  }
}
