// Tests a log whose timestamps are beyond 2^53.
import { expect, test } from 'vitest'
import { BatchView } from '../../../protocol/records/batch.ts'
import { codecs } from '../../../src/simulation/clients/batches.ts'
import { LogKit, NOW, records } from './log-kit.ts'
import { maxTimestampOffset } from './searches.ts'

test('rolls by wall-clock age and finds the largest timestamp', () => {
  const { log, clock } = new LogKit({ segmentMs: 100_000 })
  const counts: number[] = []
  for (const later of [0n, 1_000_000n, 1_000_002n, 1_000_001n]) {
    const batch = records(2, { baseOffset: log.logEndOffset })
    const nanoseconds = BigInt(NOW) * 1_000_000n + later
    batch.writeBigInt64BE(nanoseconds, 27)
    batch.writeBigInt64BE(nanoseconds + 1n, 35)
    batch.writeUInt32BE(new BatchView(batch).computeCrc() >>> 0, 17)
    log.append(batch, 0, batch.length, 0)
    log.flushWrites()
    counts.push(log.segmentCount)
    clock.advance(60_000)
  }
  expect(counts).toEqual([1, 1, 2, 2])
  expect(maxTimestampOffset(log, { codecs, maxDecompressedBytes: 1000 })?.offset).toBe(5)
})
