// The password of the control port and the console. In a container others than the programs of this
// machine reach them, so there is always one.
import type { Random } from '../../../base/random.ts'
import type { BrokerConfig } from '../../config/load.ts'

export interface PortToken {
  readonly text: string
  /** It was made for this start: people have to be told. */
  readonly isNew: boolean
}

const TOKEN_BYTES = 18

/** undefined: programs of this machine need none. */
export function portToken(config: BrokerConfig, random: Random): PortToken | undefined {
  const text = config.get('samsa.token')
  if (text !== null && text !== '') return { text, isNew: false }
  if (!config.get('samsa.container')) return undefined
  return { text: Buffer.from(random.bytes(TOKEN_BYTES)).toString('base64url'), isNew: true }
}
