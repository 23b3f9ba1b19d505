// The entry point of dist/rest-proxy.cjs, which is loaded only when a REST proxy runs.
import { type RestGuard, RestPort, type RestPortOptions } from '../../net/rest/port.ts'
import { MAX_BODY_BYTES, V2_TYPE } from './call.ts'
import type { ProxyUser } from './sessions.ts'
import { isRecordStream } from './v3/records.ts'

export { RestProxy } from './proxy.ts'

export type ProxyGuard = RestGuard<ProxyUser>

export type ProxyPortOptions = Omit<RestPortOptions<ProxyUser>, 'mediaType' | 'maxBodyBytes'> & {
  readonly guard: ProxyGuard
}

/**
 * Opens the proxy's HTTP port. Rejects with an error that has Node's `code`, such as EADDRINUSE.
 */
export function openProxyPort(options: ProxyPortOptions): Promise<RestPort<ProxyUser>> {
  const own = { mediaType: V2_TYPE, maxBodyBytes: MAX_BODY_BYTES, isStream: isRecordStream }
  return RestPort.open({ ...options, ...own })
}
