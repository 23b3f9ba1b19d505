// --command-config FILE: how a command logs in, in the properties of Java's clients.
import { StartFailure, usageFailure } from '../config/start-failure.ts'
import { parseProperties } from '../config/properties.ts'
import type { ClientProperties } from '../security/client-security.ts'
import { type CommandContext, latestText, readText } from './context.ts'

/** The same command on a network whose connections are encrypted and logged in as the file says.
 * Throws StartFailure when somebody connects and the file is wrong. */
export function withCommandConfig(
  context: CommandContext,
  path: string | undefined,
): CommandContext {
  if (path === undefined) return context
  const text = readText(context, path)
  return {
    ...context,
    network: async () => {
      const [{ clientSecurity }, { storeReader }, { securedNetwork }] = await Promise.all([
        import('../security/client-security.ts'),
        import('../security/configured-stores.ts'),
        import('../security/secured-network.ts'),
      ])
      const properties = propertiesOf(text)
      const latest = latestProperties(context, path, properties)
      try {
        return securedNetwork(
          await context.network(),
          await clientSecurity(properties, storeReader(context.fs), latest),
          context,
        )
      } catch (error) {
        const isExpected = ['StoreError', 'JaasError'].includes((error as Error).name)
        throw isExpected ? usageFailure(`${path}: ${(error as Error).message}`) : error
      }
    },
  }
}

/** The file may come to name other stores. One that is gone or half written changes nothing. */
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
  return new Map(parseProperties(text).map(({ name, value }) => [name, value]))
}
