// Sets up TLS and SASL for an application from Java client properties.
import type { Clock } from '../../../../base/clock.ts'
import { systemRandom } from '../../../../base/random.ts'
import { nodeFileSystem } from '../../../../storage/fs/node-fs.ts'
import type { Network } from '../../../net/network.ts'
import { PeerError } from '../../../net/peer.ts'
import { invalid } from '../arguments.ts'

/**
 * Returns a network that applies the TLS and SASL settings in `properties`. Rejects with
 * StreamsError.
 */
export async function secureNetwork(
  network: Network,
  properties: Readonly<Record<string, string>> | undefined,
  clock: Clock,
): Promise<Network> {
  if (properties === undefined) return network
  const [{ clientSecurity }, { storeReader }, { securedNetwork }] = await Promise.all([
    import('../../../security/client-security.ts'),
    import('../../../security/configured-stores.ts'),
    import('../../../security/secured-network.ts'),
  ])
  const given = new Map(Object.entries(properties))
  const security = await clientSecurity(given, storeReader(nodeFileSystem())).catch(
    (error: unknown) => {
      const isExpected = ['StoreError', 'JaasError'].includes((error as Error).name)
      throw isExpected ? invalid(`security: ${(error as Error).message}`) : error
    },
  )
  return securedNetwork(network, security, { clock, random: systemRandom() })
}

/**
 * Rethrows an error, and adds a hint about authentication if it is a lost connection. A broker
 * closes an unauthenticated connection without explanation.
 */
export function addAuthenticationHint(error: unknown): never {
  if (!(error instanceof PeerError) || error.code !== 'CONNECTION_LOST') throw error
  const advice = 'if the broker requires TLS or authentication, set the security option'
  throw new PeerError(error.code, `${error.message}; ${advice}`, error)
}
