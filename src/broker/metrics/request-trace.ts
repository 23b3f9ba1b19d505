// Logs one debug line per completed request, with the API, version, client, subject, outcome and
// duration.
import type { RequestTrace } from '../handlers/dispatch/pending-request.ts'
import type { Logger } from '../../../base/logger.ts'

export function requestTrace(log: Logger): RequestTrace {
  return {
    isEnabled: () => log.isDebug,
    responded: ({ api, version, clientId, subject, connection, micros, outcome }) =>
      log.debug(`${api} v${version}`, { clientId, subject, outcome, micros, connection }),
  }
}
