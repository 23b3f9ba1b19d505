// Implements --command-config FILE, which configures TLS and SASL with Java client properties.
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { parseProperties, withTrimmedValues } from '../../../base/properties.ts'
import type { ClientProperties } from '../../security/client-security.ts'
import { type CommandContext, latestText } from './context.ts'
import { readText } from '../../config/text-file.ts'

/**
 * Returns a context whose network uses the TLS and SASL settings in the file. `given` holds
 * properties from the command line, which take precedence. If the settings are invalid, `network()`
 * rejects with StartFailure. It warns about the file's other keys, unless `isUsed` accepts them.
 */
export function withCommandConfig(
  context: CommandContext,
  path: string | undefined,
  given: ClientProperties = new Map(),
  isUsed: (name: string) => boolean = () => false,
): CommandContext {
  if (path === undefined && !given.has('security.protocol')) return context
  const text = path === undefined ? '' : readText(context, path)
  const first = propertiesOf(text)
  const properties = new Map([...first, ...given])
  let hasWarned = false
  return {
    ...context,
    clientProperties: properties,
    commandConfig: path,
    network: async () => {
      const [{ clientSecurity, withJaasFile }, { storeReader }, { securedNetwork }] =
        await Promise.all([
          import('../../security/client-security.ts'),
          import('../../security/configured-stores.ts'),
          import('../../security/secured-network.ts'),
        ])
      if (path !== undefined && !hasWarned) {
        hasWarned = true
        const { warnOfIgnoredKeys } = await import('./ignored-properties.ts')
        warnOfIgnoredKeys(context, path, [...first.keys()], isUsed)
      }
      const ofFile = path === undefined ? () => first : latestProperties(context, path, first)
      const latest = (): ClientProperties => new Map([...ofFile(), ...given])
      const all = withJaasFile(properties, context.environment)
      try {
        return securedNetwork(
          await context.network(),
          await clientSecurity(all, storeReader(context.fs), latest),
          context,
        )
      } catch (error) {
        const isExpected = ['StoreError', 'JaasError'].includes((error as Error).name)
        throw isExpected
          ? usageFailure(`${path ?? '--command-property'}: ${(error as Error).message}`)
          : error
      }
    },
  }
}

/**
 * Returns a function that rereads the file, because it may be changed to name other keystores. The
 * previous properties are kept if the file is missing or empty, or if its security.protocol
 * differs, as it may in a half-written file.
 */
function latestProperties(
  context: CommandContext,
  path: string,
  first: ClientProperties,
): () => ClientProperties {
  const text = latestText(context, path, '')
  let last = first
  return () => {
    try {
      const found = propertiesOf(text())
      if (found.get('security.protocol') === first.get('security.protocol')) last = found
    } catch (error) {
      if (!(error instanceof StartFailure)) throw error
    }
    return last
  }
}

function propertiesOf(text: string): ClientProperties {
  return withTrimmedValues(parseProperties(text).map(({ name, value }) => [name, value]))
}
