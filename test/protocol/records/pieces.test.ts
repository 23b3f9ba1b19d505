// Tests batches that decompress to a large size. They are decoded and iterated in chunks, with
// little memory.
import { readFileSync } from 'node:fs'
import { gunzipSync, gzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { BatchView, RECORD_BATCH_OVERHEAD } from '../../../protocol/records/batch.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { Codecs, StreamingDecoder } from '../../../protocol/records/compression/codecs.ts'
import { zstdEncode } from './compression/zstd-frame.ts'
import { decodeRecords, recordBytes, smallRecordBytes } from '../../../protocol/records/decode.ts'
import { batchWith, rewriteRecords } from '../../../protocol/records/rewrite.ts'
import { streamRecords } from '../../../protocol/records/record-stream.ts'
import { RecordCursor } from '../../../protocol/records/record.ts'
import { runsOf } from '../../support/seeds.ts'
import { STRIDE } from '../../support/sample.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { fullTest } from '../../support/full-test.ts'

const MB = 1024 * 1024
const ZSTD = 4
const COMPRESSING = [1, 2, 3, ZSTD]
const codecs = new Codecs()

/**
 * Decompresses in chunks. Returns the whole output, the peak buffer size and the number of chunks.
 */
function inPieces(codec: number, bytes: Uint8Array, maxBytes: number) {
  const decoder = new StreamingDecoder(codec, bytes, maxBytes)
  const parts: Buffer[] = []
  let [used, count, room] = [0, 0, 0]
  for (let moved = 0; (moved = decoder.next(used)) >= 0; count++) {
    parts.push(Buffer.from(decoder.bytes.subarray(used - moved, decoder.end)))
    used = decoder.end
    room = Math.max(room, decoder.bytes.length)
  }
  return { fault: decoder.fault, output: Buffer.concat(parts), count, room }
}

const frames = JSON.parse(
  readFileSync(new URL('../../golden/records/frames.json', import.meta.url), 'utf8'),
) as { name: string; codec: number; bytes: string }[]

describe('chunked decompression', () => {
  test.each(frames)('reads the output of the reference tool: $name', ({ codec, bytes }) => {
    const packed = Buffer.from(bytes, 'base64')
    const { fault, output } = inPieces(codec, packed, 64 * MB)
    expect(fault).toBeUndefined()
    expect(output.equals(codecs.decompress(codec, packed, 64 * MB) as Uint8Array)).toBe(true)
  })

  test.each(COMPRESSING)(
    'matches one-shot decompression, including its size limit (codec %i)',
    async (codec) => {
      const words = ['Apache', ' record', '\n', '1234', ' offset ', '\0']
      const some = fc.array(
        fc.tuple(fc.constantFrom(...words), fc.integer({ min: 1, max: 20_000 })),
        { minLength: 1, maxLength: 6 },
      )
      await fc.assert(
        fc.property(some, fc.integer({ min: 0, max: 2 ** 31 }), (runs, seed) => {
          const random = seededRandom(seed)
          const text = runs.map(([word, times]) => word.repeat(times))
          const bytes = Buffer.concat([Buffer.from(text.join('')), random.bytes(seed % 50_000)])
          const packed = codecs.compress(codec, bytes)
          expect(inPieces(codec, packed, bytes.length).output.equals(bytes)).toBe(true)
          if (bytes.length === 0) return
          expect(inPieces(codec, packed, bytes.length - 1).fault).toBe('MESSAGE_TOO_LARGE')
        }),
        { numRuns: runsOf(15) },
      )
    },
  )

  fullTest.each(COMPRESSING)(
    'decompresses 24 MB in a few MB of memory and stops at the limit (codec %i)',
    (codec) => {
      const text = Buffer.alloc(24 * MB, 'some text, ')
      // The default level of zstd requests a larger window.
      const packed = codec === ZSTD ? zstdEncode(text) : codecs.compress(codec, text)
      const all = inPieces(codec, packed, 24 * MB)
      expect([all.fault, all.output.length]).toEqual([undefined, 24 * MB])
      expect(all.room).toBeLessThanOrEqual(4 * MB)
      expect(all.count).toBeGreaterThanOrEqual(24)
      const cut = inPieces(codec, packed, 10 * MB)
      expect(cut.fault).toBe('MESSAGE_TOO_LARGE')
      expect(cut.output.length).toBeLessThanOrEqual(10 * MB)
    },
  )

  fullTest('keeps the window of a zstd frame out of the output buffer', () => {
    const packed = Buffer.from(zstdEncode(Buffer.alloc(24 * MB, 'some text, ')))
    // RFC 8878, 3.1.1.1.2: a window of 2^(10 + 11) bytes, which libzstd asks for at its default
    // level.
    packed[5] = 11 << 3
    const { fault, output, room } = inPieces(ZSTD, packed, 24 * MB)
    expect([fault, output.length]).toEqual([undefined, 24 * MB])
    expect(room).toBeLessThanOrEqual(4 * MB)
  })

  test.each(COMPRESSING)('handles flipped bits and truncation (codec %i)', (codec) => {
    const packed = Buffer.from(codecs.compress(codec, Buffer.alloc(9000, 'some text, ')))
    for (let bit = 0; bit < packed.length * 8; bit += 3 * STRIDE) {
      packed[bit >> 3]! ^= 1 << (bit & 7)
      expect(inPieces(codec, packed, MB).output.length).toBeLessThanOrEqual(MB)
      packed[bit >> 3]! ^= 1 << (bit & 7)
    }
    for (let cut = 0; cut < packed.length; cut += STRIDE) {
      const { fault, output } = inPieces(codec, packed.subarray(0, cut), MB)
      if (fault === undefined) expect(output.length).toBeLessThan(9000)
    }
  })

  test('reads every deflate block type and multi-member gzip streams', () => {
    const random = seededRandom(1)
    const noise = Buffer.from(random.bytes(300_000))
    const text = Buffer.from(readFileSync(import.meta.filename))
    const parts = [noise, text, Buffer.alloc(0), Buffer.alloc(100_000)]
    const packed = parts.flatMap((part) => [0, 1, 6, 9].map((level) => gzipSync(part, { level })))
    const all = Buffer.concat(parts.flatMap((part) => [part, part, part, part]))
    expect(inPieces(1, Buffer.concat(packed), 64 * MB).output.equals(all)).toBe(true)
    const wrong = Buffer.from(packed[1]!)
    wrong[wrong.length - 5]! ^= 1
    expect(inPieces(1, wrong, MB).fault).toBe('CORRUPT_MESSAGE')
  })
})

describe('chunked record iteration', () => {
  const LONG = 3 * MB
  const records = Array.from({ length: 60 }, (_, i) => ({
    timestamp: 1000 + i,
    key: i % 3 === 0 ? null : Buffer.alloc(i === 7 ? 2 * MB : i, 'k'),
    value: i % 5 === 0 ? null : Buffer.alloc(i === 11 ? LONG : 100 * i, 'value'),
    headers: i % 4 === 0 ? [{ key: 'h', value: Buffer.alloc(i === 8 ? 2 * MB : 3) }] : [],
  }))
  const keyOf = ({ bytes, keyStart, keyLength }: RecordCursor) =>
    keyLength < 0 ? null : String(bytes.subarray(keyStart, keyStart + keyLength)).length
  const fieldsOf = (cursor: RecordCursor) => [
    keyOf(cursor),
    cursor.index,
    cursor.sizeInBytes,
    cursor.timestampDelta,
    cursor.offsetDelta,
    cursor.keyLength,
    cursor.valueLength,
    cursor.headerCount,
  ]

  function walked(batch: Buffer) {
    const view = new BatchView(batch)
    const cursor = new RecordCursor()
    const fields: (number | null)[][] = []
    const steps = streamRecords(view, cursor, { maxBytes: 256 * MB }, () => {
      while (cursor.next()) fields.push(fieldsOf(cursor))
      return true
    })
    let last = steps.next()
    while (last.done !== true) last = steps.next()
    return { fields, fault: last.value ?? cursor.fault }
  }

  test.each(sampleAt([2], COMPRESSING))(
    'returns the same records as a full decode, including long ones (codec %i)',
    (codec) => {
      const batch = buildBatch(records, { codec }, codecs)
      const view = new BatchView(batch)
      const whole = recordBytes(view, codecs, 256 * MB) as Uint8Array
      const cursor = new RecordCursor().at(whole, 0, whole.length, view.recordCount)
      const expected: (number | null)[][] = []
      while (cursor.next()) expected.push(fieldsOf(cursor))
      expect(expected).toHaveLength(records.length)
      expect(walked(batch)).toEqual({ fields: expected, fault: undefined })
    },
  )

  fullTest('detects corruption at any position', () => {
    const plain = buildBatch(records, {})
    const inner = plain.subarray(RECORD_BATCH_OVERHEAD)
    const faultOf = (bytes: Uint8Array, count = records.length) => {
      const packed = codecs.compress(3, bytes)
      const batch = Buffer.concat([plain.subarray(0, RECORD_BATCH_OVERHEAD), packed])
      batch[22] = 3
      batch.writeInt32BE(batch.length - 12, 8)
      batch.writeInt32BE(count, 57)
      return walked(batch).fault
    }
    expect(faultOf(inner)).toBeUndefined()
    expect(faultOf(inner, records.length + 1)).toBe('The records are truncated.')
    expect(faultOf(inner, records.length - 1)).toBe('There are extra bytes after the last record.')
    expect(faultOf(Buffer.concat([inner, Buffer.alloc(3 * MB)]))).toMatch(/extra bytes/)
    for (const left of [1, 1000, 2 * MB, 5 * MB]) {
      expect(faultOf(inner.subarray(0, inner.length - left))).toMatch(
        /exceeds the bytes left|are truncated/,
      )
    }
    const wholeFault = (bytes: Uint8Array) => {
      const cursor = new RecordCursor().at(bytes, 0, bytes.length, records.length)
      while (cursor.next());
      return cursor.fault !== undefined
    }
    // Corrupt the fields of the first record and of the long record at index 7.
    const cursor = new RecordCursor().at(inner, 0, inner.length, records.length)
    while (cursor.index < 7) cursor.next()
    for (const start of [0, cursor.start]) {
      for (let at = start; at < start + 12; at += STRIDE) {
        const wrong = Buffer.from(inner)
        wrong[at]! ^= 0x84
        expect([at, faultOf(wrong) !== undefined]).toEqual([at, wholeFault(wrong)])
      }
    }
  })
})

describe('chunked batch rewriting', () => {
  const records = Array.from({ length: 1500 }, (_, i) => ({
    timestamp: 1000 - i,
    key: i % 3 === 0 ? null : Buffer.from(`key ${i}`),
    value: i % 5 === 0 ? null : Buffer.alloc(i === 11 ? 2 * MB : i, `value ${i} `),
    headers: i % 4 === 0 ? [{ key: 'h', value: Buffer.alloc(3, i) }] : [],
  }))

  function rewritten(codec: number, to: number, isDense: boolean) {
    const view = new BatchView(buildBatch(records, { codec, baseOffset: 50 }, codecs))
    const steps = rewriteRecords(view, {
      codec: to,
      maxBytes: 256 * MB,
      isDense,
      keeps: ({ index }) => index % 7 !== 0,
    })
    let [count, last] = [0, steps.next()]
    for (; last.done !== true; last = steps.next()) count++
    if (typeof last.value === 'string') throw new Error(last.value)
    const { records: bytes, count: kept, baseTimestamp } = last.value
    const batch = batchWith(view, bytes, {
      attributes: to,
      baseTimestamp,
      maxTimestamp: undefined,
      count: kept,
      lastOffsetDelta: isDense ? kept - 1 : view.lastOffsetDelta,
    })
    return { batch, count }
  }

  test.each(sampleAt([3], [0, 1, 2, 3, 4]))(
    'keeps exactly the retained records (target codec %i)',
    (to) => {
      for (const [codec, isDense] of [
        [to === 0 ? 3 : 0, true],
        [to, false],
      ] as const) {
        const { batch, count } = rewritten(codec, to, isDense)
        expect(count).toBeGreaterThan(10)
        const found = decodeRecords(batch, codecs, 256 * MB)
        if (!Array.isArray(found)) throw new Error(found.reason)
        const wanted = records.filter((_, index) => index % 7 !== 0)
        expect(found).toHaveLength(wanted.length)
        const isSame = (one: Uint8Array | null, other: Uint8Array | null) =>
          one === null || other === null ? one === other : Buffer.compare(one, other) === 0
        const wrong = found.filter(({ offset, timestamp, key, value, headers }, i) => {
          const { [i]: record } = wanted
          const place = isDense ? i : 1000 - record!.timestamp
          const isWhole = isSame(key, record!.key) && isSame(value, record!.value)
          const isPlaced = offset === 50 + place && timestamp === record!.timestamp
          return !isWhole || !isPlaced || headers.length !== record!.headers.length
        })
        expect(wrong).toEqual([])
        // The reference decoders must see a single stream without trailing bytes.
        const packed = batch.subarray(RECORD_BATCH_OVERHEAD)
        const whole = recordBytes(new BatchView(batch), codecs, 256 * MB) as Uint8Array
        if (to === 1) expect(gunzipSync(packed).equals(whole)).toBe(true)
      }
    },
  )
})

test('a batch with thousands of empty blocks is readable, but does not count as small', () => {
  const codecs = new Codecs()
  const plain = buildBatch([{ timestamp: 1, key: null, value: null }], { codec: 2 }, codecs)
  const empty = Buffer.from('0000000100'.repeat(5000), 'hex')
  const records = Buffer.concat([plain.subarray(RECORD_BATCH_OVERHEAD), empty])
  const header = { attributes: 2, baseTimestamp: 1, maxTimestamp: 1, count: 1, lastOffsetDelta: 0 }
  const padded = batchWith(new BatchView(plain), records, header)
  expect(decodeRecords(padded, codecs, 8 * MB)).toHaveLength(1)
  expect(smallRecordBytes(new BatchView(padded), codecs, 8 * MB)).toBeUndefined()
})
