// Lets the code that applies a seed call a schema registry in another process.
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { isSchemaError } from '../../addons/registry/serde/schema-errors.ts'
import type { RestHandler } from '../../net/rest/exchange.ts'
import type { CommandContext } from './context.ts'
import { registryOptions } from './registry-options.ts'

/** Rejects with StartFailure if the registry does not respond. */
export async function registryHandler(context: CommandContext, url: string): Promise<RestHandler> {
  const { RegistryClient } = await import('../../addons/registry/bundled-formats.ts')
  try {
    const client = new RegistryClient(await registryOptions(context, url))
    await client.subjects()
    return async ({ method, target, body }) => {
      const given = body.length === 0 ? undefined : (JSON.parse(body.toString()) as object)
      return { body: JSON.stringify(await client.request(method, target, given)) }
    }
  } catch (error) {
    throw isSchemaError(error) ? new StartFailure(error.message, EXIT_FAILURE, error) : error
  }
}
