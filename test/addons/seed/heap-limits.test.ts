import { expect, test } from 'vitest'
import { Lexer } from 'yaml'
import { HeapBudget } from '../../../src/addons/seed/heap-limits.ts'
import { fullTest } from '../../support/full-test.ts'
import { load } from './harness.ts'

test('rejects a large seed.yaml before parsing it', async () => {
  const manifest = `topics: {{ invalid\n${'# comment\n'.repeat(500_000)}`
  await expect(load({ 'seed.yaml': manifest })).rejects.toThrow(
    'Move its records into record files',
  )
})

const SMALL_HEAP = 352 * 2 ** 20

function recordsIn(heapBytes, headerCount) {
  const budget = new HeapBudget(heapBytes)
  const headers = Array.from({ length: headerCount }, (_, i) => ({ key: `h${i}`, value: null }))
  let count = 0
  while (budget.takeRecord({ headers })) count++
  return count
}

test('counts the headers of records toward the heap', () => {
  expect(recordsIn(2 ** 31, 0)).toBeGreaterThan(2_000_000)
  expect(recordsIn(SMALL_HEAP, 0)).toBeLessThan(700_000)
  expect(recordsIn(SMALL_HEAP, 100)).toBeLessThan(20_000)
})

fullTest('counts the values of YAML, and not its bytes', () => {
  const fits = (text) => new HeapBudget(SMALL_HEAP).takeYaml(new Lexer().lex(text))
  expect(fits(`a: [${'{},'.repeat(300_000)}{}]`)).toBe(false)
  expect(fits(`a: "${'{},'.repeat(1_000_000)}"`)).toBe(true)
  expect(fits(`a:\n${'  - { key: k1, value: { id: 1, name: x } }\n'.repeat(10_000)}`)).toBe(true)
})
