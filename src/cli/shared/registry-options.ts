// The settings with which a command calls a schema registry.
import { printable } from '../../../base/printable.ts'
import type { RegistryOptions } from '../../addons/registry/serde/index.ts'
import type { CommandContext } from './context.ts'

export async function registryOptions(
  context: CommandContext,
  url: string,
): Promise<RegistryOptions> {
  const onOutage = ({ message }: Error): void => {
    context.error(`samsa: ${printable(message.replace(/\.$/, ''))}; retrying\n`)
  }
  return { url, network: await context.network(), clock: context.clock, onOutage }
}
