// Finds the nodes of the metadata quorum in the configuration or the data directory, and sets up
// the connections to them. A standalone node without a controller listener needs none of this, and
// its cluster options are undefined.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import type { BrokerKeyName } from '../../config/keys/index.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { OpenedIdentity } from '../controller/format.ts'
import type { ClusterOptions } from '../controller/metadata-options.ts'
import { Link } from '../../net/link.ts'
import { BufferPool } from '../../net/buffer-pool.ts'
import type { Address, Network } from '../../net/network.ts'
import type { QuorumNetwork } from '../raft/quorum-network.ts'
import { endpointOn } from '../raft/voter-set.ts'
import type { Inspection } from './inspect-directory.ts'

/**
 * The response size limit. It is well above the size of a snapshot chunk or of a batch of metadata
 * records (8 MiB).
 */
const MAX_RESPONSE_BYTES = 64 * 1024 * 1024
/**
 * How long the controller keeps a broker's session after its heartbeat connection closes. A live
 * broker reconnects and sends a heartbeat immediately.
 */
const RECONNECT_MS = 300
/** The maximum number of in-flight requests on one connection to a controller. */
const MAX_IN_FLIGHT = 1000
/**
 * The addresses in controller.quorum.bootstrap.servers have no node IDs. As in Apache Kafka, they
 * are numbered downward from this ID, because -1 means "no node".
 */
const FIRST_BOOTSTRAP_ID = -2
/**
 * On a slow machine, the short timeout and backoff of the fast-elections shortcut grow up to Apache
 * Kafka's defaults. A value that the user has set is fixed, as in Apache Kafka.
 */
const MAX_FAST_ELECTION_MS = 1000

/** If startup takes longer than this, the node logs that it is waiting for other nodes. */
export const WAITING_NOTICE_MS = 1500

export interface ClusterDeps {
  readonly config: BrokerConfig
  readonly identity: OpenedIdentity
  readonly controllers: Controllers
  readonly network: Network
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly ownsAllNodes?: boolean | undefined
  note(line: string): void
  clusterIdRejected(): void
}

/** The addresses of the controllers. */
export interface Controllers {
  /**
   * The voters' addresses by node ID. Empty for a node that finds them through bootstrap servers.
   */
  readonly voters: ReadonlyMap<number, Address>
  readonly bootstrap: readonly Address[]
}

export function clusterOptions(deps: ClusterDeps): ClusterOptions | undefined {
  const { config, identity, controllers } = deps
  const { nodeId } = identity
  const voters = [...controllers.voters.keys()]
  const hasPort = config.listeners.some(({ isController }) => isController)
  const isAlone = startedAsSoleVoter(controllers, nodeId)
  if (isAlone && !hasPort) return undefined
  const addresses = new Map(controllers.voters)
  const network = quorumNetwork(deps, addresses)
  const growthLimit = (key: BrokerKeyName): number | undefined =>
    config.sourceOf(key) === 'profile' ? MAX_FAST_ELECTION_MS : undefined
  return {
    rules: {
      nodeId,
      directoryId: identity.directoryId,
      mayVote: isController(config),
      voters,
      electionTimeoutMs: config.get('controller.quorum.election.timeout.ms'),
      maxElectionTimeoutMs: growthLimit('controller.quorum.election.timeout.ms'),
      electionBackoffMaxMs: config.get('controller.quorum.election.backoff.max.ms'),
      maxLostElectionBackoffMs: growthLimit('controller.quorum.election.backoff.max.ms'),
      fetchTimeoutMs: config.get('controller.quorum.fetch.timeout.ms'),
    },
    network,
    endpointOf(voterId) {
      const address = addresses.get(voterId)
      return address === undefined ? undefined : { name: network.listener, ...address }
    },
    requestTimeoutMs: config.get('request.timeout.ms'),
    sessions: {
      sessionMs: config.get('broker.session.timeout.ms'),
      reconnectMs: RECONNECT_MS,
      ownBroker: isAlone ? nodeId : undefined,
      ownsAllNodes: deps.ownsAllNodes,
      endsAtCleanShutdown: config.get('samsa.shortcuts'),
    },
    elections: {
      balanceMs: config.get('auto.leader.rebalance.enable')
        ? config.get('leader.imbalance.check.interval.seconds') * 1000
        : Infinity,
      uncleanMs: config.get('unclean.leader.election.interval.ms'),
    },
  }
}

/**
 * Whether this node was the only controller when it started. Other controllers may have joined
 * since.
 */
export function startedAsSoleVoter({ voters }: Controllers, nodeId: number): boolean {
  return voters.size === 1 && voters.has(nodeId)
}

/**
 * `addresses` maps node IDs to addresses. It starts with the configured addresses and is updated
 * from the metadata log and from responses.
 */
function quorumNetwork(deps: ClusterDeps, addresses: Map<number, Address>): QuorumNetwork {
  const { config, identity, controllers } = deps
  const { nodeId } = identity
  const listener = config.get('controller.listener.names')?.[0]?.toUpperCase() ?? ''
  // A controller that was just removed from the voter set can still be the leader, so it needs its
  // own address.
  if (isController(config) && !addresses.has(nodeId)) addresses.set(nodeId, ownAddress(config))
  const bootstrap = controllers.bootstrap.map((address, i) => {
    const id = FIRST_BOOTSTRAP_ID - i
    addresses.set(id, address)
    return id
  })
  /**
   * True until `follow` supplies the voters from the metadata log. Until then, responses cannot
   * override a configured voter's address. Afterwards they can, because the addresses in the log
   * may be outdated.
   */
  let isFixed = true
  const others = [...controllers.voters.keys()].filter((id) => id !== nodeId)
  let seeds = others.length > 0 ? others : bootstrap
  const pool = new BufferPool()
  return {
    clusterId: identity.clusterId,
    directoryId: identity.directoryId,
    listener,
    get seeds() {
      return seeds
    },
    isKnown: (id) => addresses.has(id),
    recordAddress(id, address) {
      if (!isFixed || !controllers.voters.has(id)) addresses.set(id, address)
    },
    follow(ofLog) {
      isFixed = false
      for (const { voterId, endpoints } of ofLog) {
        const endpoint = endpointOn(endpoints, listener) ?? endpoints[0]
        if (endpoint === undefined) continue
        addresses.set(voterId, { host: endpoint.host, port: endpoint.port })
      }
      const ids = ofLog.map(({ voterId }) => voterId)
      seeds = [...ids.filter((id) => id !== nodeId), ...bootstrap]
    },
    linkTo: (id, lost) =>
      linkTo(deps, () => addresses.get(id)!, { pool, ...(lost !== undefined && { lost }) }),
    retryBackoffMs: config.get('controller.quorum.retry.backoff.ms'),
    requestTimeoutMs: config.get('controller.quorum.request.timeout.ms'),
    joins: isController(config) && config.get('controller.quorum.auto.join.enable'),
    fetchMaxBytes: config.get('controller.quorum.fetch.max.bytes'),
    snapshotMaxBytes: config.get('controller.quorum.fetch.snapshot.max.bytes'),
    note: (line) => deps.note(line),
    clusterIdRejected: () => deps.clusterIdRejected(),
  }
}

/** Returns each controller's address, with the name that messages use for it. */
export function namedControllers({
  voters,
  bootstrap,
}: Controllers): (readonly [string, Address])[] {
  return [
    ...[...voters].map(([id, at]) => [`${id}@${at.host}:${at.port}`, at] as const),
    ...bootstrap.map((at) => [`${at.host}:${at.port}`, at] as const),
  ]
}

export function formatControllers(controllers: Controllers): string {
  return namedControllers(controllers)
    .map(([name]) => name)
    .join(', ')
}

/** Returns the log message that lists the controllers that this node is waiting for. */
export function waitingMessage(controllers: Controllers): string {
  const rule =
    controllers.voters.size > 1
      ? ': a new cluster needs all of them for its first start, and only a majority afterwards'
      : ''
  return `Waiting for the controllers ${formatControllers(controllers)}${rule}`
}

function linkTo(
  deps: ClusterDeps,
  /** Called for each new connection, because a node's address can change. */
  addressNow: () => Address,
  more: { readonly pool: BufferPool; readonly lost?: () => void },
): Link {
  const { config, identity, network, clock, deadlines } = deps
  return new Link({
    network,
    clock,
    deadlines,
    get address() {
      return addressNow()
    },
    clientId: `node-${identity.nodeId}`,
    requestTimeoutMs: config.get('controller.quorum.request.timeout.ms'),
    maxFrameBytes: MAX_RESPONSE_BYTES,
    maxInFlight: MAX_IN_FLIGHT,
    note: (line) => deps.note(line),
    ...more,
  })
}

/**
 * Determines the controllers from controller.quorum.voters, or else from the voters stored in the
 * directory. Without that setting, a broker-only node uses the bootstrap servers. A controller that
 * has no voters from either source runs standalone, or waits to be added as a voter through its
 * bootstrap servers. Throws StartFailure if the voters are contradictory or unknown.
 */
export function controllersOf(
  config: BrokerConfig,
  nodeId: number,
  ofDirectory: Inspection['voters'],
): Controllers {
  const configured = configuredVoters(config)
  if (configured !== undefined) return { voters: configured, bootstrap: [] }
  const voters = typeof ofDirectory === 'object' ? ofDirectory : []
  const formatted = voters.flatMap(({ voterId, endpoints }) => {
    const [endpoint] = endpoints
    return endpoint === undefined
      ? []
      : [[voterId, { host: endpoint.host, port: endpoint.port }] as const]
  })
  if (formatted.some(([id]) => id === nodeId)) return { voters: new Map(formatted), bootstrap: [] }
  const bootstrap = config.get('controller.quorum.bootstrap.servers').map((text) => addressOf(text))
  if (!isController(config)) return { voters: new Map(), bootstrap }
  const others = bootstrap.filter((address) => !isOwnControllerAddress(config, address))
  if (formatted.length > 0) return { voters: new Map(formatted), bootstrap: others }
  const joins = ofDirectory === 'none' && config.get('controller.quorum.auto.join.enable')
  if ((joins || ofDirectory === 'others') && others.length > 0) {
    return { voters: new Map(), bootstrap: others }
  }
  if (ofDirectory === 'none' && bootstrap.length > 1) {
    throw new StartFailure(
      `controller.quorum.bootstrap.servers lists ${bootstrap.length} controllers, but ` +
        'neither controller.quorum.voters nor the data directory defines the voters. Set ' +
        'controller.quorum.voters, or specify the initial controllers when you format the ' +
        'directory.',
    )
  }
  return { voters: new Map([[nodeId, ownAddress(config)]]), bootstrap: [] }
}

/** Returns a warning if the only voter's bootstrap servers are all controllers on other ports. */
export function separateClusterWarning(config: BrokerConfig): string | undefined {
  const servers = config.get('controller.quorum.bootstrap.servers')
  const { port } = ownAddress(config)
  if (servers.length === 0 || servers.some((one) => addressOf(one).port === port)) return undefined
  const [listener = 'CONTROLLER'] = config.get('controller.listener.names') ?? []
  return (
    `This node is the only controller of a separate cluster, and does not join ${servers.join()} ` +
    `(controller.quorum.bootstrap.servers). To join as a broker, set process.roles=broker, remove ` +
    `${listener} from listeners and advertised.listeners, and use an empty directory in log.dirs.`
  )
}

function isOwnControllerAddress({ listeners }: BrokerConfig, { host, port }: Address): boolean {
  const isLocal = (name: string): boolean => ['localhost', '127.0.0.1', '::1'].includes(name)
  return listeners.some(({ isController: isOfController, advertised, ...bound }) => {
    const own = advertised ?? bound
    const isSameHost = own.host === '' || own.host === host || (isLocal(own.host) && isLocal(host))
    return isOfController && own.port === port && isSameHost
  })
}

/**
 * Returns the address of this node's controller listener. The port is 0 if there is no such
 * listener.
 */
function ownAddress({ listeners }: BrokerConfig): Address {
  const own = listeners.find(({ isController }) => isController)
  const { host, port } = own?.advertised ?? own ?? { host: '', port: 0 }
  return { host: host === '' ? 'localhost' : host, port }
}

/**
 * Returns the host name by which other nodes reach this node: the host of its voter address, or
 * else the machine's host name. Returns undefined if the node started as the only voter.
 */
export function ownHost(
  controllers: Controllers,
  nodeId: number,
  { hostName = 'localhost' }: Pick<Network, 'hostName'>,
): string | undefined {
  if (startedAsSoleVoter(controllers, nodeId)) return undefined
  return controllers.voters.get(nodeId)?.host ?? hostName
}

export function isController(config: BrokerConfig): boolean {
  return config.get('process.roles')?.includes('controller') ?? true
}

export function isBroker(config: BrokerConfig): boolean {
  return config.get('process.roles')?.includes('broker') ?? true
}

/**
 * Parses controller.quorum.voters into addresses by node ID. Returns undefined if the setting is
 * empty. Throws StartFailure if a node ID appears twice.
 */
export function configuredVoters(config: BrokerConfig): ReadonlyMap<number, Address> | undefined {
  const entries = config.get('controller.quorum.voters')
  if (entries.length === 0) return undefined
  const voters = entries.map((text) => {
    const at = text.indexOf('@')
    return [Number(text.slice(0, at)), addressOf(text.slice(at + 1))] as const
  })
  const byId = new Map(voters)
  if (byId.size < voters.length) {
    throw usageFailure(
      'controller.quorum.voters contains a duplicate node ID. Give each voter its own ID.',
    )
  }
  return byId
}

function addressOf(text: string): Address {
  const colon = text.lastIndexOf(':')
  const host = text.slice(0, colon).replace(/^\[(.*)\]$/, '$1')
  return { host, port: Number(text.slice(colon + 1)) }
}
