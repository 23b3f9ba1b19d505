// A Kafka REST proxy that implements Confluent's API v2 and v3. It routes each request, finds the
// user's session, and closes idle sessions and consumer instances. The HTTP server and
// authentication are handled elsewhere.
import type { Alarm, Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import type { RestRequest, ServedResponse } from '../../net/rest/exchange.ts'
import { router } from '../../net/rest/routes.ts'
import type { Logger } from '../../../base/logger.ts'
import { reject, type Route, V2_TYPE } from './call.ts'
import { type ConsumerDefaults, Instances, type IsolationLevel } from './instances.ts'
import { toV3Error, toRestError } from './errors.ts'
import { ParsingMemory } from './parsing-memory.ts'
import { type ProxyUser, Sessions } from './sessions.ts'
import { CONSUMER_ROUTES } from './v2/consumers.ts'
import { TOPIC_ROUTES as V2_TOPIC_ROUTES } from './v2/topics.ts'
import { ACL_ROUTES } from './v3/acls.ts'
import { CLUSTER_ROUTES, listClusters } from './v3/clusters.ts'
import { CONFIG_ROUTES } from './v3/configs.ts'
import { GROUP_ROUTES } from './v3/groups.ts'
import { recordRoutes } from './v3/records.ts'
import { inCluster } from './v3/resources.ts'
import { TOPIC_ROUTES } from './v3/topics.ts'

export interface ProxyOptions {
  readonly clock: Clock
  readonly random: Random
  readonly log: Logger
  /** The value of consumer.instance.timeout.ms (default: 300,000). */
  readonly instanceTimeoutMs?: number | undefined
  /** The base URL for links in responses (default: derived from the request's Host header). */
  readonly advertised?: string | undefined
  /** The value of consumer.isolation.level (default: read_committed). */
  readonly isolationLevel?: IsolationLevel | undefined
  readonly consumerDefaults?: ConsumerDefaults | undefined
}

/** How often to check for idle sessions and consumer instances. */
const SWEEP_MS = 5000

export class RestProxy {
  readonly #options: ProxyOptions
  readonly #sessions: Sessions
  readonly #instances: Instances
  readonly #parsing = new ParsingMemory()
  readonly #route = router<Route>({
    ...V2_TOPIC_ROUTES,
    ...CONSUMER_ROUTES,
    'GET /v3/clusters': listClusters,
    ...inCluster({
      ...CLUSTER_ROUTES,
      ...CONFIG_ROUTES,
      ...TOPIC_ROUTES,
      ...ACL_ROUTES,
      ...GROUP_ROUTES,
      ...recordRoutes(),
    }),
  })
  #sweep: Alarm
  #isClosed = false

  constructor(options: ProxyOptions) {
    this.#options = options
    this.#sessions = new Sessions(options.clock)
    this.#instances = new Instances(options)
    this.#sweep = this.#sweepLater()
  }

  /** Handles one REST request. Rejects with RestError. */
  async serve(request: RestRequest<ProxyUser>, scheme: 'http' | 'https'): Promise<ServedResponse> {
    if (this.#isClosed) reject(503, 'The proxy is stopping.')
    const { target, values } = this.#route(request)
    const isV3 = request.path[0] === 'v3'
    const base = this.#options.advertised ?? `${scheme}://${request.headers.host ?? 'localhost'}`
    const session = this.#sessions.of(request.user)
    const release = session.hold()
    let releaseBody: (() => void) | undefined
    try {
      releaseBody = this.#parsing.reserve(request.body)
      const shared = { instances: this.#instances, parsing: this.#parsing }
      const call = { request, session, client: session.client, ...shared, base }
      const response = await target(call, ...values)
      const isPlain = isV3 || request.headers.accept === 'application/json'
      return { type: isPlain ? 'application/json' : V2_TYPE, ...response }
    } catch (error) {
      const restError = toRestError(error)
      if (restError === undefined) throw error
      throw isV3 ? toV3Error(restError) : restError
    } finally {
      releaseBody?.()
      release()
    }
  }

  /**
   * Stops the proxy. Consumer instances commit their offsets, if auto-commit is enabled, and leave
   * their groups.
   */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#sweep.cancel()
    await Promise.all([this.#instances.close(), this.#sessions.close()])
  }

  #sweepLater(): Alarm {
    const { clock } = this.#options
    return clock.at(clock.monotonic() + SWEEP_MS, () => {
      this.#instances.closeIdle()
      this.#sessions.endIdle()
      this.#sweep = this.#sweepLater()
    })
  }
}
