import { expect, test } from 'vitest'
import { ReadPace } from '../../src/net/read-pace.ts'

function quickReads(pace: ReadPace, count: number): void {
  for (let i = 0; i < count; i++) pace.recordAsyncRead(0.1)
}

test('predicts a fast read after eight consecutive fast reads', () => {
  const pace = new ReadPace()
  quickReads(pace, 7)
  expect(pace.isLikelyFast()).toBe(false)
  pace.recordAsyncRead(0.6)
  quickReads(pace, 7)
  expect(pace.isLikelyFast()).toBe(false)
  pace.recordAsyncRead(0.5)
  expect(pace.isLikelyFast()).toBe(true)
  pace.recordSyncRead(0.2)
  expect(pace.isLikelyFast()).toBe(true)
})

test('each slow synchronous read raises the required number of fast reads, up to 4096', () => {
  const pace = new ReadPace()
  const wanted: number[] = []
  for (let slow = 0; slow < 7; slow++) {
    let reads = 0
    for (; !pace.isLikelyFast(); reads++) pace.recordAsyncRead(0.1)
    wanted.push(reads)
    pace.recordSyncRead(5)
  }
  expect(wanted).toEqual([8, 32, 128, 512, 2048, 4096, 4096])
})
