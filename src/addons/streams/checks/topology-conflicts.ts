// Keeps different jobs from sharing an application ID, where each would get a part of the input.
//
// Each member tells the group leader which topics it reads and writes. Only members that are alive
// take part in a rebalance, so an instance that has crashed never keeps out its edited successor.
import { errors } from '../../../../protocol/errors.ts'
import { hasCode } from '../../../client/index.ts'
import { StreamsError } from '../errors.ts'
import type { Topology } from '../topology.ts'
import { checksumOf } from '../runtime/commit-metadata.ts'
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

export interface Application {
  readonly topology: Topology
  readonly names: Names
}

/** Returns the job of a member that has yet to be admitted. */
export function jobOf({ topology, names }: Application): Job {
  const { nodes } = topology.whole()
  const sorted = (topics: string[]) => [...new Set(topics)].sort()
  const inputs = sorted(
    topology
      .sources()
      .flatMap(({ topics, pattern }) => (pattern ? [...topics, String(pattern.whole)] : topics)),
  )
  const outputs = sorted(
    nodes.flatMap((node) =>
      node.kind === 'sink' && typeof node.topic === 'string' ? node.topic : [],
    ),
  )
  const list = (topics: string[]) => listOf(topics.map((topic) => names.topic(topic)))
  return {
    checksum: checksumOf(JSON.stringify([inputs, outputs])),
    description: `reads ${list(inputs)}${outputs.length > 0 ? ` and writes ${list(outputs)}` : ''}`,
    isAdmitted: false,
  }
}

/** Returns the job that keeps the group: one that already runs, or else the leader's. */
export function chooseJob(leader: Job, jobs: readonly Job[]): Job {
  return [leader, ...jobs].find(({ isAdmitted }) => isAdmitted) ?? leader
}

/** Returns the error for an instance that the leader has rejected in favor of another job. */
export function conflictError(application: Application, other: string): StreamsError {
  const problem = `This instance ${jobOf(application).description}, but a running instance ${other}`
  return new StreamsError('APPLICATION_ID_IN_USE', withRemedy(application, problem))
}

/** Returns a fuller message if the streams protocol has rejected a second topology. */
export function explainConflict(application: Application, error: unknown): string | null {
  if (!hasCode(error, errors.INVALID_REQUEST) || !/topology updates/i.test(error.message))
    return null
  return withRemedy(
    application,
    `${error.message}. This instance ${jobOf(application).description}`,
  )
}

function withRemedy({ names }: Application, problem: string): string {
  return (
    `${problem}. Different topologies cannot share the applicationId '${names.applicationId}'. ` +
    'Give each its own applicationId. If one replaces the other, stop all old instances first'
  )
}
