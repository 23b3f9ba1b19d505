// Decides whether the broker of `samsa start` looks for findings, and loads the detectors when the
// first client needs them.
import type { Clock } from '../../../base/clock.ts'
import type { RequestObserver } from '../../broker/handlers/observer.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { CommandContext } from '../shared/context.ts'
import { CLUSTER_NODE_VARIABLE } from '../process/process-life.ts'

/**
 * Returns undefined if findings are off. They are off with an authorizer, because the console would
 * show keys and topic names to users without permission, and on a node of `samsa cluster`, which
 * sees only a part of the requests.
 */
export function findingsObserver(
  { clock, environment }: Pick<CommandContext, 'clock' | 'environment'>,
  config: BrokerConfig,
): RequestObserver | undefined {
  if (!config.get('samsa.findings.enable')) return undefined
  if (config.get('authorizer.class.name') !== '') return undefined
  return environment[CLUSTER_NODE_VARIABLE] === undefined ? lazyDetectors(clock) : undefined
}

/**
 * Returns an observer that loads the detectors on the first request other than ApiVersions. Clients
 * ask for metadata before they produce or fetch, which leaves time for loading.
 */
function lazyDetectors(clock: Clock): RequestObserver {
  let detectors: RequestObserver | undefined
  let loading: Promise<void> | undefined
  const load = async (): Promise<void> => {
    const { FindingDetectors } = await import('../../broker/findings/detectors.ts')
    detectors = new FindingDetectors(clock)
  }
  return {
    arrived(exchange, api, request) {
      if (detectors !== undefined) return detectors.arrived(exchange, api, request)
      if (api.name !== 'ApiVersions') loading ??= load().catch(exchange.node.unexpected)
      // Ask for `answered` to be called for CreateTopics, because the detectors may be loaded by
      // the time of the response.
      return api.name === 'CreateTopics'
    },
    answered: (exchange, api, request, reply) => detectors?.answered(exchange, api, request, reply),
    // The log line of the closed connection has the hint.
    sentRemovedVersion: () => undefined,
    appended: (exchange, batch) => detectors?.appended(exchange, batch),
    findings: () => detectors?.findings() ?? [],
  }
}
