// HTTP Basic authentication for a standalone registry or proxy. Credentials are valid if the Kafka
// cluster accepts them over SASL, and the cluster's ACLs decide what the user may do.
import { createHmac } from 'node:crypto'
import { type Client, connectClient } from '../../../client/client.ts'
import { ClientError } from '../../../client/errors.ts'
import type { Address, Network } from '../../../net/network.ts'
import { RestError, type RestUser } from '../../../net/rest/exchange.ts'
import type { RestGuard } from '../../../net/rest/port.ts'
import type { ClientLogin, ClientSecurity } from '../../../security/client-security.ts'
import { securedNetwork } from '../../../security/secured-network.ts'
import { REGISTRY_CLIENT_ID } from '../../../telemetry/own-clients.ts'
import type { CommandContext } from '../context.ts'
import { peekMetadata } from '../../../client/admin/cluster.ts'

export interface LoginCluster {
  readonly network: Network
  readonly bootstrap: readonly Address[]
  /** The server's own client settings. Users are authenticated with the same SASL mechanism. */
  readonly security: ClientSecurity & { readonly login: ClientLogin }
}

/** How long a successful authentication is cached. An old password stays valid for this long. */
const CREDENTIAL_CACHE_MS = 30_000
const MAX_CACHED_USERS = 1000
const REQUEST_TIMEOUT_MS = 10_000
/** The bit for WRITE in a topic's authorized operations. */
const MAY_WRITE = 1 << 4

export function clusterLogins(
  context: CommandContext,
  { network, bootstrap, security }: LoginCluster,
): RestGuard['identify'] {
  const { clock } = context
  const key = context.random.bytes(32)
  const known = new Map<string, { until: number; user: Promise<RestUser | undefined> }>()
  const as = async <Result>(
    login: ClientLogin,
    use: (client: Client) => Promise<Result>,
  ): Promise<Result> => {
    const client = await connectClient({
      network: securedNetwork(network, { ...security, login }, context),
      clock,
      bootstrap,
      clientId: REGISTRY_CLIENT_ID,
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
    })
    return use(client).finally(() => client.close())
  }
  const userOf = async (login: ClientLogin): Promise<RestUser | undefined> => {
    try {
      await as(login, () => Promise.resolve())
      return { mayWrite: (topic) => as(login, (client) => mayWrite(client, topic)) }
    } catch (error) {
      if (error instanceof ClientError && error.code === 'LOGIN_REFUSED') return undefined
      throw new RestError(
        503,
        `Could not verify the credentials with Kafka: ${(error as Error).message}.`,
      )
    }
  }
  return ({ username: user = '', password = '' }) => {
    if (user === '' || password === '') return undefined
    const name = createHmac('sha256', key).update(`${user}:${password}`).digest('base64')
    const now = clock.monotonic()
    for (const [oldest, { until }] of known) {
      if (until > now && known.size < MAX_CACHED_USERS) break
      known.delete(oldest)
    }
    const found = known.get(name)?.user
    if (found !== undefined) return found
    const request = userOf({ mechanism: security.login.mechanism, user, password, isToken: false })
    known.set(name, { until: now + CREDENTIAL_CACHE_MS, user: request })
    const forget = (): void => void known.delete(name)
    request.then((result) => result ?? forget(), forget)
    return request
  }
}

async function mayWrite(client: Client, name: string): Promise<boolean> {
  const { topics } = await peekMetadata(client, [name], { withOperations: true })
  return ((topics[0]?.topicAuthorizedOperations ?? 0) & MAY_WRITE) !== 0
}
