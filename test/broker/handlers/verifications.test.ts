import { expect, test } from 'vitest'
import { Verifications } from '../../../src/broker/handlers/transactions/verifications.ts'
import type { Partition } from '../../../src/broker/partition/partition.ts'

const partition = { name: 't-0' } as Partition
const write = (producerId, epoch = 0) => ({ producerId, epoch, supportsEpochBump: true })

test('keeps all pending verifications and the newest 10,000 failed ones', () => {
  const verifications = new Verifications()
  const writes = Array.from({ length: 10_001 }, (_, id) => ({ ...write(id), fenced() {} }))
  const checks = writes.map((one) => verifications.start(partition, one, 0))
  expect(checks.filter((check) => !verifications.isCurrent(check))).toEqual([])
  for (const [i, check] of checks.entries()) verifications.release(check, writes[i])
  expect(checks.filter((check) => !verifications.isCurrent(check))).toEqual([checks[0]])
})

test('a batch cannot overtake one that failed verification, whatever an older epoch sends', () => {
  const verifications = new Verifications()
  const send = (epoch, baseSequence) => {
    const one = { ...write(1, epoch), fenced() {} }
    const check = verifications.start(partition, one, baseSequence)
    verifications.release(check, one)
    return check.lowestSequence
  }
  expect([send(1, 5), send(2, 0), send(1, 6), send(2, 1)]).toEqual([5, 0, 6, 0])
})
