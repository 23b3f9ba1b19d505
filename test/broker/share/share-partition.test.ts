// Tests, case by case, which records a share partition delivers to which member.
import { describe, expect, test } from 'vitest'
import { errors } from '../../../protocol/errors.ts'
import type { StateBatch } from '../../../src/broker/share/persister.ts'
import { ACKNOWLEDGE, SharePartition } from '../../../src/broker/share/share-partition.ts'

const { accept, release, reject, renew, gap } = ACKNOWLEDGE
const RULES = {
  deliveryCountLimit: 5,
  maxRecordLocks: 100,
  lockDurationMs: 1000,
  isRenewEnabled: true,
  hasDeadLetters: false,
}

function partition(rules = {}, batches: StateBatch[] = [], startOffset = 0) {
  return new SharePartition({ startOffset, batches }, () => ({ ...RULES, ...rules }))
}

/**
 * Builds log batches from "first-last" spans. A trailing ! marks a batch of an aborted transaction.
 */
function logged(...spans) {
  return spans.map((span) => {
    const [baseOffset, lastOffset] = span.replace('!', '').split('-').map(Number)
    return { baseOffset, lastOffset, isAborted: span.endsWith('!') }
  })
}

/** Acquires records and formats them as "first-last xDELIVERIES". */
function take(from, batches, request = {}) {
  const acquired = from.acquire({
    memberId: 'a',
    mode: 'batch_optimized',
    batchSize: 500,
    maxRecords: 500,
    fetchOffset: from.nextFetchOffset(),
    batches,
    now: 0,
    ...request,
  })
  return acquired.map((one) => `${one.firstOffset}-${one.lastOffset} x${one.deliveryCount}`)
}

function say(to, [firstOffset, lastOffset], types, { memberId = 'a', now = 0 } = {}) {
  const acknowledgeTypes = [types].flat()
  return to.acknowledge(memberId, [{ firstOffset, lastOffset, acknowledgeTypes }], now)
}

/** Acknowledges the span and completes the state write successfully. */
function done(to, span, types) {
  return to.onWriteComplete(say(to, span, types), true)
}

describe('acquiring', () => {
  test('takes whole batches until maxRecords is reached', () => {
    const records = partition()
    const log = logged('0-9', '10-19', '20-29')
    expect(take(records, log, { maxRecords: 15 })).toEqual(['0-19 x1'])
    expect(records.nextFetchOffset()).toBe(20)
    expect(take(records, log, { maxRecords: 15, memberId: 'b' })).toEqual(['20-29 x1'])
    expect(take(records, log)).toEqual([])
  })

  test('splits the acquired records into ranges by batchSize', () => {
    const log = logged('0-9', '10-19', '20-29', '30-39')
    expect(take(partition(), log, { batchSize: 20 })).toEqual(['0-19 x1', '20-39 x1'])
    expect(take(partition(), log, { batchSize: 0 })).toHaveLength(4)
  })

  test('takes exactly maxRecords in record_limit mode', () => {
    const records = partition()
    const log = logged('0-9', '10-19')
    const request = { mode: 'record_limit', maxRecords: 3 } as const
    expect(take(records, log, request)).toEqual(['0-2 x1'])
    expect(take(records, log, request)).toEqual(['3-5 x1'])
    expect(done(records, [0, 2], release)).toEqual([])
    expect(take(records, log, { ...request, maxRecords: 2 })).toEqual(['0-1 x2'])
    expect(take(records, log, { ...request, maxRecords: 2 })).toEqual(['2-2 x2', '6-6 x1'])
    // As in Apache Kafka, the rest of the batch is reported as a separate range.
    expect(take(records, log)).toEqual(['7-9 x1', '10-19 x1'])
  })

  test('stops at the record lock limit, but always takes released records', () => {
    const records = partition({ maxRecordLocks: 100 })
    expect(take(records, logged('0-49', '50-99', '100-149'))).toEqual(['0-99 x1'])
    expect(records.canAcquire()).toBe(false)
    expect(take(records, logged('100-149'), { fetchOffset: 100 })).toEqual([])
    done(records, [60, 69], release)
    expect(records.canAcquire()).toBe(true)
    expect(records.nextFetchOffset()).toBe(60)
    expect(take(records, logged('50-99', '100-149'))).toEqual(['60-69 x2'])
  })

  test('skips records of aborted transactions', () => {
    const records = partition()
    expect(take(records, logged('0-9', '10-14!', '15-15', '16-20!'))).toEqual([
      '0-9 x1',
      '15-15 x1',
    ])
    done(records, [0, 9], accept)
    expect(records.startOffset).toBe(15)
    expect(take(partition(), logged('0-9!'))).toEqual([])
  })

  test('skips released records that compaction has removed', () => {
    const records = partition()
    take(records, logged('0-9', '10-19', '20-29'))
    done(records, [0, 29], release)
    expect(take(records, logged('20-29', '40-49'))).toEqual(['20-29 x2', '30-49 x1'])
    expect(records.startOffset).toBe(20)
  })
})

describe('acknowledging', () => {
  test('handles ranges and single offsets, and advances the start offset once persisted', () => {
    const records = partition()
    take(records, logged('0-9'))
    const change = say(records, [0, 4], [accept, accept, gap, reject, release])
    expect(change).toMatchObject({ startOffset: 0, deliveryCompleteCount: 4 })
    expect(change.batches).toEqual([
      { firstOffset: 0, lastOffset: 1, deliveryState: 2, deliveryCount: 1 },
      { firstOffset: 2, lastOffset: 3, deliveryState: 4, deliveryCount: 1 },
      { firstOffset: 4, lastOffset: 4, deliveryState: 0, deliveryCount: 1 },
    ])
    expect([records.startOffset, records.nextFetchOffset()]).toEqual([0, 10])
    records.onWriteComplete(change, true)
    expect([records.startOffset, records.nextFetchOffset()]).toEqual([4, 4])
  })

  test('a failed write leaves the records with their member until the lock expires', () => {
    const records = partition()
    take(records, logged('0-9'))
    records.onWriteComplete(say(records, [0, 9], accept), false)
    const again = say(records, [0, 9], accept)
    expect(again.batches).toHaveLength(1)
    expect(records.expire(1000)).toBe(null)
    records.onWriteComplete(again, false)
    expect(records.expire(1000)?.batches).toMatchObject([{ deliveryState: 0, deliveryCount: 1 }])
    expect(take(records, logged('0-9'), { memberId: 'b', now: 1000 })).toEqual(['0-9 x2'])
  })

  test('rejects the whole request if the member has not acquired every record', () => {
    const records = partition()
    take(records, logged('0-9'))
    take(records, logged('10-19'), { memberId: 'b' })
    const state = { errorCode: errors.INVALID_RECORD_STATE }
    expect(say(records, [0, 12], accept)).toMatchObject(state)
    expect(say(records, [0, 9], accept, { memberId: 'b' })).toMatchObject(state)
    expect(say(records, [15, 25], accept)).toMatchObject({ errorCode: errors.INVALID_REQUEST })
    const twice = [
      { firstOffset: 0, lastOffset: 5, acknowledgeTypes: [accept] },
      { firstOffset: 5, lastOffset: 9, acknowledgeTypes: [accept] },
    ]
    expect(records.acknowledge('a', twice, 0)).toMatchObject(state)
    done(records, [0, 9], accept)
    expect(say(records, [0, 9], accept)).toBe(null)
    expect(say(partition(), [0, 9], accept)).toMatchObject(state)
  })

  test('renews a lock if the group allows it', () => {
    const records = partition()
    take(records, logged('0-9'))
    expect(say(records, [0, 3], renew, { now: 500 })).toBe(null)
    expect(records.nextExpiry()).toBe(1000)
    expect(records.expire(1000)?.batches).toMatchObject([{ firstOffset: 4, lastOffset: 9 }])
    expect(records.nextExpiry()).toBe(1500)
    const strict = partition({ isRenewEnabled: false })
    take(strict, logged('0-9'))
    expect(say(strict, [0, 9], renew)).toMatchObject({ errorCode: errors.INVALID_RECORD_STATE })
  })
})

describe('records that fail repeatedly', () => {
  test('are archived after the last delivery', () => {
    const records = partition({ deliveryCountLimit: 2 })
    const log = logged('0-0')
    take(records, log)
    expect(records.expire(1000)).toMatchObject({ isFinal: true, batches: [{ deliveryState: 0 }] })
    expect(take(records, log, { now: 1000 })).toEqual(['0-0 x2'])
    const last = records.expire(2000)
    expect(last.batches).toMatchObject([{ deliveryState: 4, deliveryCount: 2 }])
    expect(records.onWriteComplete(last, false)).toEqual([])
    expect(records.startOffset).toBe(1)
  })

  test('are delivered in shrinking groups, and alone on the last attempt', () => {
    const records = partition({ deliveryCountLimit: 5 })
    const log = logged('0-15', '16-31')
    const sizes = []
    for (let i = 0; i < 12; i++) {
      sizes.push(take(records, log, { batchSize: 16 }).join())
      records.expire(Infinity)
    }
    expect(sizes).toMatchInlineSnapshot(`
      [
        "0-15 x1,16-31 x1",
        "0-15 x2,16-31 x2",
        "0-15 x3,16-31 x3",
        "0-7 x4",
        "0-0 x5",
        "1-1 x5",
        "2-2 x5",
        "3-3 x5",
        "4-4 x5",
        "5-5 x5",
        "6-6 x5",
        "7-7 x5",
      ]
    `)
  })

  test('go to the dead letter topic before they are archived', () => {
    const records = partition({ hasDeadLetters: true, deliveryCountLimit: 2 })
    take(records, logged('0-9'))
    const letters = done(records, [0, 9], [reject, reject, ...Array(8).fill(accept)])
    expect(letters).toEqual([
      { firstOffset: 0, lastOffset: 1, deliveryCount: 1, cause: 'rejected' },
    ])
    expect(records.startOffset).toBe(0)
    const archived = records.archive(letters[0])
    expect(archived.batches).toMatchObject([{ lastOffset: 1, deliveryState: 4 }])
    records.onWriteComplete(archived, true)
    expect(records.startOffset).toBe(10)
  })
})

describe('state loaded from a previous leader', () => {
  const written: StateBatch[] = [
    { firstOffset: 10, lastOffset: 14, deliveryState: 2, deliveryCount: 1 },
    { firstOffset: 20, lastOffset: 24, deliveryState: 0, deliveryCount: 3 },
    { firstOffset: 25, lastOffset: 25, deliveryState: 3, deliveryCount: 5 },
    { firstOffset: 26, lastOffset: 26, deliveryState: 3, deliveryCount: 1 },
  ]

  test('records without persisted state are delivered as new', () => {
    const records = partition({}, written, 10)
    expect([records.startOffset, records.endOffset, records.nextFetchOffset()]).toEqual([
      15, 27, 15,
    ])
    const log = logged('10-16', '17-30')
    expect(take(records, log, { maxRecords: 1 })).toEqual(['15-16 x1'])
    expect(take(records, log)).toEqual(['17-19 x1'])
    expect(take(records, log)).toEqual(['20-21 x4'])
  })

  test('unfinished dead-letter writes are resumed', () => {
    expect(partition({}, written, 10).pendingDeadLetters()).toMatchObject([
      { firstOffset: 25, cause: 'delivered too often' },
      { firstOffset: 26, cause: 'rejected' },
    ])
  })
})

test('records below the log start offset are no longer acquired by any member', () => {
  const records = partition()
  take(records, logged('0-9'))
  const change = say(records, [0, 3], accept)
  records.logStartMoved(6)
  records.onWriteComplete(change, true)
  expect(records.startOffset).toBe(6)
  expect(say(records, [0, 5], accept)).toBe(null)
  expect(say(records, [0, 9], accept).batches).toMatchObject([{ firstOffset: 6 }])
  records.logStartMoved(30)
  expect([records.startOffset, records.nextFetchOffset()]).toEqual([30, 30])
})
