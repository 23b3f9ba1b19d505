import { expect, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { quotaKey } from '../../../src/broker/controller/access.ts'
import { ClientQuotaManager } from '../../../src/broker/quotas/client-quotas.ts'

const window = { samples: 11, sampleMs: 1000 }

/**
 * Builds quotas from entries such as ['user=ann client-id=*', 100], where `*` is the default
 * entity.
 */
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

/** Highest precedence first, as Apache Kafka documents them. */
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

test.each(LEVELS.map((level, i) => [level, i]))(
  '%s takes precedence over all lower levels',
  (_, i) => {
    const entries = LEVELS.slice(i).map((level, below) => [level, i + below + 1])
    expect(quotasOf(...entries.toReversed()).limits(ann).produce.perSecond).toBe(i + 1)
  },
)

test('a client that matches no quota is unlimited', () => {
  const quotas = quotasOf(['user=bob', 1], ['client-id=shop', 2])
  expect(quotas.limits({ user: 'ann', clientId: 'desk' })).toBeNull()
  // Only user quotas apply to a client without a client ID.
  expect(quotasOf(['client-id=*', 1]).limits({ user: 'ann', clientId: '' })).toBeNull()
})

test.each([
  ['user=ann', { user: 'ann', clientId: 'desk' }, true],
  ['user=*', { user: 'ann', clientId: 'desk' }, true],
  ['user=*', { user: 'bob', clientId: 'shop' }, false],
  ['user=ann client-id=*', { user: 'ann', clientId: 'desk' }, false],
  ['client-id=shop', { user: 'bob', clientId: 'shop' }, true],
  ['client-id=*', { user: 'ann', clientId: 'desk' }, false],
])(
  'with quota %s, %j shares its usage with user ann and client shop: %s',
  (level, other, isShared) => {
    const quotas = quotasOf([level, 100])
    const { used } = quotas.limits(ann).produce
    expect(quotas.limits(ann).produce.used).toBe(used)
    expect(quotas.limits(other).produce.used === used).toBe(isShared)
  },
)
