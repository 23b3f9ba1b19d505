// Implements kafka-metadata-quorum, which shows the leader, voters and replication lag of the
// controller quorum, and adds or removes voters.
import { ZERO_UUID } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import type { CommandContext } from '../shared/context.ts'
import { describeQuorum, type Quorum, type QuorumState } from '../../client/admin/quorum.ts'
import { BOOTSTRAP_OPTIONS } from './bootstrap-options.ts'
import { addController, removeController } from './change-controllers.ts'
import { requestedCluster } from './cluster.ts'
import { javaError } from './java-error.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions, ToolError } from './options.ts'
import { serversOf, withToolClient } from './tool-client.ts'

export const metadataQuorumTool = {
  name: 'kafka-metadata-quorum',
  summary:
    "Show the controller quorum's leader and lag with describe --status or describe " +
    '--replication. Change its voters with add-controller and remove-controller.',
  actions: {
    describe: 'status replication human-readable',
    'add-controller': 'dry-run',
    'remove-controller': 'controller-id controller-directory-id dry-run',
  },
  options: {
    ...BOOTSTRAP_OPTIONS,
    status: ['flag', 'With describe, show the leader, its epoch and the voters'],
    replication: ['flag', 'With describe, show the offset and lag of each node'],
    'human-readable': ['flag', 'With --replication, show relative times such as "15 ms ago"'],
    'command-config': [
      'value',
      "Read client properties from this file. With add-controller, pass the new controller's " +
        'server.properties',
    ],
    'controller-id': ['value', 'With remove-controller, remove the controller with this id'],
    'controller-directory-id': [
      'value',
      'With remove-controller, specify the directory id of the controller to remove',
    ],
    'dry-run': [
      'flag',
      'Show which controller would be added or removed, without changing the quorum',
    ],
  },
  aliases: { i: 'controller-id', d: 'controller-directory-id' },
} as const satisfies ToolDeclaration

type Replica = QuorumState['currentVoters'][number]

export async function metadataQuorum(
  context: CommandContext,
  options: ToolOptions,
): Promise<number> {
  const [action, ...others] = options.typed.operands
  const change = { 'add-controller': addController, 'remove-controller': removeController }
  if ((action === 'add-controller' || action === 'remove-controller') && others.length === 0) {
    return change[action](context, options, requestedControllers(options))
  }
  if (action !== 'describe' || others.length > 0) {
    throw new ToolFailure(
      'kafka-metadata-quorum requires a subcommand: describe, add-controller, ' +
        'remove-controller',
    )
  }
  if (options.has('status') === options.has('replication')) {
    throw new ToolFailure(
      options.has('status')
        ? 'Only one of --status or --replication should be specified with describe sub-command'
        : 'One of --status or --replication must be specified with describe sub-command',
    )
  }
  if (options.has('status')) options.ignore('human-readable', 'with --status')
  return withToolClient(context, requestedControllers(options), async (client) => {
    const quorum = await describeQuorum(client)
    const { errorCode, state } = quorum
    if (errorCode !== errors.NONE) throw new ToolError(javaError(errorCode, null))
    if (options.has('replication')) {
      const now = options.has('human-readable') ? context.clock.now() : undefined
      context.out(replicationText(state!, now))
      return 0
    }
    const { clusterId } = await requestedCluster(client, options)
    context.out(statusText(clusterId, quorum, state!))
    return 0
  })
}

function requestedControllers(options: ToolOptions): string {
  if (options.has('bootstrap-controller'))
    options.ignore('bootstrap-server', 'with --bootstrap-controller')
  return (
    options.one('bootstrap-controller') ??
    serversOf(options, 'One of --bootstrap-server or --bootstrap-controller must be specified')
  )
}

function statusText(clusterId: string, { nodes }: Quorum, state: QuorumState): string {
  const { leaderId, leaderEpoch, highWatermark, currentVoters, observers } = state
  const leader = currentVoters.find(({ replicaId }) => replicaId === leaderId)
  const last = currentVoters.reduce((one, other) =>
    other.logEndOffset < one.logEndOffset ? other : one,
  )
  const times = [leader?.lastCaughtUpTimestamp ?? -1, last.lastCaughtUpTimestamp]
  const lagMs = last === leader ? 0 : times.includes(-1) ? -1 : times[0]! - times[1]!
  const list = (replicas: readonly Replica[]): string => {
    const entries = replicas.map(({ replicaId, replicaDirectoryId }) => {
      const facts = [`"id": ${replicaId}`]
      if (replicaDirectoryId !== ZERO_UUID) facts.push(`"directoryId": "${replicaDirectoryId}"`)
      const { listeners } = nodes.find(({ nodeId }) => nodeId === replicaId) ?? { listeners: [] }
      const endpoints = listeners.map(({ name, host, port }) => `"${name}://${host}:${port}"`)
      if (endpoints.length > 0) facts.push(`"endpoints": [${endpoints.join(', ')}]`)
      return `{${facts.join(', ')}}`
    })
    return `[${entries.join(', ')}]`
  }
  const rows = {
    ClusterId: clusterId,
    LeaderId: leaderId,
    LeaderEpoch: leaderEpoch,
    HighWatermark: highWatermark,
    MaxFollowerLag: (leader ?? last).logEndOffset - last.logEndOffset,
    MaxFollowerLagTimeMs: lagMs,
    CurrentVoters: list(currentVoters),
    CurrentObservers: list(observers),
  }
  return Object.entries(rows)
    .map(([name, value]) => `${`${name}:`.padEnd(24)}${value}\n`)
    .join('')
}

/** Formats the replication table. If `now` is given, timestamps are shown relative to it. */
function replicationText(state: QuorumState, now: number | undefined): string {
  const { leaderId, currentVoters, observers } = state
  const end = currentVoters.find(({ replicaId }) => replicaId === leaderId)?.logEndOffset ?? 0
  const timeOf = (time: number): string => {
    return now === undefined || time < 0 ? `${time}` : `${Math.max(0, now - time)} ms ago`
  }
  const rowOf = (replica: Replica, role: string): string[] => [
    `${replica.replicaId}`,
    replica.replicaDirectoryId,
    `${replica.logEndOffset}`,
    `${Math.max(0, end - replica.logEndOffset)}`,
    timeOf(replica.lastFetchTimestamp),
    timeOf(replica.lastCaughtUpTimestamp),
    role,
  ]
  const isLeader = ({ replicaId }: Replica): boolean => replicaId === leaderId
  const rows = [
    'NodeId,DirectoryId,LogEndOffset,Lag,LastFetchTimestamp,LastCaughtUpTimestamp,Status'.split(
      ',',
    ),
    ...currentVoters.filter(isLeader).map((replica) => rowOf(replica, 'Leader')),
    ...currentVoters.filter((one) => !isLeader(one)).map((replica) => rowOf(replica, 'Follower')),
    ...observers.map((replica) => rowOf(replica, 'Observer')),
  ]
  const widths = rows[0]!.map((_, i) => Math.max(...rows.map((row) => row[i]!.length)))
  return rows
    .map((row) => `${row.map((cell, i) => `${cell.padEnd(widths[i]!)}\t`).join('')}\n`)
    .join('')
}
