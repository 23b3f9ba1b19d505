// Provides the password of the control port and the console. In a container these ports are
// reachable from other machines, so a password is always required there.
import type { Random } from '../../../base/random.ts'
import type { BrokerConfig } from '../../config/load.ts'

export interface PortToken {
  readonly text: string
  /** The password was generated for this start, so it must be printed. */
  readonly isNew: boolean
}

const TOKEN_BYTES = 18

/** Returns the configured or generated password, or undefined if none is required. */
export function portToken(config: BrokerConfig, random: Random): PortToken | undefined {
  const text = config.get('samsa.token')
  if (text !== null && text !== '') return { text, isNew: false }
  if (!config.get('samsa.container')) return undefined
  return { text: Buffer.from(random.bytes(TOKEN_BYTES)).toString('base64url'), isNew: true }
}
