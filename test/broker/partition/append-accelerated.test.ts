// Checks that an append gives the same result and the same log bytes with and without the native
// accelerator, for valid batches of every shape and for corrupt ones.
import { beforeEach, expect, test, vi } from 'vitest'
import { accelerator } from '../../../base/accelerator.ts'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { errors } from '../../../protocol/errors.ts'
import { BatchView, CRC_AT, RECORD_BATCH_OVERHEAD } from '../../../protocol/records/batch.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { appendBatch } from '../../../src/broker/partition/append.ts'
import { goldenBatches } from '../../protocol/records/golden.ts'
import { seedsOf } from '../../support/seeds.ts'
import { SETTINGS } from './partition-kit.ts'
import { skipWithout } from '../../support/platform.ts'

const NOW = 1_700_000_000_000
const ROUNDS = 800
const codecs = new Codecs()

/** Appends a copy of `bytes`, and returns the result and the bytes written to the log. */
function appended(bytes, settings) {
  const taken = []
  const log = {
    logStartOffset: 3,
    logEndOffset: 7,
    producers: { validate: () => ({ kind: 'new' }) },
    append: (buffer, start, end) => taken.push(buffer.toString('latin1', start, end)),
  }
  const target = { log, leaderEpoch: 5, settings, codecs, now: () => NOW } as never
  const result = appendBatch(target, { bytes: Buffer.from(bytes), version: 13, origin: 'client' })
  return { result, taken }
}

const foreign = goldenBatches()
  .filter(({ batches }) => batches[0].magic === 2 && batches[0].codec === 0)
  .map(({ bytes }) => bytes)

/** Bytes of which some compress well, some not at all, and some repeat with a short period. */
const material = Buffer.concat([
  seededRandom(9).bytes(8000),
  ...Array.from({ length: 20 }, (_, i) => Buffer.alloc(400, 'abcdefghijklmnopqrstuv'.slice(i))),
])

function valueOf(random, size) {
  const start = randomBelow(random, material.length - size)
  return material.subarray(start, start + size)
}

function batchOf(random) {
  if (randomBelow(random, 6) === 0) return Buffer.from(foreign[randomBelow(random, foreign.length)])
  const count = 1 + randomBelow(random, randomBelow(random, 50) === 0 ? 400 : 12)
  const size = randomBelow(random, 20) === 0 ? 3000 : 200
  const records = Array.from({ length: count }, (_, i) => ({
    offset: randomBelow(random, 200) === 0 ? i + 1 : i,
    timestamp: randomBelow(random, 100) === 0 ? -1 : NOW + randomBelow(random, 2000) - 1000,
    key: randomBelow(random, 10) === 0 ? null : valueOf(random, randomBelow(random, 20)),
    value: randomBelow(random, 20) === 0 ? null : valueOf(random, randomBelow(random, size)),
    headers:
      randomBelow(random, 5) === 0
        ? [{ key: 'h', value: valueOf(random, randomBelow(random, 9)) }]
        : [],
  }))
  return buildBatch(records, { codec: 0 }, codecs)
}

/** Corrupts some bytes at or after `from`, and usually updates the checksum to match. */
function damage(bytes, random, from) {
  for (let left = randomBelow(random, 3); left >= 0; left--) {
    bytes[from + randomBelow(random, bytes.length - from)] = randomBelow(random, 256)
  }
  const view = new BatchView(bytes)
  if (randomBelow(random, 8) > 0 && view.end === bytes.length) {
    bytes.writeUInt32BE(view.computeCrc(), CRC_AT)
  }
}

function settingsOf(random) {
  const one = (values) => values[randomBelow(random, values.length)]
  return {
    ...SETTINGS,
    validateRecords: true,
    compacted: randomBelow(random, 4) === 0,
    logAppendTime: randomBelow(random, 5) === 0,
    timestampBeforeMaxMs: one([Infinity, 2000, 500]),
    timestampAfterMaxMs: one([3_600_000, 500]),
    targetCodec: one([-1, -1, -1, 0, 3]),
    decompressedMaxBytes: one([1 << 20, 1 << 20, 700]),
    decompressedRecordMaxBytes: one([1 << 20, 150]),
  }
}

beforeEach((context) => skipWithout(context, 'native module'))

test.each(seedsOf(1, 4))(
  'results and log bytes are the same with and without the accelerator, seed %i',
  (seed) => {
    const check = vi.spyOn(accelerator(), 'checkBatch')
    const random = seededRandom(seed)
    let fine = 0
    let taken = 0
    for (let round = 0; round < ROUNDS; round++) {
      const bytes = batchOf(random)
      const kind = randomBelow(random, 4)
      if (kind === 1) damage(bytes, random, RECORD_BATCH_OVERHEAD - 4)
      if (kind === 2) damage(bytes, random, CRC_AT)
      const settings = settingsOf(random)
      check.mockReset()
      const fast = appended(bytes, settings)
      if (check.mock.results[0]?.value === true) fine++
      check.mockReturnValue(false)
      const slow = appended(bytes, settings)
      expect(fast, `round ${round}`).toEqual(slow)
      if (slow.result.errorCode === errors.NONE) taken++
    }
    expect(ROUNDS - taken).toBeGreaterThan(taken / 4)
    expect(fine).toBeGreaterThan(taken / 2)
  },
)
