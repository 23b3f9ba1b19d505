// The seeding that `samsa start` and `samsa cluster start` share.
import type { Logger } from '../../../../base/logger.ts'
import type { IdJournal } from '../../../addons/registry/id-journal.ts'
import { type ApplyOptions, applySeed } from '../../../addons/seed/apply.ts'
import { waitForTopics } from '../../../addons/seed/reload.ts'
import { changeLines } from '../../../addons/seed/report.ts'
import type { Seed } from '../../../addons/seed/seed.ts'
import { Client, type ClientOptions } from '../../../client/client.ts'
import type { RestHandler } from '../../../net/rest/exchange.ts'
import type { CommandContext } from '../context.ts'
import { toStartFailure } from '../connection.ts'
import { withProgramName } from '../hints.ts'

export interface SeedTarget extends Pick<
  ApplyOptions,
  'beforeTopics' | 'resetCommand' | 'registryUrl'
> {
  readonly cluster: Pick<ClientOptions, 'network' | 'bootstrap' | 'prefersBootstrap' | 'target'>
  readonly log: Logger
  /** Without a registry, a temporary one writes the seed's schemas to the `_schemas` topic. */
  readonly registry?: RestHandler | undefined
  /** Opens the journal for that temporary registry. */
  readonly usedIds?: () => Promise<IdJournal> | undefined
  /** Resolves with the seed that is applied instead, which has records that the given one lacks. */
  readonly complete?: (client: Client) => Promise<Seed>
  /** Called after the seed has been applied. */
  readonly applied?: (client: Client) => Promise<void>
  readonly isDurable: boolean
  readonly keepsRecords: boolean
  readonly expectsBrokers: boolean
  readonly nowMs: number
  /** Seeding ends early when this promise resolves. The next start resumes it. */
  readonly stopped: Promise<unknown>
}

/** Logs each change. Resolves with false if it is stopped first. Rejects with StartFailure. */
export async function seedCluster(
  context: CommandContext,
  given: Seed,
  { cluster, registry, stopped, complete, applied, ...options }: SeedTarget,
): Promise<boolean> {
  const { clock, random } = context
  const client = new Client({ ...cluster, clock, clientId: 'samsa-seed' })
  const stopping = stopped.then(nothing)
  let temporary: Awaited<ReturnType<typeof temporaryRegistry>> | undefined
  try {
    // The race stays reachable until the process is stopped, so it must not resolve with a seed.
    let seed = given
    const completing = async (): Promise<true> => {
      seed = (await complete?.(client)) ?? seed
      return true
    }
    if ((await Promise.race([completing(), stopping])) === undefined) return false
    if (registry === undefined && seed.schemas.length > 0)
      temporary = await temporaryRegistry(context, cluster, options)
    const serve = registry ?? temporary?.serve.bind(temporary)
    const names = seed.topics.map(({ name }) => name)
    // Asking a broker about a topic that it has not learned of yet would count as an error.
    const syncMetadata = () =>
      options.expectsBrokers ? waitForTopics(client, names, new Set()) : undefined
    // A log message has one line.
    const warn = (text: string): void =>
      options.log.warn(withProgramName(text.replaceAll(/\n */g, ' '), context.program))
    const log = { ...options.log, warn }
    const applying = applySeed(client, seed, {
      ...options,
      log,
      random,
      registry: serve,
      syncMetadata,
    })
    const result = await Promise.race([applying, stopping])
    if (result === undefined) return false
    for (const line of changeLines(result)) log.info(line)
    await applied?.(client)
    return true
  } catch (error) {
    throw toStartFailure(error, cluster.bootstrap)
  } finally {
    await client.close()
    await temporary?.close()
  }
}

/** A closure in `seedCluster` would keep its seed in memory until the process is stopped. */
function nothing(): undefined {
  return undefined
}

/** Returns the settings that keep retention from deleting seed records with old timestamps. */
export function retentionSettings(seed: Seed): string[] {
  const hasRecords = seed.topics.some(({ data, outline }) => (data ?? outline) !== undefined)
  return hasRecords ? ['samsa.record.age=arrival'] : []
}

async function temporaryRegistry(
  context: CommandContext,
  cluster: SeedTarget['cluster'],
  { log, usedIds }: Pick<SeedTarget, 'log' | 'usedIds'>,
) {
  const { REGISTRY_DEFAULTS, startRegistry } = await import('./registry-parts.ts')
  return startRegistry(context, cluster, {
    ...REGISTRY_DEFAULTS,
    // The seed's schemas were validated for the broker's release, so use the more lenient rules.
    like: '3.9',
    usedIds: await usedIds?.(),
    log: { ...log, info: (message, fields) => log.debug(message, fields) },
    network: await context.network(),
    identity: { scheme: 'http', host: 'localhost', port: 0, isEligible: true },
    tls: () => ({ checksHost: true, trusted: undefined }),
  }).registry
}
