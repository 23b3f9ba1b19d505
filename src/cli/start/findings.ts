// Decides whether the broker of `samsa start` looks for findings, and loads the detectors when the
// first client needs them.
import type { FlowObserver } from '../../diagnostics/flow/observer.ts'
import type { RequestObserver } from '../../broker/handlers/dispatch/observer.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { NOT_WATCHED_IN_CLUSTER, whyConfigForbidsWatching } from '../../config/request-watching.ts'
import type { ServiceLookup } from '../../telemetry/services.ts'
import type { CommandContext } from '../shared/context.ts'
import { CLUSTER_NODE_VARIABLE } from '../process/process-life.ts'

type ObserverContext = Pick<CommandContext, 'clock' | 'services'>

/** Returns the reason why findings, the map and the timeline are off, if they are. */
export function whyNotWatched(
  config: BrokerConfig,
  environment: CommandContext['environment'],
): string | undefined {
  const isOfCluster = environment[CLUSTER_NODE_VARIABLE] !== undefined
  return isOfCluster ? NOT_WATCHED_IN_CLUSTER : whyConfigForbidsWatching(config)
}

/** Returns undefined if findings are off. */
export function findingsObserver(
  context: ObserverContext & Pick<CommandContext, 'environment'>,
  config: BrokerConfig,
): RequestObserver | undefined {
  return whyNotWatched(config, context.environment) === undefined
    ? lazyDetectors(context)
    : undefined
}

/** Returns a function that creates the observer of `samsa start`, with or without a control port. */
export function flowObserverLoader({
  clock,
  services,
}: ObserverContext): () => Promise<FlowObserver> {
  const since = clock.now()
  let loadingLookup: Promise<ServiceLookup> | undefined
  const lookUp: ServiceLookup = async (connections) =>
    (await (loadingLookup ??= services()))(connections)
  return async () => {
    const loaded = await import('../../diagnostics/flow/observer.ts')
    return new loaded.FlowObserver(clock, since, lookUp)
  }
}

/**
 * Returns an observer that loads the detectors on the first request other than ApiVersions. Clients
 * ask for metadata before they produce or fetch, which leaves time for loading.
 */
function lazyDetectors(context: ObserverContext): RequestObserver {
  const create = flowObserverLoader(context)
  let detectors: FlowObserver | undefined
  let loading: Promise<FlowObserver> | undefined
  const load = (): Promise<FlowObserver> => (loading ??= create().then((one) => (detectors = one)))
  return {
    arrived(exchange, api, request) {
      if (detectors !== undefined) return detectors.arrived(exchange, api, request)
      if (api.name !== 'ApiVersions') load().catch(exchange.node.unexpected)
      // The detectors may be loaded by the time of the response.
      return api.name === 'CreateTopics' || api.name === 'Fetch'
    },
    responded: (exchange, api, request, response) =>
      detectors?.responded(exchange, api, request, response),
    // The log line of the closed connection has the hint.
    sentRemovedVersion: () => undefined,
    appended: (exchange, batch) => detectors?.appended(exchange, batch),
    groupOf: (connection, topic, partition) => detectors?.groupOf(connection, topic, partition),
    subscriptions: () => detectors?.subscriptions() ?? [],
    findings: () => detectors?.findings() ?? [],
    flow: async (node) => (await load()).flow(node),
    problems: async (node) => (await load()).problems(node),
    recordWay: async (node, place) => (await load()).recordWay(node, place),
  }
}
