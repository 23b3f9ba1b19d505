// Describes the cluster's nodes: their leader and replica counts, their size, and the state of the
// controller quorum.
import { maxOf } from '../../../base/arrays.ts'
import { errors } from '../../../protocol/errors.ts'
import { describeCluster, peekMetadata } from '../../client/admin/cluster.ts'
import { replicasOn } from '../../client/admin/log-dirs.ts'
import { describeQuorum } from '../../client/admin/quorum.ts'
import type { Client } from '../../client/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { NodeInfo, NodesInfo, QuorumInfo } from './contract.ts'
import { liveMetadata } from './leaders.ts'

export async function describeNodes(session: ClusterSession): Promise<NodesInfo> {
  const client = await session.client()
  const [{ brokers }, { topics }, quorum, reports = []] = await Promise.all([
    describeCluster(client, { withFenced: 'if supported' }),
    liveMetadata(client, null),
    quorumOf(client),
    session.reports({ about: 'programs' }),
  ])
  const programs = reports.flatMap((report) => report.nodes)
  const partitions = topics.flatMap((topic) => topic.partitions)
  const count = (isCounted: (partition: (typeof partitions)[number]) => boolean): number =>
    partitions.reduce((sum, each) => sum + (isCounted(each) ? 1 : 0), 0)
  const nodes = await Promise.all(
    brokers.map(async ({ brokerId: id, host, port, rack, isFenced }): Promise<NodeInfo> => ({
      id,
      address: `${host}:${port}`,
      rack,
      isFenced,
      program: programs.find((each) => each.id === id)?.program ?? null,
      leads: count(({ leaderId }) => leaderId === id),
      replicas: count(({ replicaNodes }) => replicaNodes.includes(id)),
      bytes: isFenced ? null : await bytesOn(client, id),
    })),
  )
  nodes.sort((one, other) => one.id - other.id)
  return { nodes, quorum: quorum === 'lost' ? null : quorum }
}

async function bytesOn(client: Client, to: number): Promise<number | null> {
  try {
    return (await replicasOn(client, to)).reduce((sum, { size }) => sum + size, 0)
  } catch {
    // The node is down or rejected the request.
    return null
  }
}

const QUORUM_TIMEOUT = { timeoutMs: 3000 }
const QUORUM_REUSE_MS = 1000
/** Brokers log every request that they deny. */
const DENIED_REUSE_MS = 300_000
const NO_CONTROLLER = new Set<unknown>([errors.REQUEST_TIMED_OUT, errors.NOT_LEADER_OR_FOLLOWER])

type Quorum = QuorumInfo | 'lost' | null

const probes = new WeakMap<Client, { own: Client; until: number; result: Promise<Quorum> }>()

/**
 * Returns 'lost' if a broker responds but no active controller does. Returns null if the quorum
 * cannot be described, for example with ZooKeeper or if this user is not authorized.
 */
export function quorumOf(client: Client): Promise<Quorum> {
  const known = probes.get(client)
  if (known !== undefined && client.clock.monotonic() < known.until) return known.result
  // A broker holds the request until it finds a controller, which would block a shared connection.
  const own = known?.own ?? client.fork()
  const result = requestQuorum(own)
    .catch(() => null)
    .then((found) => {
      const reuseMs = found === 'denied' ? DENIED_REUSE_MS : QUORUM_REUSE_MS
      probes.get(client)!.until = client.clock.monotonic() + reuseMs
      return found === 'denied' ? null : found
    })
  probes.set(client, { own, until: Infinity, result })
  return result
}

async function requestQuorum(client: Client): Promise<Quorum | 'denied'> {
  // A broker that hangs must not be mistaken for a lost quorum.
  await peekMetadata(client, [], QUORUM_TIMEOUT)
  const response = await describeQuorum(client, QUORUM_TIMEOUT).catch(
    ({ code }: { code?: string }) => (code === 'REQUEST_TIMED_OUT' ? ('lost' as const) : null),
  )
  if (response === 'lost') return response
  if (response?.errorCode === errors.CLUSTER_AUTHORIZATION_FAILED) return 'denied'
  if (NO_CONTROLLER.has(response?.errorCode)) return 'lost'
  if (response?.errorCode !== errors.NONE) return null
  const {
    leaderId: leader,
    leaderEpoch: epoch,
    highWatermark,
    currentVoters,
    observers,
  } = response.state!
  const all = [...currentVoters, ...observers]
  const end = maxOf(all.map(({ logEndOffset }) => logEndOffset))
  const replicas = all.map((replica) => ({
    id: replica.replicaId,
    isVoter: currentVoters.includes(replica),
    lag: Math.max(0, end - replica.logEndOffset),
  }))
  return { leader, epoch, highWatermark, replicas }
}
