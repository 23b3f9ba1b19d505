// The types that 57bc89de added, as a suite of that release uses them. `npm run check` fails when
// one of them is removed or changes incompatibly.
import type { HazardEvent, HazardKind, HazardOptions, SaveTraceOptions } from 'samsa/testing'

export const kinds: HazardKind[] = ['failed-send', 'malformed']
export const spared: HazardOptions = { spareReaders: ['invoices'], spareGroups: ['test-*'] }
export const safe: HazardEvent['outcome'][] = ['resent', 'dead-lettered', 'stopped', 'got-past']
export const others: HazardEvent['outcome'][] = ['lost', 'not-committed', 'undecided', 'shifted']
export const trace: SaveTraceOptions = { failedAt: { file: 'pay.test.js', line: 7, code: 'pay()' } }

export function lostKey({ rejected, isCommitted, deadLetterTopic }: HazardEvent): string | null {
  return isCommitted === true && deadLetterTopic === undefined ? (rejected?.key ?? null) : null
}
