// Pins the hash that is stored in `.run` files and in the subscriptions of foreign-key joins.
import { expect, test } from 'vitest'
import { keyHash, keyHashIn } from '../../../src/addons/streams/state/key-hash.ts'

test.each([
  ['', [893668065, 1787336130]],
  ['a', [4251795141, 2713069018]],
  ['customer-42', [2127995112, 519364619]],
  ['\x00\x80\xff', [3776280828, 1663901439]],
])('the key %j has the same hashes as in release aa8a4389', (key, hashes) => {
  const bytes = Buffer.from(`<${key}>`, 'latin1')
  expect([0, 1].map((seed) => keyHash(key, seed))).toEqual(hashes)
  expect([0, 1].map((seed) => keyHashIn(bytes, 1, bytes.length - 1, seed))).toEqual(hashes)
})
