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
  seed: Seed,
  { cluster, registry, stopped, ...options }: SeedTarget,
): Promise<boolean> {
  const { clock, random } = context
  const client = new Client({ ...cluster, clock, clientId: 'samsa-seed' })
  const needsRegistry = registry === undefined && seed.schemas.length > 0
  const temporary = needsRegistry ? await temporaryRegistry(context, cluster, options) : undefined
  try {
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
    const result = await Promise.race([applying, stopped.then(() => undefined)])
    if (result === undefined) return false
    for (const line of changeLines(result)) log.info(line)
    return true
  } catch (error) {
    throw toStartFailure(error, cluster.bootstrap)
  } finally {
    await client.close()
    await temporary?.close()
  }
}

/** Returns the settings that keep retention from deleting seed records with old timestamps. */
export function retentionSettings(seed: Seed): string[] {
  const hasRecords = seed.topics.some(({ data }) => data !== undefined)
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
