// Tests samsa.findings.ignore.
import { expect, test } from 'vitest'
import { brokerKeys } from '../../../src/config/keys/index.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { Wire } from './wire.ts'
import {
  FINDING_KINDS,
  LENIENCY_KINDS,
  WARNING_KINDS,
  PROBLEM_KINDS,
} from '../../../base/finding-kinds.ts'

const BEYOND = 'commit-beyond-fetched'

test.each([
  [[BEYOND], ['mistyped-topic']],
  [[`${BEYOND}:client=shop:*`], ['mistyped-topic']],
  [[`${BEYOND}:topic=order?:group=billing`], ['mistyped-topic']],
  [[`${BEYOND}:topic=orders:client=other`], [BEYOND, 'mistyped-topic']],
  [
    [`${BEYOND}:topic=order`, 'mistyped-topic:group=*'],
    [BEYOND, 'mistyped-topic'],
  ],
  [['mistyped-topic:topic=price*', BEYOND], []],
])('%j leaves %j', (rules, expected) => {
  const wire = new Wire({ orders: 1, price: 1, prices: 1 })
  wire.ignore = rules
  wire.connect('shop:1').fetch(0, { end: 1 }).commit(2).join('prices').produce('price')
  expect(wire.kinds()).toEqual(expected)
})

test('silences warnings', () => {
  const wire = new Wire()
  wire.ignore = ['commit-one-behind:group=billing']
  wire.connect().append(3).fetch(0, { end: 4 }).commit(0).commit(2).commit(1).commit(3)
  expect(wire.detectors.warningsSinceStart()).toMatchObject([{ kind: 'commit-moved-back' }])
})

test('the key accepts every kind', () => {
  const { pattern } = brokerKeys['samsa.findings.ignore']
  expect(
    [...FINDING_KINDS, ...WARNING_KINDS, ...LENIENCY_KINDS, ...PROBLEM_KINDS].filter(
      (kind) => !pattern.test(kind),
    ),
  ).toEqual([])
})

test.each(['began-at-start', 'too-slow:orders', 'too-slow:topic=', 'too-slow:topic=a:clientId=b'])(
  'rejects %s',
  async (rule) => {
    await expect(startKafka({ config: { 'samsa.findings.ignore': rule } })).rejects.toThrow(
      /samsa\.findings\.ignore.*began-at-end.*:client=PATTERN/s,
    )
  },
)
