// Queries the cluster for a hand-over: whether a node can be restarted now, and the facts that the
// checks and the migration plan need. It uses only the Kafka protocol, so it works with both Samsa
// and Apache Kafka.
import type { Clock } from '../../../../base/clock.ts'
import { retry } from '../../../../base/retry.ts'
import { errors } from '../../../../protocol/errors.ts'
import { describeTopicConfigs } from '../../../client/admin/configs.ts'
import { type Client, ClientError, connectClient, KafkaError } from '../../../client/index.ts'
import { formatTopicPartition } from '../../../client/topic-partition.ts'
import { StartFailure } from '../../../../base/start-failure.ts'
import type { Network } from '../../../net/network.ts'
import { PeerError } from '../../../net/peer.ts'
import { parseAddress } from '../../shared/connection.ts'
import type { LauncherStatus } from '../launcher.ts'
import { peekMetadata } from '../../../client/admin/cluster.ts'
import { describeFeatures } from '../../../client/admin/features.ts'
import { partitionSizes, replicasOn } from '../../../client/admin/log-dirs.ts'
import { listReassignments } from '../../../client/admin/partitions.ts'
import { describeQuorum } from '../../../client/admin/quorum.ts'

export interface NetworkAccess {
  readonly network: Network
  readonly clock: Clock
}

/**
 * The active controller if the cluster is healthy. Otherwise `lack` is the reason, printed after
 * "waiting: ".
 */
export type ClusterHealth = { readonly controller: number } | { readonly lack: string }

const TIMEOUT_MS = 10_000
/** A node that kept running while the quorum was down needs some heartbeats to be unfenced. */
const UNFENCING_MS = 20_000

/**
 * Checks that the cluster is healthy: every node is running and reports all replicas in sync, and
 * every voter has the committed metadata. All nodes are asked, because one of them may not know yet
 * that another has left. With `newHost`, the quorum must also know the new address of each node
 * that has moved.
 */
export async function checkHealth(
  reach: NetworkAccess,
  status: LauncherStatus,
  newHost?: string,
): Promise<ClusterHealth> {
  const down = describeStoppedNode(status)
  if (down !== undefined) return { lack: down }
  try {
    return await withErrorContext(reach, status, async (client) => {
      for (const { id } of status.nodes) {
        const lack = await checkReplicas(client, status, id)
        if (lack !== undefined) return { lack }
      }
      return checkQuorumHealth(client, status, newHost)
    })
  } catch (error) {
    if (!isClusterError(error)) throw error
    return { lack: `a node is not responding (${error.message}).` }
  }
}

/**
 * Describes the first node that is not running and how to start it. Returns undefined if all are
 * running.
 */
export function describeStoppedNode({ nodes }: LauncherStatus): string | undefined {
  const node = nodes.find(({ state }) => state !== 'running')
  if (node === undefined) return undefined
  const { id, state } = node
  if (state === 'starting' || state === 'stopping') return `node ${id} is ${state}.`
  if (state === 'paused')
    return `node ${id} is paused. Run 'samsa cluster resume ${id}' to resume it.`
  return `node ${id} is not running. Run 'samsa cluster restart ${id}' to start it.`
}

async function checkReplicas(
  client: Client,
  { nodes }: LauncherStatus,
  to: number,
): Promise<string | undefined> {
  const { brokers, topics } = await peekMetadata(client, null, { to })
  const absent = nodes.find(({ id }) => !brokers.some(({ nodeId }) => nodeId === id))
  if (absent !== undefined) return `node ${absent.id} has not joined the cluster yet.`
  const behind = topics
    .flatMap(({ partitions }) => partitions)
    .map(({ replicaNodes, isrNodes }) => replicaNodes.filter((id) => !isrNodes.includes(id)))
    .filter((ids) => ids.length > 0)
  if (behind.length === 0) return undefined
  const ids = [...new Set(behind.flat())].toSorted((a, b) => a - b)
  const partitions = behind.length === 1 ? '1 partition' : `${behind.length} partitions`
  return `${nodesNamed(ids)} ${ids.length === 1 ? 'is' : 'are'} not in sync in ${partitions}.`
}

async function checkQuorumHealth(
  client: Client,
  { nodes }: LauncherStatus,
  newHost: string | undefined,
): Promise<ClusterHealth> {
  const { quorum, listeners } = await quorumOf(client)
  if (quorum.highWatermark < 0) return { lack: 'the election of a controller is not complete.' }
  const behind = quorum.currentVoters.find(
    ({ logEndOffset }) => logEndOffset < quorum.highWatermark,
  )
  if (behind !== undefined)
    return { lack: `controller ${behind.replicaId} has not caught up with the metadata log.` }
  // In a dynamic quorum, a voter that has moved reports its new address to the leader.
  const unheard = nodes.find(({ id, address }) => {
    if (newHost === undefined || parseAddress(address).host !== newHost) return false
    const known = listeners.find(({ nodeId }) => nodeId === id)?.listeners ?? []
    return (
      known.length > 0 && !known.some(({ host }) => normalizeHost(host) === normalizeHost(newHost))
    )
  })
  if (unheard === undefined) return { controller: quorum.leaderId }
  return { lack: `the other voters do not know the address of node ${unheard.id} yet.` }
}

/**
 * Normalizes a host. The quorum treats localhost and 127.0.0.1 as the same address and records no
 * change between them.
 */
function normalizeHost(host: string): string {
  return host === 'localhost' ? '127.0.0.1' : host
}

async function quorumOf(client: Client) {
  const { errorCode, state, nodes } = await describeQuorum(client)
  if (errorCode !== errors.NONE) throw new KafkaError(errorCode, 'DescribeQuorum')
  return { quorum: state!, listeners: nodes }
}

/** Formats node IDs as `node 2` or `nodes 2 and 3`. */
export function nodesNamed(ids: readonly number[]): string {
  if (ids.length === 1) return `node ${ids[0]}`
  return `nodes ${ids.slice(0, -1).join(', ')} and ${ids.at(-1)}`
}

export interface PartitionInfo {
  readonly topic: string
  readonly index: number
  readonly isInternal: boolean
  /** The replicas. During a reassignment, these are the target replicas. */
  readonly replicas: readonly number[]
  /** The replicas that are being removed. Set only during a reassignment. */
  readonly leaving?: readonly number[]
  readonly minInsyncReplicas: number
  /** The size of the largest replica. */
  readonly bytes: number
}

export interface Survey {
  /** Finalized feature levels. */
  readonly levels: ReadonlyMap<string, number>
  readonly voters: readonly number[]
  readonly partitions: readonly PartitionInfo[]
  /** Topics that exist on disk but that this user is not authorized to describe. */
  readonly hidden: readonly string[]
}

/** Collects the feature levels, voters and partitions of the cluster. Rejects with StartFailure. */
export async function surveyOf(reach: NetworkAccess, status: LauncherStatus): Promise<Survey> {
  try {
    return await withErrorContext(reach, status, async (client) => {
      const { levels } = await describeFeatures(client)
      const { quorum } = await quorumOf(client)
      const sizes = await retry(reach.clock, () => sizesOf(client, status), {
        timeoutMs: UNFENCING_MS,
        isRetriable: isMissingBroker,
      })
      // List the reassignments before and after fetching the metadata, to catch one that starts or
      // finishes in between.
      const earlier = await reassignmentsOf(client)
      const { topics } = await client.metadata(null)
      const moves = new Map([...earlier, ...(await reassignmentsOf(client))])
      const names = topics.map(({ name }) => name!)
      const minimums = await minIsrByTopic(client, names)
      const partitions = topics.flatMap(({ name, isInternal, partitions: all }) =>
        all.map(({ partitionIndex: index, replicaNodes: replicas }) => {
          const bytes = sizes.get(name!)?.get(index) ?? 0
          const minInsyncReplicas = minimums.get(name!) ?? 1
          const move = moves.get(formatTopicPartition({ topic: name!, partition: index }))
          return { topic: name!, index, isInternal, replicas, minInsyncReplicas, bytes, ...move }
        }),
      )
      const described = new Set(names)
      return {
        levels,
        voters: quorum.currentVoters.map(({ replicaId }) => replicaId),
        partitions,
        hidden: [...sizes.keys()].filter((name) => !described.has(name)),
      }
    })
  } catch (error) {
    if (!isClusterError(error)) throw error
    const advice = isMissingBroker(error)
      ? 'Check the log of that node, and run the command again.'
      : 'If it requires authentication, use --command-config with a user who may describe ' +
        'the cluster and all topics.'
    throw new StartFailure(`Cannot query the cluster (${error.message}). ${advice}`, 1, error)
  }
}

/**
 * Returns the ongoing reassignments by partition name. A Metadata response does not distinguish old
 * from new replicas.
 */
async function reassignmentsOf(client: Client) {
  const { errorCode, reassignments } = await listReassignments(client)
  if (errorCode !== errors.NONE) throw new KafkaError(errorCode, 'ListPartitionReassignments')
  return new Map(
    reassignments.map((one) => {
      const leaving = one.removingReplicas
      const replicas = one.replicas.filter((id) => !leaving.includes(id))
      return [formatTopicPartition(one), { replicas, leaving }]
    }),
  )
}

/** Returns the size of the largest replica, by topic and partition. */
async function sizesOf(client: Client, { nodes }: LauncherStatus) {
  const running = nodes.filter(({ state }) => state === 'running')
  const replicas = await Promise.all(running.map(({ id }) => replicasOn(client, id)))
  return partitionSizes(replicas.flat(), Math.max)
}

async function minIsrByTopic(
  client: Client,
  topics: readonly string[],
): Promise<Map<string, number>> {
  const results = await describeTopicConfigs(client, topics, ['min.insync.replicas'])
  return new Map(results.map((each) => [each.resourceName, Number(each.configs[0]?.value ?? 1)]))
}

/** Runs `query` with a new client, because addresses change during a hand-over. */
async function withErrorContext<Value>(
  reach: NetworkAccess,
  { nodes }: LauncherStatus,
  query: (client: Client) => Promise<Value>,
): Promise<Value> {
  const running = nodes.filter(({ state }) => state === 'running')
  const bootstrap = running.map(({ address }) => parseAddress(address))
  const options = { bootstrap, clientId: 'samsa-cluster', requestTimeoutMs: TIMEOUT_MS }
  const client = await connectClient({ ...reach, ...options })
  try {
    return await query(client)
  } finally {
    await client.close()
  }
}

function isClusterError(error: unknown): error is Error {
  return error instanceof KafkaError || error instanceof ClientError || error instanceof PeerError
}

function isMissingBroker(error: unknown): boolean {
  return error instanceof ClientError && ['NO_BROKER', 'NO_NODE'].includes(error.code)
}
