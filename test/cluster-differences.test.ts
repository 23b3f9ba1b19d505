// The comparison of clusters needs Apache Kafka and runs rarely, so this test checks its table in
// docs/reference/differences.md.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { covers, differencesOf, listedIn } from './e2e/cluster-faults/differences.ts'
import { SCRIPTS } from './e2e/cluster-faults/scripts.ts'

test('every listed difference names existing scripts', () => {
  const rows = listedIn(readFileSync('docs/reference/differences.md', 'utf8'))
  expect(SCRIPTS.map(({ name }) => name)).toEqual(
    expect.arrayContaining(rows.flatMap(({ scripts }) => scripts)),
  )
})

test('a row covers only its own probe and pair of results', () => {
  const row = { probe: 'Fetch', apache: 'A', samsa: 'B' }
  const apache = { 'Fetch: 1': 'A', 'Fetch: 2': 'A', 'Fetch: 3': 'A', 'EndTxn: 1': 'A' }
  const samsa = {
    'Fetch: 1': 'A',
    'Fetch: 2': 'B',
    'Fetch: 3': 'C',
    'Fetch: 4': 'B',
    'EndTxn: 1': 'B',
  }
  const unlisted = differencesOf(apache, samsa).filter((one) => !covers(row, one))
  expect(unlisted.map(({ probe }) => probe)).toEqual(['EndTxn: 1', 'Fetch: 3', 'Fetch: 4'])
})
