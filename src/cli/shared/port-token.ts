// Provides the password of the control port and the console. In a container these ports are
// reachable from other machines, so a password is always required there. So is it for a console
// that holds credentials, because every local user could otherwise act with them.
import type { Random } from '../../../base/random.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { placeholderProblem } from '../../config/placeholder.ts'
import type { CommandContext } from './context.ts'

export interface PortToken {
  readonly text: string
  /** The password was generated for this start, so it must be printed. */
  readonly isNew: boolean
}

export const TOKEN_VARIABLE = 'SAMSA_TOKEN'
const TOKEN_BYTES = 18

/** Returns the configured or generated password, or undefined if none is required. */
export function portToken(config: BrokerConfig, random: Random): PortToken | undefined {
  return tokenOf(config.get('samsa.token'), config.get('samsa.container'), random)
}

/** Like `portToken`, for a console that runs outside a broker. Throws StartFailure. */
export function consoleToken(
  { environment, random }: Pick<CommandContext, 'environment' | 'random'>,
  holdsCredentials: boolean,
  configured: string | null = null,
): PortToken | undefined {
  const text = configured || (environment[TOKEN_VARIABLE]?.trim() ?? '')
  const problem = placeholderProblem(text, TOKEN_VARIABLE)
  if (problem !== undefined) throw usageFailure(problem)
  return tokenOf(text, holdsCredentials, random)
}

function tokenOf(text: string | null, isRequired: boolean, random: Random): PortToken | undefined {
  if (text !== null && text !== '') return { text, isNew: false }
  if (!isRequired) return undefined
  return { text: Buffer.from(random.bytes(TOKEN_BYTES)).toString('base64url'), isNew: true }
}

/** Whether client properties authenticate to Kafka or to a schema registry. */
export function hasCredentials(properties: ReadonlyMap<string, string> = new Map()): boolean {
  if (/^sasl/i.test(properties.get('security.protocol') ?? '')) return true
  return [...properties].some(
    ([key, value]) => value !== '' && /ssl\.keystore\.(location|key)$|auth\.user\.info$/.test(key),
  )
}
