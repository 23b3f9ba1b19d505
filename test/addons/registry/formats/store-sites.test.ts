import { expect, test } from 'vitest'
import { PLAIN, recordOf } from '../../../../src/addons/registry/formats/representation.ts'

test('builds a record that has more names than there are store sites', () => {
  const entries = Array.from({ length: 200 }, (_, i) => [`field${i}`, i] as const)
  const builder = PLAIN.record(entries.map(([name]) => name))
  const values = entries.map(([, value]) => value)
  expect(Object.entries(recordOf(builder, values) as object)).toEqual(entries)
})
