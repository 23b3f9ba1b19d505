// Checks the rules of the comparison, and that it covers the table of shortcuts.
import { expect, test } from 'vitest'
import { SHORTCUTS } from '../../../src/config/shortcuts.ts'
import { KNOWN_DIFFERENCES } from './known-differences.ts'
import { SCENARIOS } from './scenarios.ts'
import { judge } from './verdict.ts'

test('every shortcut and known difference names a scenario of the comparison', () => {
  const entries = [...SHORTCUTS, ...KNOWN_DIFFERENCES]
  expect(entries.filter(({ scenario }) => !(scenario in SCENARIOS))).toEqual([])
})

test('every known difference names a shortcut', () => {
  const names = SHORTCUTS.map(({ name }) => name)
  expect(KNOWN_DIFFERENCES.filter(({ shortcut }) => !names.includes(shortcut))).toEqual([])
})

test.each([
  ['same', 'start', [1, 1], [1]],
  ['same', 'start', [1, 2], [2]],
  ['undecided', 'start', [1], [1]],
  ['undecided', 'start', [1, 1], []],
  ['undecided', 'start', [1, 1], [2]],
  ['unrepeated', 'start', [1, 1], [2, 1]],
  ['different', 'start', [1, 1], [2, 2]],
  ['known', 'fixture', [1, 1], [2]],
  ['different', 'fixture', [1, 1], [3, 4]],
] as const)('judges %s on %s if Kafka has %j and Samsa has %j', (kind, mode, kafka, samsa) => {
  const scenario = 'outage'
  const known = { shortcut: 'any', scenario, modes: ['fixture'], samsa: { count: 2 } } as const
  const outcomes = (counts: readonly number[]) => counts.map((count) => ({ count }))
  const results = { kafka: outcomes(kafka), samsa: outcomes(samsa) }
  expect(judge({ scenario, client: 'java', mode, ...results }, [known]).kind).toBe(kind)
})
