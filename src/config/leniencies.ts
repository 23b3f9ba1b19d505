// The shortcuts that make requests succeed which would fail on Apache Kafka. Each has a warning.
import type { BrokerKeyName } from './keys/index.ts'
import { SHORTCUTS } from './shortcuts.ts'

type Key = BrokerKeyName | undefined

/** For each kind of warning, the broker key, if any, that silences it if the user sets it. */
export const LENIENCY_KEYS: ReadonlyMap<string, Key> = new Map<string, Key>(
  SHORTCUTS.flatMap(({ warning, values = {} }) =>
    warning === undefined ? [] : [[warning, Object.keys(values)[0] as BrokerKeyName]],
  ),
).set('linked-lz4-blocks', undefined)

/** Whether the release in samsa.like is just as lenient. 4.0 limited timestamps (KIP-1030). */
export function isAcceptedBy(like: string | null | undefined, kind: string): boolean {
  return kind === 'future-timestamp' && like?.trim().startsWith('3.') === true
}
