// The other nodes of the metadata quorum, as the configuration or the data directory names them,
// and how this one reaches them. undefined for a node that is alone and whose controller has no
// port: then nothing of this exists.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { StartFailure, usageFailure } from '../../config/start-failure.ts'
import type { OpenedIdentity } from '../controller/format.ts'
import type { ClusterOptions } from '../controller/metadata.ts'
import { Link } from '../../net/link.ts'
import { BufferPool } from '../../net/buffer-pool.ts'
import type { Address, Network } from '../../net/network.ts'
import type { QuorumNetwork } from '../raft/quorum-network.ts'
import { endpointOn } from '../raft/voter-set.ts'
import type { Inspection } from './inspect-directory.ts'

/** A reply holds at most a snapshot's part, or one batch of metadata records (8 MiB). */
const MAX_REPLY_BYTES = 64 * 1024 * 1024
/** A broker that lives connects again and tells so at once when its connection is lost. */
const RECONNECT_MS = 300
/** Requests without a reply on one connection to a controller. */
const MAX_IN_FLIGHT = 1000
/** Addresses of controller.quorum.bootstrap.servers have no node ids: they get these and lower
 * ones, as in Apache Kafka. -1 is no node. */
const FIRST_BOOTSTRAP_ID = -2

/** A start that takes longer waits for other nodes, and says so. */
export const PATIENCE_MS = 1500

export interface ClusterParts {
  readonly config: BrokerConfig
  readonly identity: OpenedIdentity
  readonly controllers: Controllers
  readonly network: Network
  readonly clock: Clock
  readonly deadlines: Deadlines
  note(line: string): void
}

/** Where the controllers are. */
export interface Controllers {
  /** By node id; empty for a broker that finds them through bootstrap servers. */
  readonly voters: ReadonlyMap<number, Address>
  readonly bootstrap: readonly Address[]
}

export function clusterOptions(parts: ClusterParts): ClusterOptions | undefined {
  const { config, identity, controllers } = parts
  const { nodeId } = identity
  const voters = [...controllers.voters.keys()]
  const hasPort = config.listeners.some(({ isController }) => isController)
  const isAlone = isFirstAlone(controllers, nodeId)
  if (isAlone && !hasPort) return undefined
  const addresses = new Map(controllers.voters)
  const network = quorumNetwork(parts, addresses)
  return {
    rules: {
      nodeId,
      directoryId: identity.directoryId,
      mayVote: isController(config),
      voters,
      electionTimeoutMs: config.get('controller.quorum.election.timeout.ms'),
      electionBackoffMaxMs: config.get('controller.quorum.election.backoff.max.ms'),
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
    },
    elections: {
      balanceMs: config.get('auto.leader.rebalance.enable')
        ? config.get('leader.imbalance.check.interval.seconds') * 1000
        : Infinity,
      uncleanMs: config.get('unclean.leader.election.interval.ms'),
    },
  }
}

/** This node began as the only controller. Others may have joined since. */
export function isFirstAlone({ voters }: Controllers, nodeId: number): boolean {
  return voters.size === 1 && voters.has(nodeId)
}

/** `addresses` by node id: those of the configuration, then what the log and others say. */
function quorumNetwork(parts: ClusterParts, addresses: Map<number, Address>): QuorumNetwork {
  const { config, identity, controllers } = parts
  const { nodeId } = identity
  const listener = config.get('controller.listener.names')?.[0]?.toUpperCase() ?? ''
  // A controller may lead while the log does not name it: when it has just been removed.
  if (isController(config) && !addresses.has(nodeId)) addresses.set(nodeId, ownAddress(config))
  const bootstrap = controllers.bootstrap.map((address, i) => {
    const id = FIRST_BOOTSTRAP_ID - i
    addresses.set(id, address)
    return id
  })
  /** The configuration knows better than any answer; what the log says may be old. */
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
    learn(id, address) {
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
      linkTo(parts, () => addresses.get(id)!, { pool, ...(lost !== undefined && { lost }) }),
    retryBackoffMs: config.get('controller.quorum.retry.backoff.ms'),
    requestTimeoutMs: config.get('controller.quorum.request.timeout.ms'),
    joins: isController(config) && config.get('controller.quorum.auto.join.enable'),
    fetchMaxBytes: config.get('controller.quorum.fetch.max.bytes'),
    snapshotMaxBytes: config.get('controller.quorum.fetch.snapshot.max.bytes'),
    note: (line) => parts.note(line),
  }
}

export function named({ voters, bootstrap }: Controllers): string {
  return [
    ...[...voters].map(([id, { host, port }]) => `${id}@${host}:${port}`),
    ...bootstrap.map(({ host, port }) => `${host}:${port}`),
  ].join(', ')
}

/** One line for the log. */
export function waitingFor(controllers: Controllers): string {
  const rule =
    controllers.voters.size > 1
      ? ': a new cluster needs all of them once, later a majority is enough'
      : ''
  return `Waiting for the controllers ${named(controllers)}${rule}`
}

function linkTo(
  parts: ClusterParts,
  /** A node may listen elsewhere by the time of the next connection. */
  addressNow: () => Address,
  more: { readonly pool: BufferPool; readonly lost?: () => void },
): Link {
  const { config, identity, network, clock, deadlines } = parts
  return new Link({
    network,
    clock,
    deadlines,
    get address() {
      return addressNow()
    },
    clientId: `node-${identity.nodeId}`,
    requestTimeoutMs: config.get('controller.quorum.request.timeout.ms'),
    maxFrameBytes: MAX_REPLY_BYTES,
    maxInFlight: MAX_IN_FLIGHT,
    note: (line) => parts.note(line),
    ...more,
  })
}

/** controller.quorum.voters; without it the voters of the directory; without those a controller is
 * alone, or waits for a vote where its bootstrap servers are others, and a broker asks them. Throws
 * StartFailure where the voters contradict each other, or are unknown. */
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
  const others = bootstrap.filter((address) => !isOwn(config, address))
  if (formatted.length > 0) return { voters: new Map(formatted), bootstrap: others }
  const joins = ofDirectory === 'none' && config.get('controller.quorum.auto.join.enable')
  if ((joins || ofDirectory === 'others') && others.length > 0) {
    return { voters: new Map(), bootstrap: others }
  }
  if (ofDirectory === 'none' && bootstrap.length > 1) {
    throw new StartFailure(
      `controller.quorum.bootstrap.servers names ${bootstrap.length} controllers, but neither ` +
        'controller.quorum.voters nor the data directory says which nodes vote: set ' +
        'controller.quorum.voters, or name the initial controllers when you format the directory.',
    )
  }
  return { voters: new Map([[nodeId, ownAddress(config)]]), bootstrap: [] }
}

function isOwn({ listeners }: BrokerConfig, { host, port }: Address): boolean {
  const isLocal = (name: string): boolean => ['localhost', '127.0.0.1', '::1'].includes(name)
  return listeners.some(({ isController: isOfController, advertised, ...bound }) => {
    const own = advertised ?? bound
    const isSameHost = own.host === '' || own.host === host || (isLocal(own.host) && isLocal(host))
    return isOfController && own.port === port && isSameHost
  })
}

/** Where others find the controller of this node; nowhere if it has no port. */
function ownAddress({ listeners }: BrokerConfig): Address {
  const own = listeners.find(({ isController }) => isController)
  const { host, port } = own?.advertised ?? own ?? { host: '', port: 0 }
  return { host: host === '' ? 'localhost' : host, port }
}

/** How other nodes call this one: as controller.quorum.voters does, else by the name of its
 * machine. undefined for a node that is alone. */
export function ownHost(
  controllers: Controllers,
  nodeId: number,
  { hostName = 'localhost' }: Pick<Network, 'hostName'>,
): string | undefined {
  if (isFirstAlone(controllers, nodeId)) return undefined
  return controllers.voters.get(nodeId)?.host ?? hostName
}

export function isController(config: BrokerConfig): boolean {
  return config.get('process.roles')?.includes('controller') ?? true
}

export function isBroker(config: BrokerConfig): boolean {
  return config.get('process.roles')?.includes('broker') ?? true
}

/** controller.quorum.voters by node id; undefined where it names none. Throws StartFailure where
 * two entries contradict each other. */
export function configuredVoters(config: BrokerConfig): ReadonlyMap<number, Address> | undefined {
  const entries = config.get('controller.quorum.voters')
  if (entries.length === 0) return undefined
  const voters = entries.map((text) => {
    const at = text.indexOf('@')
    return [Number(text.slice(0, at)), addressOf(text.slice(at + 1))] as const
  })
  const byId = new Map(voters)
  if (byId.size < voters.length) {
    throw usageFailure('controller.quorum.voters names a node twice: each voter needs its own id.')
  }
  return byId
}

function addressOf(text: string): Address {
  const colon = text.lastIndexOf(':')
  const host = text.slice(0, colon).replace(/^\[(.*)\]$/, '$1')
  return { host, port: Number(text.slice(colon + 1)) }
}
