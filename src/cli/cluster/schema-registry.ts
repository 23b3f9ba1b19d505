// Implements `samsa cluster start --schema-registry-port`. The registry runs in the launcher's
// process, so it stays available while any node is killed.
import { createLogger } from '../../../base/logger.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { RestHandler } from '../../net/rest/exchange.ts'
import type { RestGuard } from '../../net/rest/port.ts'
import { clientSecurity, withJaasFile } from '../../security/client-security.ts'
import { storeReader } from '../../security/configured-stores.ts'
import type { CommandContext } from '../shared/context.ts'
import { hasCredentials } from '../shared/port-token.ts'
import { clusterLogins, type LoginCluster } from '../shared/servers/cluster-logins.ts'
import { REGISTRY_DEFAULTS, startRegistry, takePort } from '../shared/servers/registry-parts.ts'
import { localUrl } from '../shared/servers/rest-ports.ts'
import { clientAddress, type ClusterPlan, likeOf, nodeIds } from './plan.ts'

export interface ClusterRegistry {
  readonly url: string
  /** Starts serving. Call it once the nodes are running. Rejects with StartFailure. */
  start(plan: ClusterPlan): Promise<RestHandler>
  close(): Promise<void>
}

/** The port has no TLS, so it accepts only local connections. */
const HOST = '127.0.0.1'

/** Opens the port. `secured` has the settings of --command-config. Rejects with StartFailure. */
export async function openRegistry(
  plain: CommandContext,
  secured: CommandContext,
  number: number,
): Promise<ClusterRegistry> {
  const { clock } = plain
  const log = createLogger({ level: 'warn', clock, write: plain.error })
  const network = await plain.network()
  const security = await loginSecurity(secured)
  // The bootstrap servers are known once the nodes run. Until then, callers wait.
  const { promise: logins, resolve: setLogins } = Promise.withResolvers<RestGuard['identify']>()
  const identify: RestGuard['identify'] =
    security === undefined
      ? () => ({ mayWrite: () => true })
      : async (caller) => (await logins)(caller)
  const guard = { identify, tls: undefined }
  const address = { host: HOST, port: number }
  const port = await takePort(
    { network, clock, log, address, guard, ownName: undefined },
    '--schema-registry-port',
  )
  const bound = { host: HOST, port: port.listening.address.port }
  let started: ReturnType<typeof startRegistry> | undefined
  let closing: Promise<void> | undefined
  return {
    url: localUrl('http', bound),
    async start(plan) {
      const bootstrap = nodeIds(plan).map((id) => clientAddress(plan, id))
      if (security !== undefined) setLogins(clusterLogins(plain, { network, bootstrap, security }))
      started = startRegistry(
        plain,
        { network: await secured.network(), bootstrap },
        {
          ...REGISTRY_DEFAULTS,
          like: likeOf(plan),
          log,
          network,
          identity: { scheme: 'http', ...bound, isEligible: true },
          tls: () => ({ checksHost: true, trusted: undefined }),
        },
      )
      const serve = started.registry.serve.bind(started.registry)
      port.serve(serve)
      await started.store.started().catch((error: unknown) => {
        throw new StartFailure(`Cannot start the schema registry: ${(error as Error).message}`)
      })
      return serve
    },
    close: () => (closing ??= port.close().then(() => started?.registry.close())),
  }
}

/** With credentials, the registry must not become a way around the cluster's authentication. */
async function loginSecurity(
  context: CommandContext,
): Promise<LoginCluster['security'] | undefined> {
  const { clientProperties = new Map<string, string>(), environment, fs } = context
  if (!hasCredentials(clientProperties)) return undefined
  // This reports invalid settings.
  await context.network()
  const { tls, login } = await clientSecurity(
    withJaasFile(clientProperties, environment),
    storeReader(fs),
  )
  if (login !== undefined && login.mechanism !== 'OAUTHBEARER') return { tls, login }
  throw usageFailure(
    '--schema-registry-port can authenticate its callers only if --command-config uses SASL ' +
      'PLAIN or SCRAM. Run the schema-registry command instead, with HTTPS and client certificates, ' +
      'or with --set authentication.method=NONE to admit every local user.',
  )
}
