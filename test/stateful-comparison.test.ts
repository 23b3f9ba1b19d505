// Tests the parts of the oracle's stateful comparison that a run without differences never
// exercises, and that need no Apache Kafka.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { errors } from '../protocol/errors.ts'
import { Dice } from './e2e/kafka-responses/stateful/dice.ts'
import { masks } from './e2e/kafka-responses/stateful/masks.ts'
import { shrink, type TestAll } from './e2e/kafka-responses/stateful/shrink.ts'
import { uniformInvariants } from './e2e/kafka-responses/stateful/uniform-invariants.ts'

test('the reference lists exactly the masks', () => {
  const table = readFileSync('docs/reference/differences.md', 'utf8').split('| Mask |')[1]!
  const listed = Array.from(table.matchAll(/^\| `([a-z-]+)`/gm), ([, name]) => name)
  expect(listed).toEqual(masks.map(({ name }) => name))
})

test.each([
  [3, false],
  [4, true],
])('TRANSACTION_ABORTABLE for TxnOffsetCommit v%i is masked: %s', (version, isMasked) => {
  const exchange = (errorCode: number) => ({
    api: 'TxnOffsetCommit',
    version,
    request: {},
    result: { topics: [{ partitions: [{ errorCode }] }] },
  })
  const seen = {
    field: 'TxnOffsetCommit.topics.partitions.errorCode',
    path: 'topics[0].partitions[0].errorCode',
    left: errors.INVALID_TXN_STATE,
    right: errors.TRANSACTION_ABORTABLE,
    reference: exchange(errors.INVALID_TXN_STATE),
    tested: exchange(errors.TRANSACTION_ABORTABLE),
    history: [],
  }
  expect(masks.some((mask) => mask.covers(seen))).toBe(isMasked)
})

test('shrinking keeps exactly the steps that a failure needs', async () => {
  for (let seed = 0; seed < 20; seed++) {
    const dice = new Dice(seed)
    const steps = Array.from({ length: dice.int(1, 200) }, (_, i) => i)
    const needed = [...dice.someOf(steps.slice(0, -1), 0.04), steps.length - 1]
    const testAll: TestAll<number> = async (candidates) =>
      candidates.map((some) => (needed.every((step) => some.includes(step)) ? some : undefined))
    expect(await shrink(steps, testAll, () => true)).toEqual(needed)
  }
})

/** Parses members of the form `assigned/eligible`, in which each character is a partition. */
function targets(text: string) {
  return text.split(' ').map((member, i) => {
    const [assigned, eligible = 'abcd'] = member.split('/')
    return { memberId: String(i), assigned: assigned!.split(''), eligible: eligible.split('') }
  })
}

test.each([
  ['ab c d', []],
  ['a cd b', []],
  ['a c bd', ['isSticky']],
  ['ab cd ', ['isEven']],
  ['ab cd a', ['isExclusive']],
  ['ab c/c', ['isComplete']],
  ['ab cd/c', ['isSubscribed']],
  ['abc d/cd', ['isBalanced']],
  ['abc d/d', []],
])('after the assignment "ab cd", "%s" violates %j', (after, violated) => {
  const invariants = Object.entries(uniformInvariants(targets(after), targets('ab cd')))
  expect(invariants.filter(([, holds]) => !holds).map(([name]) => name)).toEqual(violated)
})
