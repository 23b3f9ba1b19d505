// Implements `samsa cluster start --seed`.
import { createLogger } from '../../../base/logger.ts'
import { loadSeed } from '../../addons/seed/load.ts'
import type { CommandContext } from '../shared/context.ts'
import { retentionSettings, seedCluster } from '../shared/servers/seeding.ts'
import type { LaunchOptions } from './launcher.ts'
import { clientAddress, keyOf, nodeIds, readPlan, settingsFor } from './plan.ts'

/** Validates the folder, and returns launch options that apply it. Rejects with StartFailure. */
export async function withSeed(
  context: CommandContext,
  options: LaunchOptions,
  directory: string,
): Promise<LaunchOptions> {
  const { fs, clock } = context
  const log = createLogger({ level: 'info', clock, write: context.error })
  const set = settingsFor(readPlan(fs, options.directory), options)
  const brokerSetting = (name: string): string | undefined => {
    const found = set.findLast((setting) => keyOf(setting) === name)
    return found?.slice(found.indexOf('=') + 1).trim()
  }
  const progress = (message: string): void => log.info(message)
  const warn = (message: string): void => log.warn(message)
  const seed = await loadSeed({ fs, directory, clock, brokerSetting, progress, warn })
  const added = brokerSetting('samsa.record.age') === undefined ? retentionSettings(seed) : []
  return {
    ...options,
    set: [...options.set, ...added],
    seed: async (plan, stopped, registry) => {
      const bootstrap = nodeIds(plan).map((id) => clientAddress(plan, id))
      const target = { bootstrap, commandConfig: context.commandConfig }
      const cluster = { network: await context.network(), bootstrap, target }
      const common = { cluster, log, stopped, registry, isDurable: true, expectsBrokers: true }
      return seedCluster(context, seed, { ...common, keepsRecords: true, nowMs: clock.now() })
    },
  }
}
