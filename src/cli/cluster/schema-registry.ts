// Implements `samsa cluster start --schema-registry-port`. The registry runs in the launcher's
// process, so it stays available while any node is killed.
import { createLogger } from '../../../base/logger.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import type { RestHandler } from '../../net/rest/exchange.ts'
import type { CommandContext } from '../shared/context.ts'
import { REGISTRY_DEFAULTS, startRegistry, takePort } from '../shared/servers/registry-parts.ts'
import { localUrl } from '../shared/servers/rest-ports.ts'
import { clientAddress, type ClusterPlan, likeOf, nodeIds } from './plan.ts'

export interface ClusterRegistry {
  readonly url: string
  /** Starts serving. Call it once the nodes are running. Rejects with StartFailure. */
  start(plan: ClusterPlan): Promise<RestHandler>
  close(): Promise<void>
}

/** The port has no authentication, so it accepts only local connections. */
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
  const guard = { identify: () => ({ mayWrite: () => true }), tls: undefined }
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
