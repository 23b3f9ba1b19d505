// What the metadata says of a listener: where clients of other nodes reach it.
import type { Listener as ListenerConfig } from '../../config/listeners.ts'
import { isWildcard, SECURITY_PROTOCOLS } from '../../config/listeners.ts'
import type { EndpointImage } from '../controller/image.ts'

/** `boundPort` stands in for port 0, `ownHost` for a listener on every address: on other machines
 * 127.0.0.1 would lead a follower to itself. */
export function registeredEndpoint(
  config: ListenerConfig,
  boundPort: number,
  ownHost = '127.0.0.1',
): EndpointImage {
  const named = isWildcard(config.host) ? ownHost : reachable(config.host)
  const { host, port } = config.advertised ?? { host: named, port: 0 }
  return {
    name: config.name,
    host,
    port: port === 0 ? boundPort : port,
    securityProtocol: SECURITY_PROTOCOLS.indexOf(config.protocol),
  }
}

function reachable(host: string): string {
  return host === 'localhost' ? '127.0.0.1' : host
}
