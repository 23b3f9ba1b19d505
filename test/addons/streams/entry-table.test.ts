// Compares the hash table of the stores with a Map, and its sort with that of strings.
import assert from 'node:assert'
import { expect, test, vi } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { sortRows } from '../../../src/addons/streams/state/disk/sort-rows.ts'
import { EntryTable, NO_ROW } from '../../../src/addons/streams/state/entry-table.ts'
import { seedsOf } from '../../support/seeds.ts'

function contents(table) {
  const found: unknown[] = []
  for (let row = table.next(NO_ROW); row !== NO_ROW; row = table.next(row)) {
    found.push([table.key(row), [table.value(row), table.timestamp(row)]])
  }
  return found
}

/** Returns keys that often are prefixes of each other, and have the lowest and highest byte. */
function anyKey(random): string {
  const tail = Array.from(
    { length: randomBelow(random, 7) },
    () => '\0a\xff'[randomBelow(random, 3)],
  )
  return ['', 'prefix', 'p'.repeat(255)][randomBelow(random, 3)] + tail.join('')
}

function anyValue(random) {
  const length = [0, 3, 8, 30, 256, 257][randomBelow(random, 6)]!
  const byte = randomBelow(random, 256)
  const text = String.fromCharCode(byte).repeat(length)
  return [text, text, null, new Uint8Array(length).fill(byte)][randomBelow(random, 4)]!
}

test.each(seedsOf(1, 2))('behaves like a Map while it grows and shrinks (seed %i)', (seed) => {
  const random = seededRandom(seed)
  const [table, model] = [new EntryTable(), new Map()]
  for (let round = 0; round < 6; round++) {
    for (let step = 0; step < 2000; step++) {
      const [key, value] = [anyKey(random), anyValue(random)]
      const row = table.find(key)
      assert.deepEqual(row === NO_ROW ? undefined : table.value(row), model.get(key)?.[0])
      model.delete(key)
      if (randomBelow(random, 4) === 0) table.delete(key)
      else {
        table.set(key, value, step + 0.5)
        model.set(key, [value, step + 0.5])
      }
    }
    if (round % 2 === 1) {
      for (const key of [...model.keys()].slice(20)) {
        table.delete(key)
        model.delete(key)
      }
    }
    assert.equal(table.size, model.size)
    assert.deepEqual(new Map(contents(table) as never), model)
  }
  for (const key of model.keys()) table.delete(key)
  expect([table.size, table.referencedBytes]).toEqual([0, 0])
})

test('takes less than 64 bytes for a count, and frees the memory of deleted and moved rows', () => {
  const table = new EntryTable()
  const keys = Array.from({ length: 30_000 }, (_, i) => `customer-${i}`)
  for (const round of [1, 2]) for (const key of keys) table.set(key, '12345678', round)
  expect(table.usedBytes / keys.length).toBeLessThan(64)
  for (const key of keys) table.delete(key)
  for (const round of keys.keys()) {
    for (const value of ['', '1234567890']) table.set('key', value, round)
    table.delete('key')
  }
  expect(table.bytes.length + table.usedBytes).toBeLessThan(2000)
})

test('overwriting a row does not delete from the Map of referenced values', () => {
  const table = new EntryTable()
  const [large, larger] = [new Uint8Array(300), new Uint8Array(400)]
  const deletions = vi.spyOn(Map.prototype, 'delete')
  const bytes = [large, larger, '', large, null, ''].map((value) => {
    table.set('key', value, 0)
    return table.referencedBytes
  })
  const count = deletions.mock.calls.length
  deletions.mockRestore()
  expect([count, bytes]).toEqual([0, [400, 500, 0, 400, 100, 0]])
})

test.each(seedsOf(1, 2))('sorts the changed rows like strings (seed %i)', (seed) => {
  const [table, random] = [new EntryTable<string>(), seededRandom(seed)]
  for (const count of [3000, 300, 2, 1, 0]) {
    const keys = Array.from({ length: count }, () => anyKey(random))
    for (const key of keys) table.set(key, '', 0)
    const rows = table.takeChangedRows()
    sortRows(table, rows)
    expect(Array.from(rows, (row) => table.key(row))).toEqual([...new Set(keys)].sort())
  }
})
