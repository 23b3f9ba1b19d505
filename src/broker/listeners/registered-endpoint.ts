// Computes the endpoint that is registered in the metadata for a listener, which other nodes give
// to their clients.
import type { Listener as ListenerConfig } from '../../config/listeners.ts'
import { isWildcard, SECURITY_PROTOCOLS } from '../../config/listeners.ts'
import type { EndpointImage } from '../controller/image.ts'

/**
 * Replaces port 0 with `boundPort`, and a wildcard address with `ownHost`. Using 127.0.0.1 in a
 * multi-machine cluster would make a follower connect to itself.
 */
export function registeredEndpoint(
  config: ListenerConfig,
  boundPort: number,
  ownHost = '127.0.0.1',
): EndpointImage {
  const named = isWildcard(config.host) ? ownHost : localhostToIpv4(config.host)
  const { host, port } = config.advertised ?? { host: named, port: 0 }
  return {
    name: config.name,
    host,
    port: port === 0 ? boundPort : port,
    securityProtocol: SECURITY_PROTOCOLS.indexOf(config.protocol),
  }
}

function localhostToIpv4(host: string): string {
  return host === 'localhost' ? '127.0.0.1' : host
}
