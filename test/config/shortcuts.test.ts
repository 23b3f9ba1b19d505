import { expect, test } from 'vitest'
import { LENIENCY_KEYS } from '../../src/config/leniencies.ts'
import { loadConfig } from '../../src/config/load.ts'
import { DEVELOPMENT_VALUES } from '../../src/config/profile.ts'
import { SHORTCUTS } from '../../src/config/shortcuts.ts'
import { shortcutsPage } from './shortcuts-page.ts'
import { LENIENCY_KINDS } from '../../base/finding-kinds.ts'

test('the reference page lists the shortcuts', async () => {
  await expect(shortcutsPage()).toMatchFileSnapshot('../../docs/reference/shortcuts.md')
})

test('the table of leniencies has every kind of warning', () => {
  expect(new Set(LENIENCY_KEYS.keys())).toEqual(new Set(LENIENCY_KINDS))
})

test('samsa.shortcuts=false leaves only the defaults that Samsa needs', () => {
  const scopes = SHORTCUTS.flatMap((one) => one.scopes)
  const { explicit } = loadConfig({ scopes, set: ['samsa.shortcuts=false'] })
  expect([...explicit.keys()].filter((key) => !(key in DEVELOPMENT_VALUES))).toEqual([
    'samsa.shortcuts',
    'max.incremental.fetch.session.cache.slots',
    'log.segment.delete.delay.ms',
  ])
})

test("samsa.profile=kafka keeps a fixture's own shortcuts", () => {
  const config = loadConfig({ scopes: ['fixture'], set: ['samsa.profile=kafka'] })
  expect(config.get('group.initial.rebalance.delay.ms')).toBe(3000)
  expect(config.get('samsa.test.fetch.max.wait.ms')).toBe(100)
})
