// Determines the cluster ID for an unformatted directory in a multi-node cluster. The node adopts
// the ID that any controller reports. In a new cluster, every voter derives the same ID from
// controller.quorum.voters. In Apache Kafka, the ID is set in advance with `kafka-storage.sh
// format`. This file also explains the failure of a node whose directory has another ID.
import { createHash } from 'node:crypto'
import type { Uuid } from '../../../base/uuid.ts'
import { DescribeCluster } from '../../../protocol/api/60-describe-cluster.ts'
import { ENDPOINT_TYPE } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { usesStandIn } from '../../config/kafka-layout.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { Link } from '../../net/link.ts'
import type { Address, Network } from '../../net/network.ts'
import { PeerError } from '../../net/peer.ts'
import {
  formatControllers,
  namedControllers,
  WAITING_NOTICE_MS,
  waitingMessage,
} from './cluster.ts'
import { otherMetadataAdvice, SUPER_USER_ADVICE } from './start-failures.ts'
import {
  describeUnreachable,
  probeAddress,
  type ProbeDeps,
  warnOfUnreachable,
} from './unreachable-controllers.ts'

const MAX_RESPONSE_BYTES = 1024 * 1024
/**
 * How long a voter waits for a response before it may derive the cluster ID. A new node that is
 * looking for the ID accepts connections but does not respond yet.
 */
const PROBE_TIMEOUT_MS = 1000
const RETRY_MS = 200
const NO_STAND_IN = " (zookeeper.connect). Run this folder's zookeeper-server-start."
const OTHER_SERVER =
  ' (zookeeper.connect). A server listens there, but has not responded as a controller. If it ' +
  "is a real ZooKeeper, stop it and run this folder's zookeeper-server-start."

export interface QueryDeps extends ProbeDeps {
  readonly config: BrokerConfig
  readonly nodeId: number
  readonly toControllers: Network
}

export interface ClusterIdDeps extends QueryDeps {
  note(line: string): void
}

/**
 * Polls the controllers until one reports a cluster ID. A voter derives the ID if all other voters
 * are listening without responding, as they do in a new cluster. Any other node keeps asking,
 * because the voters do not need it to start, and a silent controller may only be slow. Returns
 * undefined for a standalone node. Rejects with StartFailure on timeout.
 */
export async function discoverClusterId(deps: ClusterIdDeps): Promise<Uuid | undefined> {
  const { config, controllers, nodeId, clock, deadlines } = deps
  const others = [...controllers.voters].filter(([id]) => id !== nodeId)
  const addresses = [...others.map(([, address]) => address), ...controllers.bootstrap]
  if (addresses.length === 0) return undefined
  const isStandIn = usesStandIn(config)
  // The stand-in for ZooKeeper chooses a random ID, which cannot be derived.
  const mayDerive = controllers.voters.has(nodeId) && others.length > 0 && !isStandIn
  let hint = isStandIn ? NO_STAND_IN : ''
  let isDenied = false
  const waiting = deadlines.set(clock.monotonic() + WAITING_NOTICE_MS, () =>
    deps.note(waitingMessage(controllers) + hint),
  )
  const cancelWarning = warnOfUnreachable(deps)
  const until = clock.monotonic() + config.get('initial.broker.registration.timeout.ms')
  try {
    for (;;) {
      const found = await probeAll(deps, addresses, mayDerive ? PROBE_TIMEOUT_MS : undefined)
      const reported = found.find(({ clusterId }) => clusterId !== undefined)
      if (reported !== undefined) return reported.clusterId
      if (mayDerive && found.every(({ isSilent }) => isSilent)) return idOf(controllers.voters)
      isDenied = found.some((probed) => probed.isDenied)
      if (isStandIn)
        hint = found.some(({ hasConnected }) => hasConnected) ? OTHER_SERVER : NO_STAND_IN
      if (clock.monotonic() >= until) break
      await new Promise<void>((resolve) => deadlines.set(clock.monotonic() + RETRY_MS, resolve))
    }
  } finally {
    deadlines.cancel(waiting)
    cancelWarning()
  }
  if (isDenied) {
    // With the stand-in for ZooKeeper, every start asks for the ID.
    const formatting = isStandIn
      ? ''
      : " If it has a CLUSTER_ACTION ACL, you can instead set samsa.cluster.id to the cluster's ID."
    throw new StartFailure(
      `Cannot format the new metadata directory ${config.metadataDirectory}, because a ` +
        'controller denied the request for the cluster ID (CLUSTER_AUTHORIZATION_FAILED), which ' +
        `needs ALTER on the cluster. ${SUPER_USER_ADVICE}${formatting}`,
    )
  }
  if (isStandIn) throw new StartFailure(`No response from ${formatControllers(controllers)}${hint}`)
  const advice =
    (await describeUnreachable(deps)) ||
    `Start the controllers ${formatControllers(controllers)}, or correct their addresses.`
  throw new StartFailure(
    `Cannot format the new metadata directory ${config.metadataDirectory}, because no ` +
      `controller responded with the cluster ID. ${advice}`,
  )
}

/**
 * Returns the function to call when a controller rejects `ownId`. It calls `fail` if the mismatch
 * is fatal, and otherwise only warns, because the wrong ID may be that of the other node.
 */
export function createClusterIdCheck(
  deps: ClusterIdDeps,
  ownId: Uuid,
  fail: (failure: StartFailure) => void,
): () => void {
  let nextCheckAt = -Infinity
  return () => {
    if (deps.clock.monotonic() < nextCheckAt) return
    nextCheckAt = Infinity
    void findMismatch(deps, ownId).then((found) => {
      nextCheckAt = deps.clock.monotonic() + PROBE_TIMEOUT_MS
      if (found?.isFatal) fail(found.failure)
      else if (found) deps.note(found.summary)
    })
  }
}

/**
 * Asks the controllers for their cluster ID, and returns undefined if none reports another one. The
 * mismatch is fatal if the other cluster has a leader, and leaves this one without a leader and
 * without a majority. Bootstrap addresses are not voters, so half of them prove nothing.
 */
export async function findMismatch(deps: QueryDeps, ownId: Uuid) {
  const { config, controllers } = deps
  const all = await Promise.all(
    namedControllers(controllers).map(async ([name, at]) => ({ name, ...(await probe(deps, at)) })),
  )
  const others = all.filter(({ clusterId = ownId }) => clusterId !== ownId)
  const other = others.find(({ hasLeader }) => hasLeader) ?? others[0]
  if (other === undefined) return undefined
  const { name, clusterId, hasLeader } = other
  const summary =
    `The data directory ${config.metadataDirectory} belongs to cluster ${ownId}, but the ` +
    `controller ${name} belongs to cluster ${clusterId}.`
  const mustChangeId = (config.get('samsa.cluster.id') ?? clusterId) !== clusterId
  const failure = new StartFailure(
    `${summary} ${otherMetadataAdvice(config)}` +
      (mustChangeId ? `, and set samsa.cluster.id or CLUSTER_ID to ${clusterId}.` : '.') +
      (hasLeader
        ? ''
        : ' That cluster has no leader. If it is new, empty its directories instead.'),
  )
  const hasOwnLeader = all.some((one) => one.clusterId === ownId && one.hasLeader)
  const minOthers = (all.length + (controllers.bootstrap.length > 0 ? 1 : 0)) / 2
  return { summary, failure, isFatal: hasLeader && !hasOwnLeader && others.length >= minOthers }
}

interface Probed {
  readonly clusterId?: Uuid
  /** True if the controller knows the active controller of its cluster. */
  readonly hasLeader?: boolean
  /** True if the address accepts connections but does not respond, as a new node does. */
  readonly isSilent?: boolean
  readonly hasConnected?: boolean
  /** True if the controller's authorizer rejected the request. */
  readonly isDenied?: boolean
}

/** Queries all addresses at once. Resolves as soon as one of them reports a cluster ID. */
function probeAll(
  deps: ClusterIdDeps,
  addresses: readonly Address[],
  timeoutMs?: number,
): Promise<Probed[]> {
  const probes = addresses.map((address) => probe(deps, address, timeoutMs))
  const all = Promise.all(probes)
  return Promise.race(probes.map((one) => one.then((found) => (found.clusterId ? [found] : all))))
}

function probe(deps: QueryDeps, address: Address, timeoutMs?: number): Promise<Probed> {
  const quorumTimeoutMs = deps.config.get('controller.quorum.request.timeout.ms')
  const { toControllers: network, clock, deadlines, nodeId } = deps
  const draft = () => ({
    includeClusterAuthorizedOperations: false,
    endpointType: ENDPOINT_TYPE.controllers,
    includeFencedBrokers: false,
  })
  const link = new Link({
    network,
    clock,
    deadlines,
    pool: null,
    address,
    clientId: `node-${nodeId}`,
    requestTimeoutMs: timeoutMs ?? Math.max(PROBE_TIMEOUT_MS, quorumTimeoutMs),
    maxFrameBytes: MAX_RESPONSE_BYTES,
    maxInFlight: 1,
  })
  const close = (): void => link.close()
  deps.probes.add(close)
  return new Promise((resolve) => {
    link.call({ api: DescribeCluster, draft, isKept: true }, (result) => {
      close()
      deps.probes.delete(close)
      if ('response' in result) {
        const { errorCode, clusterId, controllerId } = result.response
        if (errorCode === errors.CLUSTER_AUTHORIZATION_FAILED) return resolve({ isDenied: true })
        return resolve(clusterId === '' ? {} : { clusterId, hasLeader: controllerId >= 0 })
      }
      if (!(result instanceof PeerError)) return resolve({})
      const isOverdue = result.code === 'CONNECT_FAILED' && result.cause === undefined
      if (isOverdue && network !== deps.network) {
        // A new node does not complete TLS or SASL handshakes, so only a plain TCP connection can
        // distinguish it from an unreachable address.
        return probeAddress(deps, address, (failure) =>
          resolve({ isSilent: failure === undefined }),
        )
      }
      const hasConnected = result.code !== 'CONNECT_FAILED'
      resolve({ isSilent: result.code === 'REQUEST_TIMED_OUT', hasConnected })
    })
  })
}

/** Derives a cluster ID from the voters. The result does not depend on their order. */
function idOf(voters: ReadonlyMap<number, Address>): Uuid {
  const texts = [...voters].map(([id, { host, port }]) => `${id}@${host}:${port}`)
  const digest = createHash('sha256').update(texts.toSorted().join()).digest()
  // Clear the top bit so that the ID never starts with a dash, which a command line would parse as
  // a flag.
  digest[0]! &= 0x7f
  return digest.toString('base64url', 0, 16)
}
