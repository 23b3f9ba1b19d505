// Tests the memory limits of the check for split keys.
import { expect, test } from 'vitest'
import { KeyPlaces, MAX_PLACES } from '../../../src/addons/streams/checks/key-places.ts'
import { ANY_TIME } from '../../../src/addons/streams/meetings.ts'
import { partitionOfKey } from '../../../src/client/index.ts'

/** Returns places whose share for murmur2 keys is full. `shift` moves a key off its partition. */
function filled() {
  const places = new KeyPlaces({ by: '', rule: 'all', sides: [{ node: '' }], ...ANY_TIME }, () => 0)
  places.reset(3)
  const add = (id: string, shift: number, isStored = false) =>
    places.add(id, 0, { partition: (partitionOfKey(id, 3) + shift) % 3, side: 0, isStored })
  for (let i = 0; i < 2 * MAX_PLACES; i++) add(`${i}`, 0)
  return { places, add, splitKeys: () => places.takeSplits().map(({ id }) => id) }
}

test('asks for the changelog if the partner of a stray may have been forgotten', () => {
  const { places, add, splitKeys } = filled()
  expect(places.needsHistory).toBe(false)
  const forgotten = `${MAX_PLACES}`
  add(forgotten, 1)
  expect([splitKeys(), places.needsHistory]).toEqual([[], true])
  add(forgotten, 0, true)
  expect(splitKeys()).toEqual([forgotten])
})

test('admits no further key while it is full, until it is renewed', () => {
  const { places, add, splitKeys } = filled()
  for (let i = 0; i < MAX_PLACES; i++) add(`stray ${i}`, 1)
  for (const shift of [0, 1]) add('late', shift)
  expect(splitKeys()).toEqual([])
  places.renew()
  for (const shift of [0, 1]) add('late', shift)
  expect(splitKeys()).toEqual(['late'])
})
