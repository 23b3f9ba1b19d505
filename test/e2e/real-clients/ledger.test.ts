// Tests how the `crash` and `cluster` verify stages compare records that were acknowledged without
// an offset.
import { expect, test } from 'vitest'
import { compare, compareKeys, type Entry, IMPLIED } from './ledger.ts'

const NOTHING = { missing: [], twice: [], disordered: [] }
const FIRST: Entry = [0, 4, IMPLIED]
const SECOND: Entry = [1, 4, 8]

test('a record that librdkafka acknowledged locally may have any offset', () => {
  const found: Entry[] = [[0, 4, 7], SECOND]
  expect(compare([FIRST, SECOND], found)).toEqual(NOTHING)
  expect(compareKeys([FIRST, SECOND], found, 97)).toEqual(NOTHING)
})

test.each<[string, keyof typeof NOTHING, Entry[]]>([
  ['absent', 'missing', [SECOND]],
  ['in another partition', 'missing', [[0, 44, 7], SECOND]],
  ['there twice', 'twice', [[0, 4, 6], [0, 4, 7], SECOND]],
  ['behind its successor', 'disordered', [SECOND, [0, 4, 9]]],
])('a locally acknowledged record must not be %s', (_, finding, found) => {
  expect(compare([FIRST, SECOND], found)[finding]).toHaveLength(1)
})

test.each([null, -1])('reports a broker response with offset %j as a missing record', (offset) => {
  const promised = JSON.parse(`[[0, 4, ${offset}]]`) as Entry[]
  expect(compare(promised, [[0, 4, 7]]).missing).toHaveLength(1)
  expect(compareKeys(promised, [[0, 4, 7]], 97).missing).toHaveLength(1)
})
