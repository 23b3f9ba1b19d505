// The settings with which a command calls a schema registry.
import type { RegistryOptions } from '../../addons/registry/serde/index.ts'
import type { CommandContext } from './context.ts'
import { waitNotices } from './wait-notices.ts'

export async function registryOptions(
  context: CommandContext,
  url: string,
): Promise<RegistryOptions> {
  return { url, network: await context.network(), clock: context.clock, ...waitNotices(context) }
}
