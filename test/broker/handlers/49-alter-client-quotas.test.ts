import { beforeEach, expect, test } from 'vitest'
import { DescribeClientQuotas } from '../../../protocol/api/48-describe-client-quotas.ts'
import { AlterClientQuotas } from '../../../protocol/api/49-alter-client-quotas.ts'
import { errors } from '../../../protocol/errors.ts'
import { alterClientQuotas } from '../../../src/broker/handlers/49-alter-client-quotas.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import type { RawLink } from '../../support/raw-link.ts'
import { versionsOf } from './group-harness.ts'

let link: RawLink

beforeEach(async () => {
  link = (await BrokerHarness.start()).link()
})

type Entity = Readonly<Record<string, string | null>>
type Change = readonly [key: string, value: number | null]

function entry(entity: Entity, changes: readonly Change[]) {
  return {
    entity: Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName })),
    ops: changes.map(([key, value]) => ({ key, value: value ?? 0, remove: value === null })),
  }
}

function alter(entries: readonly ReturnType<typeof entry>[], version = 1, validateOnly = false) {
  const response = link.sendRequest(AlterClientQuotas, version, { entries, validateOnly })
  return response.entries.map(({ errorCode }) => errorCode)
}

function quotas(): [string, number][] {
  const { entries } = link.sendRequest(DescribeClientQuotas, 1, { components: [], strict: false })
  return entries!.flatMap(({ entity, values }) =>
    values.map(({ key, value }): [string, number] => [`${entity[0]!.entityName} ${key}`, value]),
  )
}

test.each(versionsOf(alterClientQuotas))(
  'version %i sets, changes and removes a quota',
  (version) => {
    const rate = (value: number | null) => [
      entry({ 'client-id': 'a' }, [['producer_byte_rate', value]]),
    ]
    expect(alter(rate(1000), version)).toEqual([errors.NONE])
    expect(alter(rate(5), version, true)).toEqual([errors.NONE])
    expect(quotas()).toEqual([['a producer_byte_rate', 1000]])
    expect(alter(rate(2000), version)).toEqual([errors.NONE])
    expect(quotas()).toEqual([['a producer_byte_rate', 2000]])
    expect(alter(rate(null), version)).toEqual([errors.NONE])
    expect(quotas()).toEqual([])
  },
)

test.each([
  [{}, 'producer_byte_rate', 1],
  [{ planet: 'x' }, 'producer_byte_rate', 1],
  [{ 'client-id': '' }, 'producer_byte_rate', 1],
  [{ 'client-id': 'a' }, 'no_such_rate', 1],
  [{ 'client-id': 'a' }, 'producer_byte_rate', 1.5],
  [{ user: null }, 'request_percentage', -1],
  [{ ip: null }, 'producer_byte_rate', 5],
  [{ ip: 'no host' }, 'connection_creation_rate', 5],
  [{ ip: '1.2.3.4', user: 'x' }, 'connection_creation_rate', 5],
] as [Entity, string, number][])('rejects a quota for %j with %s=%d', (entity, key, value) => {
  expect(alter([entry(entity, [[key, value]])])).toEqual([errors.INVALID_REQUEST])
  expect(quotas()).toEqual([])
})

test('a duplicated entity gets an error, but its first change is applied', () => {
  const change = (value: number) => entry({ user: 'a' }, [['consumer_byte_rate', value]])
  expect(alter([change(1), change(2)])).toEqual([errors.INVALID_REQUEST])
  expect(quotas()).toEqual([['a consumer_byte_rate', 1]])
})

test.each(['producer_byte_rate', 'consumer_byte_rate'])('%s can be the largest long', (key) => {
  expect(alter([entry({ user: 'a' }, [[key, 2 ** 63]])])).toEqual([errors.NONE])
  expect(alter([entry({ user: 'a' }, [[key, 2 ** 64]])])).toEqual([errors.INVALID_REQUEST])
})
