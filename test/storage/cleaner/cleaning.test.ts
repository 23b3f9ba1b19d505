// Tests compaction rule by rule. The expected lines are derived from Apache Kafka's rules.
import { describe, expect, test } from 'vitest'
import { BatchView } from '../../../protocol/records/batch.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { NOW } from '../log/log-kit.ts'
import { bases, batchBytes, CleanerKit, codecs, DAY, lines, recordOf } from './cleaner-kit.ts'

describe('keys', () => {
  test('keeps the newest record of each key at its offset', () => {
    const kit = new CleanerKit()
    kit.put([
      ['a', '1'],
      ['b', '1'],
      ['a', '2'],
    ])
    kit.put([['b', '2']])
    kit.sealAll()
    kit.clean()
    expect(lines(kit.log)).toEqual(['0-2 2:a=2', '3-3 3:b=2', '4-4 4:end=of the log'])
  })

  test('records in the active segment do not supersede older ones', () => {
    const kit = new CleanerKit()
    kit.put([['a', '1']])
    kit.sealAll('a')
    kit.clean()
    expect(lines(kit.log)).toEqual(['0-0 0:a=1', '1-1 1:a=of the log'])
  })

  test('newer records in the dirty part supersede records in the clean part', () => {
    const kit = new CleanerKit()
    kit.put([
      ['a', '1'],
      ['b', '1'],
    ])
    kit.sealAll('x')
    kit.clean()
    kit.put([['b', '2']])
    kit.sealAll('y')
    kit.clean()
    expect(lines(kit.log)).toEqual([
      '0-1 0:a=1',
      '2-2 2:x=of the log',
      '3-3 3:b=2',
      '4-4 4:y=of the log',
    ])
  })

  test('removes records without a key', () => {
    const kit = new CleanerKit()
    kit.put([
      [null, 'lost'],
      ['a', '1'],
    ])
    kit.put([[null, 'lost too']])
    kit.sealAll()
    const { counts } = kit.clean()
    expect(lines(kit.log)).toEqual(['0-1 1:a=1', '3-3 3:end=of the log'])
    expect(counts.keylessRecords).toBe(2)
  })

  test('treats an empty key as a valid key', () => {
    const kit = new CleanerKit()
    kit.put([['', '1']])
    kit.put([['', '2']])
    kit.sealAll()
    kit.clean()
    expect(lines(kit.log)).toEqual(['1-1 1:=2', '2-2 2:end=of the log'])
  })

  test('stops when the offset map is full, and the next cleaning resumes there', () => {
    const kit = new CleanerKit()
    for (let i = 0; i < 12; i++) kit.put([[`k${i % 6}`, `${i}`]])
    kit.sealAll()
    const limits = {
      mapBytes: 24 * 5,
      mapLoadFactor: 0.8,
      bufferBytes: 512,
      maxDecompressedBytes: 1e6,
    }
    const ends: number[] = []
    while (kit.cleanable().dirtyBytes > 0) ends.push(kit.clean({ limits }).endOffset)
    expect(ends).toEqual([4, 8, 12])
    expect(lines(kit.log).slice(0, -1)).toEqual(
      [6, 7, 8, 9, 10, 11].map((i) => `${i}-${i} ${i}:k${i % 6}=${i}`),
    )
  })

  test('keeps all records after the point at which the offset map filled up', () => {
    const kit = new CleanerKit()
    kit.put([
      ['a', '0'],
      ['a', '1'],
      ['b', '2'],
      ['c', '3'],
      ['a', '4'],
      [null, '5'],
    ])
    kit.sealAll()
    const limits = {
      mapBytes: 24 * 3,
      mapLoadFactor: 0.7,
      bufferBytes: 512,
      maxDecompressedBytes: 1e6,
    }
    expect(kit.clean({ limits }).endOffset).toBe(3)
    expect(lines(kit.log)[0]).toBe('0-5 1:a=1 2:b=2 3:c=3 4:a=4 5:null=5')
  })
})

describe('tombstones', () => {
  test('a tombstone removes older records and is kept with a delete horizon', () => {
    const kit = new CleanerKit()
    kit.put([['a', '1']])
    kit.put([['a', null]])
    kit.sealAll()
    kit.clean()
    expect(lines(kit.log)).toEqual([`1-1 horizon ${DAY} 1:a=null`, '2-2 2:end=of the log'])
  })

  test('removes a tombstone only after its delete horizon', () => {
    const kit = new CleanerKit()
    kit.put([
      ['a', null],
      ['b', '1'],
    ])
    kit.sealAll('x')
    kit.clean()
    kit.clock.advance(DAY - 1)
    kit.sealAll('x')
    kit.clean()
    expect(lines(kit.log)[0]).toBe(`0-1 horizon ${DAY} 0:a=null 1:b=1`)
    kit.clock.advance(1)
    kit.sealAll('x')
    kit.clean()
    expect(lines(kit.log)[0]).toBe(`0-1 horizon ${DAY} 1:b=1`)
  })

  test('sets the delete horizon of a batch once, even if it loses more records later', () => {
    const kit = new CleanerKit()
    kit.put([
      ['a', null],
      ['b', '1'],
    ])
    kit.sealAll('x')
    kit.clean()
    kit.clock.advance(1000)
    kit.put([['b', '2']])
    kit.sealAll('y')
    kit.clean()
    expect(lines(kit.log)[0]).toBe(`0-1 horizon ${DAY} 0:a=null`)
  })

  test('leaves tombstones unchanged if delete.retention.ms is unlimited', () => {
    const kit = new CleanerKit()
    kit.deleteRetentionMs = Infinity
    kit.put([['a', null]])
    kit.sealAll()
    const [before] = batchBytes(kit.log)
    kit.clean()
    expect(batchBytes(kit.log)[0]).toEqual(before)
  })
})

describe('batches', () => {
  const headers = [{ key: 'h', value: Buffer.from('v') }]
  const all = [
    { ...recordOf('a', 'x'.repeat(70), NOW + 5), headers },
    recordOf('b', 'y'.repeat(200), NOW + 3),
    { ...recordOf('c', 'z'.repeat(20_000), NOW + 9), headers },
    recordOf('d', 'w', NOW - 7),
  ]

  for (const codec of [0, 1, 2, 3, 4]) {
    test(`a batch with codec ${codec} keeps its other fields when it loses records`, () => {
      const kit = new CleanerKit()
      const fields = {
        codec,
        producerId: 9,
        producerEpoch: 3,
        baseSequence: 40,
        partitionLeaderEpoch: 2,
      }
      kit.take(buildBatch(all, fields, codecs))
      kit.put([
        ['a', 'new'],
        ['c', 'new'],
      ])
      kit.sealAll()
      kit.clean()
      const kept = [
        { ...all[1]!, offsetDelta: 1 },
        { ...all[3]!, offsetDelta: 3 },
      ]
      const expected = buildBatch(kept, { ...fields, lastOffsetDelta: 3 }, codecs)
      expect(batchBytes(kit.log)[0]).toEqual(expected)
    })
  }

  test('copies a batch that loses no records byte for byte', () => {
    const kit = new CleanerKit()
    kit.put([['a', '1']], { codec: 3, producerId: 1, producerEpoch: 0, baseSequence: 0 })
    kit.put([['b', '1']], { logAppendTime: NOW + 77 })
    kit.sealAll()
    const before = batchBytes(kit.log)
    kit.clean()
    expect(batchBytes(kit.log)).toEqual(before)
  })

  test('preserves the log append time of a batch', () => {
    const kit = new CleanerKit()
    const pairs = [
      ['a', '1'],
      ['b', '1'],
    ] as const
    kit.put(pairs, { logAppendTime: NOW + 500 })
    kit.put([['a', '2']])
    kit.sealAll()
    kit.clean()
    const batch = new BatchView(batchBytes(kit.log)[0]!)
    expect([batch.isLogAppendTime, batch.maxTimestamp, batch.baseTimestamp]).toEqual([
      true,
      NOW + 500,
      NOW + 500,
    ])
    expect([batch.verifyCrc(), batch.recordCount]).toEqual([true, 1])
  })

  test('stores the delete horizon in the base timestamp without changing record timestamps', () => {
    const kit = new CleanerKit()
    const records = [recordOf('a', null, NOW + 4), recordOf('b', '1', NOW + 2)]
    kit.take(buildBatch(records, { partitionLeaderEpoch: 0 }))
    kit.sealAll()
    kit.clean()
    const expected = buildBatch(records, { partitionLeaderEpoch: 0, deleteHorizon: NOW + DAY })
    expect(batchBytes(kit.log)[0]).toEqual(expected)
  })

  test('leaves a batch unchanged if its timestamps cannot be re-encoded', () => {
    const kit = new CleanerKit()
    const batch = buildBatch([recordOf('a', '1'), recordOf('b', '1')], { partitionLeaderEpoch: 0 })
    batch.writeBigInt64BE(2n ** 60n, 27)
    batch.writeUInt32BE(new BatchView(batch).computeCrc(), 17)
    kit.take(batch)
    kit.put([['a', '2']])
    kit.sealAll()
    kit.clean()
    expect(batchBytes(kit.log)[0]).toEqual(batch)
  })

  test('keeps the last batch of the log even if all its records are removed', () => {
    const kit = new CleanerKit()
    kit.put([['a', '1']])
    kit.put([[null, 'lost']])
    kit.put([[null, 'lost']])
    kit.sealAll()
    kit.clean({ highWatermark: () => 3 })
    expect(lines(kit.log)).toEqual(['0-0 0:a=1', '2-2', '3-3 3:end=of the log'])
  })

  test('keeps an emptied segment until it is merged', () => {
    const kit = new CleanerKit({ segmentBytes: 130 })
    kit.put([['a', '1']])
    kit.put([['a', '2'.repeat(50)]])
    kit.put([['a', '3']])
    kit.clean()
    expect(bases(kit.log)).toEqual([0, 1, 2])
    expect(lines(kit.log)).toHaveLength(2)
    kit.put([['b', '4'.repeat(50)]])
    kit.clean()
    expect(bases(kit.log)).toEqual([0, 2, 3])
  })
})

describe('segments', () => {
  test('merges small adjacent segments up to the segment size', () => {
    const kit = new CleanerKit({ segmentBytes: 250 })
    for (let i = 0; i < 9; i++) {
      kit.seal()
      kit.put([[`k${i}`, 'v']])
    }
    kit.clean()
    expect(bases(kit.log)).toEqual([0, 3, 6, 8])
    expect(lines(kit.log)).toHaveLength(9)
    expect(kit.log.segments().at(1)!.positionOf(4)).toBeGreaterThan(0)
  })

  test('builds indexes for cleaned segments, and the log is the same after reopening', () => {
    const kit = new CleanerKit()
    for (let i = 0; i < 60; i++) kit.put([[`k${i % 40}`, `${i}`]], { timestamp: NOW + i * 10 })
    kit.sealAll()
    kit.clean()
    const before = lines(kit.log)
    expect(before).toHaveLength(41)
    expect(kit.log.segments().first().indexes().offset.count).toBeGreaterThan(3)
    expect(kit.log.segments().first().maxTimestamp()).toBe(NOW + 590)
    for (const cleanShutdown of [true, false]) {
      expect(kit.log.close()).toBeUndefined()
      kit.open({ cleanShutdown, recoveryPoint: cleanShutdown ? 61 : 0 })
      expect(lines(kit.log)).toEqual(before)
    }
    expect(kit.reports).toEqual([])
  })
})

test('does not preallocate a cleaned segment', () => {
  const kit = new CleanerKit({ preallocate: true, segmentBytes: 2000 })
  kit.put([['a', '1']])
  kit.put([['a', '2']])
  kit.sealAll()
  kit.clean()
  const [first] = kit.log.segments()
  expect(kit.memory.stat(first!.path)?.size).toBe(first!.size)
  kit.memory.crash(() => 'written')
  const log = kit.open({ cleanShutdown: false, recoveryPoint: kit.log.recoveryPoint })
  expect(lines(log)).toEqual(['1-1 1:a=2', '2-2 2:end=of the log'])
})
