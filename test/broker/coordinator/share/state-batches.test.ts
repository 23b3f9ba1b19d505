// Compares the merging of overlapping ranges with a model that tracks each record individually.
import { expect, test } from 'vitest'
import { randomBelow, type Random, seededRandom } from '../../../../base/random.ts'
import {
  combineBatches,
  type StateBatch,
} from '../../../../src/broker/coordinator/share/state-batches.ts'
import { seedsOf } from '../../../support/seeds.ts'

const RECORDS = 30

function batch(
  firstOffset: number,
  lastOffset: number,
  deliveryState: number,
  deliveryCount: number,
): StateBatch {
  return { firstOffset, lastOffset, deliveryState, deliveryCount }
}

test('an acknowledgement splits a released range into three', () => {
  const combined = combineBatches([batch(10, 19, 0, 1)], [batch(13, 14, 2, 1)], 10)
  expect(combined).toEqual([batch(10, 12, 0, 1), batch(13, 14, 2, 1), batch(15, 19, 0, 1)])
})

test('drops ranges before the start offset and trims a range that spans it', () => {
  expect(combineBatches([batch(0, 4, 2, 1), batch(5, 9, 0, 1)], [], 7)).toEqual([batch(7, 9, 0, 1)])
  expect(combineBatches([batch(0, 4, 2, 1)], [], 5)).toEqual([])
})

test('an empty range changes nothing', () => {
  expect(combineBatches([batch(0, 4, 2, 1)], [batch(3, 2, 0, 9)], -1)).toEqual([batch(0, 4, 2, 1)])
})

test.each(seedsOf(1, 60))('combined ranges match the per-record model (seed %i)', (seed) => {
  const random = seededRandom(seed)
  const model = new Map<number, { state: number; count: number }>()
  let combined: readonly StateBatch[] = []
  let start = 0
  for (let step = 0; step < 60; step++) {
    const added = Array.from({ length: randomBelow(random, 4) }, () => randomBatch(random))
    if (randomBelow(random, 10) === 0) start = Math.min(RECORDS, start + randomBelow(random, 5))
    combined = combineBatches(combined, added, start)
    for (const one of added) lay(model, one)
    for (const offset of model.keys()) if (offset < start) model.delete(offset)
    expect(recordsOf(combined)).toEqual(model)
    expectTidy(combined)
  }
})

function randomBatch(random: Random): StateBatch {
  const first = randomBelow(random, RECORDS)
  return batch(
    first,
    first + randomBelow(random, 8),
    [0, 2, 4][randomBelow(random, 3)]!,
    1 + randomBelow(random, 3),
  )
}

function lay(
  model: Map<number, { state: number; count: number }>,
  { firstOffset, lastOffset, deliveryState: state, deliveryCount: count }: StateBatch,
): void {
  for (let offset = firstOffset; offset <= lastOffset; offset++) {
    const known = model.get(offset)
    const isLater =
      known === undefined || count > known.count || (count === known.count && state > known.state)
    if (isLater) model.set(offset, { state, count })
  }
}

function recordsOf(batches: readonly StateBatch[]) {
  const records = new Map<number, { state: number; count: number }>()
  for (const one of batches) lay(records, one)
  return records
}

/** Checks that the ranges are sorted, do not overlap and have no mergeable neighbors. */
function expectTidy(batches: readonly StateBatch[]): void {
  for (const [i, one] of batches.entries()) {
    expect(one.lastOffset).toBeGreaterThanOrEqual(one.firstOffset)
    const before = batches[i - 1]
    if (before === undefined) continue
    expect(one.firstOffset).toBeGreaterThan(before.lastOffset)
    const isSame =
      before.deliveryState === one.deliveryState && before.deliveryCount === one.deliveryCount
    expect(isSame && one.firstOffset === before.lastOffset + 1).toBe(false)
  }
}
