// The bridge between an existing MQTT broker and any Kafka cluster. Connects the MQTT side to the
// Kafka side and stops them in the right order.
//
// The bridge warns about a lost session, a second bridge with the same client ID, and records that
// were deleted before it published them. It cannot detect a Kafka topic that was recreated while it
// was stopped.
import { Backoff } from '../../../../base/retry.ts'
import type { Address, Network } from '../../../net/network.ts'
import { isLoopback } from '../../../net/open-port.ts'
import { type BridgeRun, readCommit } from './commit-metadata.ts'
import { ConnectionLog } from './connection-log.ts'
import { commitsOf, routesWithRecords } from './earlier-runs.ts'
import { EchoFilter } from './echo-filter.ts'
import type { Traffic } from '../forwarder.ts'
import { GroupGuard } from './group-guard.ts'
import { IdProbe } from './id-probe.ts'
import { KafkaSide, type KafkaSideOptions } from '../kafka-side.ts'
import { OutboundPublisher } from './outbound-publisher.ts'
import type { OutwardRoute } from '../outward-routes.ts'
import { loadPacketFormat } from '../protocol/packets.ts'
import type { Version } from '../protocol/publish.ts'
import { RemoteBroker, type RemoteBrokerOptions } from './remote-broker.ts'
import { RetainedImports } from './retained-imports.ts'
import { RoutePositions } from './route-positions.ts'
import { inboundRoutes, inputsOf, outboundRoutes, type Route } from '../routes.ts'
import { SavedRoutes } from './saved-routes.ts'
import { covers, isShared } from '../protocol/topic-filter.ts'

export interface BridgeOptions extends KafkaSideOptions {
  readonly mqtt: {
    readonly network: Network
    readonly address: Address
    readonly webSocket?: RemoteBrokerOptions['webSocket']
    readonly certificateAdvice?: RemoteBrokerOptions['certificateAdvice']
    readonly clientId: string
    /** True if the user has not chosen the client ID, so that another bridge may have it too. */
    readonly isDefaultId?: boolean
    readonly username?: string
    readonly password?: string
    /** The MQTT protocol level to use. Default: 5 if the broker supports it, otherwise 3.1.1. */
    readonly version?: Version | undefined
  }
  /**
   * Called once if the bridge fails for a reason that retrying cannot fix, for example because the
   * MQTT broker rejects it or lacks a feature that the routes need.
   */
  readonly failed: (message: string) => void
}

export interface RunningBridge {
  traffic(): Traffic
  /**
   * Acknowledges the messages already received, then disconnects. Also stops waiting for Kafka to
   * become reachable.
   */
  stop(): Promise<void>
}

const STOP_TIMEOUT_MS = 5000
/** How a stopping bridge waits for its own messages, which the next run could not recognize. */
const ECHO_WAIT = { initialMs: 5, timeoutMs: 1000 }

/** Starts the bridge. It connects to the MQTT broker only after Kafka is reachable. */
export function startBridge(options: BridgeOptions): RunningBridge {
  const bridge = new Bridge(options)
  void bridge.connect()
  return bridge
}

class Bridge implements RunningBridge {
  readonly #options: BridgeOptions
  readonly #kafka: KafkaSide
  readonly #filters: readonly string[]
  readonly #run: BridgeRun
  readonly #guard: GroupGuard
  readonly #saved: SavedRoutes
  #isStopped = false
  #echoFilter: EchoFilter | undefined
  #probe: IdProbe | undefined
  #remote: RemoteBroker | undefined
  #outbound: OutboundPublisher | undefined

  constructor(options: BridgeOptions) {
    this.#options = options
    const { clock, log, routes, mqtt, failed } = options
    this.#kafka = new KafkaSide({
      ...options,
      unrouted: (topic) => this.#remote?.unrouted(topic),
      logsRoutes: true,
      facts: () => (this.#outbound === undefined ? {} : { sent: this.#outbound.sentCount }),
    })
    this.#filters = filtersOf(inboundRoutes(routes))
    warnOfCopies(this.#filters, options)
    const { clientId: groupId, address, isDefaultId = false } = mqtt
    const at = `${isLoopback(address.host) ? 'localhost' : address.host}:${address.port}`
    this.#run = { at, startedAt: clock.now() }
    this.#guard = new GroupGuard({ groupId, run: this.#run, isDefaultId, failed })
    const { client } = this.#kafka
    const warn = log.bind(null, 'warn')
    const name = isDefaultId ? `${at} ${groupId}` : groupId
    this.#saved = new SavedRoutes({ client, name, routes, warn })
  }

  /** Never rejects. */
  async connect(): Promise<void> {
    const { clock, log, routes, mqtt, failed } = this.#options
    const { client, forwarder, stalls } = this.#kafka
    const saved = this.#saved
    if (!(await this.#kafka.reachable())) return
    const [used, commits] = await Promise.all([
      routesWithRecords(client, inboundRoutes(routes)),
      commitsOf(client, mqtt.clientId, outboundRoutes(routes)),
      saved.load(),
    ])
    this.#guard.checkStart(commits)
    if (this.#isStopped || this.#guard.hasFailed) return
    const hasRun = commits.some((one) => readCommit(one) !== undefined)
    const lastIn = saved.last('in')?.filter((route) => route.direction === 'in')
    const lastOut = saved.last('out')?.filter((route) => route.direction === 'out')
    const subscribed = [...inboundRoutes(routes), ...(lastIn ?? [])]
    const published = lastOut ?? (hasRun ? outboundRoutes(routes) : [])
    const echoFilter = (this.#echoFilter = new EchoFilter(mqtt.clientId, subscribed, published))
    const lastFilters = filtersOf(lastIn ?? [])
    const remote: RemoteBrokerOptions = {
      ...mqtt,
      clock,
      format: loadPacketFormat(),
      filters: this.#filters,
      removedFilters: lastFilters.filter((one) => !this.#filters.includes(one)),
      imports: new RetainedImports({
        destinations: forwarder.destinations,
        used,
        last: lastIn && {
          routes: inboundRoutes(saved.last('imported') ?? lastIn),
          filters: lastFilters,
        },
        completed: () => {
          saved.save('imported')
          saved.save('in')
        },
      }),
      hasRun,
      echoFilter,
      retains: outboundRoutes(routes).some(({ retain }) => retain),
      forwarder,
      logLine: log,
      log: new ConnectionLog({ ...mqtt, routes, stalls, log }),
      failed,
    }
    // Other routes than the saved ones are either an edit, or those of a second bridge.
    if (mqtt.isDefaultId && saved.haveChanged()) {
      this.#probe = new IdProbe(remote)
      if (!(await this.#probe.isFree)) return
    }
    this.#startOutbound(echoFilter, lastOut)
    this.#remote = new RemoteBroker({ ...remote, outbound: this.#outbound })
  }

  #startOutbound(echoFilter: EchoFilter, lastRoutes: readonly OutwardRoute[] | undefined): void {
    const routes = outboundRoutes(this.#options.routes)
    const started = (): void => this.#saved.save('out')
    if (routes.length === 0) return started()
    const { client, forwarder, stalls, counts } = this.#kafka
    const shared = { client, forwarder, stalls, counts, log: this.#options.log }
    const group = { groupId: this.#options.mqtt.clientId, run: this.#run, guard: this.#guard }
    const positions = new RoutePositions(routes, lastRoutes)
    const own = { routes, positions, echoFilter, started }
    this.#outbound = new OutboundPublisher({ ...shared, ...group, ...own })
  }

  traffic(): Traffic {
    return this.#kafka.forwarder.traffic()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#probe?.close()
    this.#kafka.stalls.close()
    await this.#outbound?.stop(STOP_TIMEOUT_MS)
    const backoff = new Backoff(this.#options.clock, ECHO_WAIT)
    while (this.#echoFilter?.isWaiting() === true && (await backoff.wait()));
    await this.#remote?.close(STOP_TIMEOUT_MS)
    await this.#saved.close(STOP_TIMEOUT_MS)
    await this.#kafka.close()
  }
}

/**
 * Returns the filters to subscribe to. Filters covered by a wider filter are omitted, because a
 * broker may send a message once for each matching subscription.
 */
function filtersOf(routes: readonly Route[]): string[] {
  const all = [...new Map(routes.map((route) => [route.share + route.filter, route])).values()]
  const isInside = (one: Route, other: Route): boolean =>
    other !== one && other.share === one.share && covers(other.filter, one.filter)
  const widest = all.filter((one) => !all.some((other) => isInside(one, other)))
  return widest.map(({ share, filter }) => share + filter)
}

function warnOfCopies(subscriptions: readonly string[], { routes, log }: BridgeOptions): void {
  const routesOut = outboundRoutes(routes)
  if (routesOut.length > 0 && subscriptions.some(isShared))
    log(
      'warn',
      `Every bridge with these routes publishes ${inputsOf(routesOut)}, despite $share. If you run ` +
        'several, move the <= routes to a bridge of their own, on MQTT topics that no $share filter matches',
    )
}
