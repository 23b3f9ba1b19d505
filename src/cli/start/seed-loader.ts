// Reads --seed, --topic and KAFKA_CREATE_TOPICS for the broker of `samsa start`.
import type { Logger } from '../../../base/logger.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { type InputSummary, SeedInputs } from '../../addons/seed/inputs.ts'
import type { SeedOutline } from '../../addons/seed/outline.ts'
import { EMPTY_SEED, type Seed } from '../../addons/seed/seed.ts'
import { parseTopicOption, topicsInEnvironment } from '../../addons/seed/topic-option.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { CommandContext } from '../shared/context.ts'

export interface SeedFlags {
  readonly seed: string | undefined
  readonly topic: readonly string[]
  readonly memory: boolean
  readonly 'control-port': string | undefined
  readonly 'schema-registry-port': string | undefined
}

export interface LoaderEnvironment {
  readonly context: CommandContext
  readonly config: BrokerConfig
  readonly log: Logger
  /** See LoadOptions. */
  readonly signal?: AbortSignal
}

export interface LoadedSeed {
  readonly seed: Seed
  /** Set if topics have this outline instead of their records. */
  readonly outline?: SeedOutline
  /** Set if records were read from a folder, so that the outline has to be renewed. */
  readonly inputs?: InputSummary
}

/**
 * If `outline` still describes the records, reads only those of the `needed` topics. Rejects with
 * StartFailure.
 */
export async function loadSeedOf(
  environment: LoaderEnvironment,
  flags: SeedFlags,
  outline?: SeedOutline,
  needed?: readonly string[],
): Promise<LoadedSeed> {
  const declared = [
    ...topicsInEnvironment(environment.context.environment),
    ...flags.topic.map(parseTopicOption),
  ]
  const loaded =
    flags.seed === undefined
      ? { seed: EMPTY_SEED }
      : await loadFolder(environment, flags.seed, outline, needed)
  const { seed } = loaded
  const hasRegistry = flags['schema-registry-port'] !== undefined
  if (seed.schemas.length > 0 && flags['control-port'] !== undefined && !hasRegistry) {
    throw usageFailure(
      'The seed contains schemas, so --control-port requires a schema registry to restore ' +
        'them after a reset. Add --schema-registry-port 8081.',
    )
  }
  const byName = new Map([...declared, ...seed.topics].map((topic) => [topic.name, topic]))
  return { ...loaded, seed: { ...seed, topics: [...byName.values()] } }
}

async function loadFolder(
  { context, config, log, signal }: LoaderEnvironment,
  directory: string,
  outline: SeedOutline | undefined,
  needed: readonly string[] | undefined,
): Promise<LoadedSeed> {
  const options = {
    fs: context.fs,
    directory,
    clock: context.clock,
    signal,
    brokerSetting: (name: string) => config.explicit.get(name),
    warn: (message: string) => log.warn(message),
    progress: (message: string) => log.info(message),
  }
  if (outline !== undefined) {
    const { loadOutlined } = await import('../../addons/seed/outline.ts')
    const seed = await loadOutlined(options, outline, needed)
    if (seed !== undefined) return { seed, outline, ...(needed && { inputs: outline.inputs }) }
  }
  const { loadSeed } = await import('../../addons/seed/load.ts')
  const inputs = new SeedInputs()
  const seed = await loadSeed({ ...options, inputs })
  return { seed, inputs: inputs.summary() }
}
