// Tests dead letters of share groups: which topics may receive them, and what they contain.
import { describe, expect, test } from 'vitest'
import { deadLetterBatch, validateDeadLetterTopic } from '../../../src/broker/share/dead-letters.ts'
import { recordsIn } from '../../support/batches.ts'

const TOPIC = { name: 'dlq.t', prefix: 'dlq.', exists: true, isEnabled: true, isCreated: false }

describe('dead-letter topic validation', () => {
  test.each([
    [{}, undefined],
    [{ exists: false, isCreated: true }, undefined],
    [{ name: '' }, 'no longer has a dead letter topic'],
    [{ name: '__dlq', prefix: '' }, 'must not start with __'],
    [{ isEnabled: false }, 'errors.deadletterqueue.group.enable=true'],
    [{ exists: false }, 'does not exist'],
    [{ name: 'other' }, "must start with 'dlq.'"],
  ])('%j', (changed, sentence) => {
    const fault = validateDeadLetterTopic('g', { ...TOPIC, ...changed })
    if (sentence === undefined) expect(fault).toBe(undefined)
    else expect(fault).toContain(sentence)
  })
})

describe('dead-letter records', () => {
  const source = { groupId: 'g', topic: 't', partition: 3, deliveryCount: 5 }
  const letters = {
    ...source,
    firstOffset: 10,
    lastOffset: 12,
    cause: 'delivered too often',
  } as const
  const values = new Map(
    [10, 11, 12].map((offset) => [offset, { key: null, value: Buffer.alloc(500, 'v') }]),
  )

  test("fill batches up to the topic's size limit", () => {
    const first = deadLetterBatch(letters, 10, values, { maxBytes: 1700, now: 5 })
    expect([first.next, recordsIn(first.bytes).length]).toEqual([12, 2])
    expect(first.bytes.length).toBeLessThanOrEqual(1700)
    expect(deadLetterBatch(letters, first.next, values, { maxBytes: 1700, now: 5 }).next).toBe(13)
  })

  test('omit the value if it would make them too large', () => {
    const { bytes, next } = deadLetterBatch(letters, 10, values, { maxBytes: 600, now: 5 })
    expect(next).toBe(11)
    const [record] = recordsIn(bytes)
    expect([record.value, record.headers.length, record.timestamp]).toEqual([null, 6, 5])
  })
})
