// The part of kafka-reassign-partitions that handles "log_dirs". It moves replicas between the log
// directories of a broker and reports their progress.
import { Backoff } from '../../../base/retry.ts'
import { errors } from '../../../protocol/errors.ts'
import { endsWithPath, isSamePath, platformOfPath } from '../../../storage/fs/path.ts'
import type { Client } from '../../client/index.ts'
import type { TopicPartition } from '../../client/topic-partition.ts'
import type { CommandContext } from '../shared/context.ts'
import { moveReplica, replicasOn } from '../../client/admin/log-dirs.ts'
import { javaError } from './java-error.ts'
import { ToolError } from './options.ts'

interface Replica extends TopicPartition {
  readonly broker: number
}

export interface DirectoryMove extends Replica {
  readonly path: string
}

/**
 * Looks up a replica's log directories. `future` is the directory to which the replica is being
 * copied.
 */
type LogDirLookup = (replica: Replica) => { readonly current?: string; readonly future?: string }

/**
 * Fetches the log directories of the replicas on these brokers. An unreachable broker is treated as
 * having no replicas, so that it does not block moves on other brokers.
 */
export async function describeReplicaDirs(
  client: Client,
  brokers: Iterable<number>,
): Promise<LogDirLookup> {
  const places = new Map<string, ReturnType<LogDirLookup>>()
  for (const broker of new Set(brokers)) {
    for (const replica of await replicasOn(client, broker).catch(() => [])) {
      const name = nameOf({ ...replica, broker })
      const place = replica.isFuture ? 'future' : 'current'
      places.set(name, { ...places.get(name), [place]: replica.logDir })
    }
  }
  return (replica) => places.get(nameOf(replica)) ?? {}
}

/**
 * Starts the moves. Retries for replicas that a reassignment has not created yet, and throws if the
 * timeout passes or a move fails.
 */
export async function startMoves(
  { client, context }: { readonly client: Client; readonly context: CommandContext },
  moves: readonly DirectoryMove[],
  timeoutMs: number,
): Promise<void> {
  const backoff = new Backoff(context.clock, { timeoutMs })
  for (let left = sortMoves(moves); ;) {
    const absent: DirectoryMove[] = []
    for (const move of left) {
      const { topic, partition, broker, path } = move
      if (!(await startMove(client, move))) absent.push(move)
      else {
        const replica = `replica ${topic}-${partition} with broker ${broker} `
        context.out(`Successfully started moving log directory to ${path} for ${replica}\n`)
      }
    }
    if (absent.length === 0) return
    if (!(await backoff.wait())) {
      const what = `log directory move${absent.length === 1 ? '' : 's'}`
      const names = absent.map(nameOf).join(',')
      throw new ToolError(`Timed out before ${what} could be started for: ${names}`)
    }
    left = absent
  }
}

/** Starts one move. Returns false if the broker does not have the replica yet. */
async function startMove(client: Client, move: DirectoryMove): Promise<boolean> {
  const errorCode = await moveReplica(client, move.broker, move, move.path)
  if (errorCode === errors.NONE) return true
  if (errorCode === errors.REPLICA_NOT_AVAILABLE) return false
  const why = javaError(errorCode, null)
  throw new ToolError(`Error: Failed to alter dir for ${nameOf(move)}: ${why}`)
}

/**
 * Returns a status line for each move, the reverse moves that would cancel the moves in progress,
 * and whether all replicas exist and are no longer being moved.
 */
export async function statesOf(
  client: Client,
  moves: readonly DirectoryMove[],
): Promise<{
  readonly lines: string[]
  readonly back: DirectoryMove[]
  readonly areOver: boolean
}> {
  const places = await describeReplicaDirs(
    client,
    moves.map(({ broker }) => broker),
  )
  const found = sortMoves(moves).map((move) => ({ move, ...places(move) }))
  return {
    lines: found.map(({ move, current, future }) => lineOf(move, current, future)),
    back: found.flatMap(({ move, current, future }) =>
      current === undefined || future === undefined ? [] : [{ ...move, path: current }],
    ),
    areOver: found.every(({ current, future }) => current !== undefined && future === undefined),
  }
}

/**
 * Returns a move's status line. It must match Apache Kafka's tool, because scripts search for this
 * text.
 */
function lineOf(move: DirectoryMove, current?: string, future?: string): string {
  const { topic, partition, broker, path } = move
  const which = `Partition ${topic}-${partition}`
  if (current === undefined) {
    const guess = 'There is likely an offline log directory on the broker.'
    return `${which} is not found in any live log dir on broker ${broker}. ${guess}`
  }
  if (future !== undefined) {
    if (isNamedBy(future, path))
      return `Reassignment of replica ${nameOf(move)} is still in progress.`
    return `${which} on broker ${broker} is being moved to log dir ${future} instead of ${path}.`
  }
  return isNamedBy(current, path)
    ? `Reassignment of replica ${nameOf(move)} completed successfully.`
    : `${which} on broker ${broker} is not being moved from log dir ${current} to ${path}.`
}

function nameOf({ topic, partition, broker }: Replica): string {
  return `${topic}-${partition}-${broker}`
}

function sortMoves(moves: readonly DirectoryMove[]): DirectoryMove[] {
  const byTopic = (one: string, other: string): number => (one === other ? 0 : one < other ? -1 : 1)
  return moves.toSorted(
    (a, b) => a.broker - b.broker || byTopic(a.topic, b.topic) || a.partition - b.partition,
  )
}

/**
 * Returns whether `path` names the directory that a broker reported. Brokers report absolute paths,
 * but Samsa also accepts a relative path as the target of a move.
 */
function isNamedBy(described: string, path: string): boolean {
  const platform = platformOfPath(described)
  return isSamePath(described, path, platform) || endsWithPath(described, path, platform)
}
