// One debug line for each answered request: API, version, client, what it was about, outcome, time.
import type { RequestTrace } from '../handlers/dispatch.ts'
import type { Logger } from '../../../base/logger.ts'

export function requestTrace(log: Logger): RequestTrace {
  return {
    isEnabled: () => log.isDebug,
    answered: ({ api, version, clientId, subject, connection, micros, outcome }) =>
      log.debug(`${api} v${version}`, { clientId, subject, outcome, micros, connection }),
  }
}
