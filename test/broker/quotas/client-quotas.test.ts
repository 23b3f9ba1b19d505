import { expect, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { quotaKey } from '../../../src/broker/controller/access.ts'
import { ClientQuotaManager } from '../../../src/broker/quotas/client-quotas.ts'

const window = { samples: 11, sampleMs: 1000 }

/** Of entries like ['user=ann client-id=*', 100]; a star is the default. */
function quotasOf(...entries) {
  const quotas = new Map(
    entries.map(([text, value]) => {
      const entity = text.split(' ').map((part) => {
        const [entityType, name] = part.split('=')
        return { entityType, entityName: name === '*' ? null : name }
      })
      return [quotaKey(entity), { entity, values: new Map([['producer_byte_rate', value]]) }]
    }),
  )
  return new ClientQuotaManager({
    clock: new VirtualClock(),
    windows: { clients: window, controller: window },
    quotas: () => quotas,
    isControllerListener: () => false,
  })
}

/** Strongest first, as Apache Kafka documents them. */
const LEVELS = [
  'user=ann client-id=shop',
  'user=ann client-id=*',
  'user=ann',
  'user=* client-id=shop',
  'user=* client-id=*',
  'user=*',
  'client-id=shop',
  'client-id=*',
]
const ann = { user: 'ann', clientId: 'shop' }

test.each(LEVELS.map((level, i) => [level, i]))('%s counts before all below it', (_, i) => {
  const entries = LEVELS.slice(i).map((level, below) => [level, i + below + 1])
  expect(quotasOf(...entries.toReversed()).limits(ann).produce.perSecond).toBe(i + 1)
})

test('a client that no quota names has no limits', () => {
  const quotas = quotasOf(['user=bob', 1], ['client-id=shop', 2])
  expect(quotas.limits({ user: 'ann', clientId: 'desk' })).toBeNull()
  // Without an id only quotas of users hold.
  expect(quotasOf(['client-id=*', 1]).limits({ user: 'ann', clientId: '' })).toBeNull()
})

test.each([
  ['user=ann', { user: 'ann', clientId: 'desk' }, true],
  ['user=*', { user: 'ann', clientId: 'desk' }, true],
  ['user=*', { user: 'bob', clientId: 'shop' }, false],
  ['user=ann client-id=*', { user: 'ann', clientId: 'desk' }, false],
  ['client-id=shop', { user: 'bob', clientId: 'shop' }, true],
  ['client-id=*', { user: 'ann', clientId: 'desk' }, false],
])('%s: %j shares the use of ann with shop: %s', (level, other, isShared) => {
  const quotas = quotasOf([level, 100])
  const { used } = quotas.limits(ann).produce
  expect(quotas.limits(ann).produce.used).toBe(used)
  expect(quotas.limits(other).produce.used === used).toBe(isShared)
})
