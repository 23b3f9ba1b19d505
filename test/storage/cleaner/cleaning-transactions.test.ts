// Tests what compaction keeps of transactions, and which producer state the log has afterwards.
import { describe, expect, test } from 'vitest'
import { NOW } from '../log/log-kit.ts'
import { CleanerKit, DAY, type Fields, lines } from './cleaner-kit.ts'

/** Returns the fields of a transactional batch from `producerId`. */
function txn(producerId: number, baseSequence = 0): Fields {
  return { producerId, producerEpoch: 0, baseSequence, transactional: true }
}

/** Appends a dirty record so that there is something to clean, and cleans again. */
function cleanAgain(kit: CleanerKit): void {
  kit.sealAll('x')
  kit.clean()
}

/**
 * Cleans away the first batch, from producer 1, and advances the clock to the delete horizon of its
 * marker.
 */
function cleanUntilHorizon(kit: CleanerKit): void {
  kit.sealAll('x')
  kit.clean()
  expect(lines(kit.log)[0]).toBe('1-1 txn producer 1 marker')
  cleanAgain(kit)
  expect(lines(kit.log)[0]).toBe(`1-1 txn producer 1 horizon ${DAY} marker`)
  kit.clock.advance(DAY)
  cleanAgain(kit)
}

describe('aborted transactions', () => {
  test('aborted records are removed immediately and do not supersede other records', () => {
    const kit = new CleanerKit()
    kit.put([['a', 'committed']])
    kit.put([['a', 'aborted']], txn(1))
    kit.put([['b', 'aborted']], txn(1, 1))
    kit.finish(1, 'abort')
    kit.put([['c', '1']], txn(1, 2))
    kit.finish(1, 'commit')
    kit.sealAll()
    kit.clean()
    expect(lines(kit.log)).toEqual([
      '0-0 0:a=committed',
      '3-3 txn producer 1 marker',
      '4-4 txn producer 1 4:c=1',
      '5-5 txn producer 1 marker',
      '6-6 6:end=of the log',
    ])
  })

  test('the abort marker is removed after the delete horizon', () => {
    const kit = new CleanerKit()
    kit.put([['a', 'aborted']], txn(1))
    kit.finish(1, 'abort')
    kit.put([['b', '1']], txn(1, 1))
    kit.finish(1, 'commit')
    cleanUntilHorizon(kit)
    expect(lines(kit.log)[0]).toBe('2-2 txn producer 1 2:b=1')
  })

  test('an aborted transaction is reported as long as one of its batches remains', () => {
    const kit = new CleanerKit()
    kit.put([['a', 'aborted']], txn(1))
    kit.finish(1, 'abort')
    kit.sealAll('x')
    kit.clean()
    // The empty batch is kept to preserve the producer's sequence numbers.
    expect(lines(kit.log).slice(0, 2)).toEqual(['0-0 txn producer 1', '1-1 txn producer 1 marker'])
    const aborted = { producerId: 1, firstOffset: 0, lastOffset: 1, lastStableOffset: 2 }
    expect(kit.log.abortedTxns(0, 3)).toEqual([aborted])
    expect(kit.log.close()).toBeUndefined()
    kit.open({})
    expect(kit.log.abortedTxns(0, 3)).toEqual([aborted])
    cleanAgain(kit)
    expect(kit.log.abortedTxns(0, 3)).toEqual([aborted])
    expect(lines(kit.log).slice(0, 2)).toEqual(['0-0 txn producer 1', '1-1 txn producer 1 marker'])
  })

  test('removes aborted records whose marker is in a later segment', () => {
    const kit = new CleanerKit()
    kit.put([['a', 'committed']])
    kit.put([['a', 'aborted']], txn(1))
    kit.seal()
    kit.finish(1, 'abort')
    kit.put([['b', '1']], txn(1, 1))
    kit.finish(1, 'commit')
    kit.clean()
    expect(lines(kit.log)[0]).toBe('0-0 0:a=committed')
    expect(lines(kit.log)[1]).toBe('2-2 txn producer 1 marker')
  })

  test('handles interleaved transactions of two producers separately', () => {
    const kit = new CleanerKit()
    kit.put([['a', 'one']], txn(1))
    kit.put([['a', 'two']], txn(2))
    kit.put([['b', 'one']], txn(1, 1))
    kit.finish(1, 'commit')
    kit.finish(2, 'abort')
    kit.put([['z', '1']], txn(2, 1))
    kit.finish(2, 'commit')
    kit.sealAll()
    kit.clean()
    expect(lines(kit.log).slice(0, 4)).toEqual([
      '0-0 txn producer 1 0:a=one',
      '2-2 txn producer 1 2:b=one',
      '3-3 txn producer 1 marker',
      '4-4 txn producer 2 marker',
    ])
  })
})

describe('committed transactions', () => {
  test('keeps a commit marker as long as a batch of its transaction remains', () => {
    const kit = new CleanerKit()
    kit.put([['a', '1']], txn(1))
    kit.finish(1, 'commit')
    kit.put([['a', '2']], txn(1, 1))
    kit.finish(1, 'commit')
    cleanUntilHorizon(kit)
    expect(lines(kit.log).slice(0, 2)).toEqual([
      '2-2 txn producer 1 2:a=2',
      '3-3 txn producer 1 marker',
    ])
  })

  test('does not clean at or after the last stable offset', () => {
    const kit = new CleanerKit()
    kit.put([['a', '1']])
    kit.put([['a', '2']])
    kit.seal()
    kit.put([['b', '1']], txn(1))
    kit.seal()
    kit.put([['b', '2']])
    kit.sealAll()
    expect(kit.cleanable().upTo).toBe(2)
    kit.clean()
    expect(lines(kit.log)[0]).toBe('1-1 1:a=2')
    expect(lines(kit.log)[1]).toBe('2-2 txn producer 1 2:b=1')
    kit.finish(1, 'commit')
    expect(kit.cleanable().upTo).toBe(4)
  })
})

describe('producers', () => {
  test('keeps the last batch of each producer, empty if necessary, with its sequence numbers', () => {
    const kit = new CleanerKit()
    const fields = { producerId: 7, producerEpoch: 2 }
    kit.put([['a', '1']], { ...fields, baseSequence: 0 })
    kit.put(
      [
        ['a', '2'],
        ['b', '2'],
      ],
      { ...fields, baseSequence: 1 },
    )
    kit.put([
      ['a', '3'],
      ['b', '3'],
    ])
    kit.sealAll()
    const before = kit.log.producers.get(7)!
    kit.clean()
    expect(lines(kit.log).slice(0, 2)).toEqual(['1-2 producer 7', '3-4 3:a=3 4:b=3'])
    kit.log.abandon()
    for (const name of kit.memory.readdir('/logs/t-0')) {
      if (name.endsWith('.snapshot')) kit.memory.unlink(`/logs/t-0/${name}`)
    }
    kit.open({ cleanShutdown: false })
    const after = kit.log.producers.get(7)!
    expect(after.epoch).toBe(2)
    expect(after.batches).toEqual([before.batches.at(-1)])
  })

  test('keeps the last marker of a producer without data batches to preserve its epoch', () => {
    const kit = new CleanerKit()
    kit.put([['a', '1']], txn(1))
    kit.finish(1, 'abort', 1)
    kit.sealAll('x')
    kit.clean()
    cleanAgain(kit)
    kit.clock.advance(DAY)
    const left = lines(kit.log)[0]
    expect(left).toBe(`1-1 txn producer 1 horizon ${DAY} marker`)
    cleanAgain(kit)
    expect(lines(kit.log)[0]).toBe('1-1 txn producer 1')
    kit.log.expireProducers()
    cleanAgain(kit)
    expect(lines(kit.log)[0]).not.toContain('producer 1')
  })

  test('removes an empty batch once its producer has written a newer one', () => {
    const kit = new CleanerKit()
    const fields = { producerId: 7, producerEpoch: 0 }
    kit.put([['a', '1']], { ...fields, baseSequence: 0 })
    kit.put([['a', '2']])
    kit.sealAll('x')
    kit.clean()
    expect(lines(kit.log)[0]).toBe('0-0 producer 7')
    kit.put([['b', '1']], { ...fields, baseSequence: 1 })
    cleanAgain(kit)
    expect(lines(kit.log)[0]).toBe('1-1 1:a=2')
  })

  test('an empty batch keeps its original max timestamp', () => {
    const kit = new CleanerKit()
    kit.put([['a', '1']], { producerId: 7, producerEpoch: 0, baseSequence: 0 })
    kit.clock.advance(50)
    kit.put([['a', '2']])
    kit.sealAll()
    kit.clean()
    let maxTimestamp = -1
    kit.log.forEachBatch(0, (batch) => {
      maxTimestamp = batch.maxTimestamp
      return false
    })
    expect(maxTimestamp).toBe(NOW)
  })
})
