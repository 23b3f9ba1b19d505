// How an application logs in at its cluster, from the properties of Java's clients.
import type { Clock } from '../../../../base/clock.ts'
import { systemRandom } from '../../../../base/random.ts'
import { nodeFileSystem } from '../../../../storage/fs/node-fs.ts'
import type { Network } from '../../../net/network.ts'
import { PeerError } from '../../../net/peer.ts'
import { invalid } from '../arguments.ts'

/** The network with TLS and login as `properties` say. Rejects with StreamsError. */
export async function wayTo(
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

/** A broker ends the connection of a client that has not logged in, and says no word. Throws. */
export function adviseLogin(error: unknown): never {
  if (!(error instanceof PeerError) || error.code !== 'CONNECTION_LOST') throw error
  const advice = 'so does a broker that asks for a login, which the option security gives'
  throw new PeerError(error.code, `${error.message}; ${advice}`, error)
}
