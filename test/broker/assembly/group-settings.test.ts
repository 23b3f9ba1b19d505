import { expect, test } from 'vitest'
import { currentGroupSettings } from '../../../src/broker/assembly/group-settings.ts'
import { RESOURCE_GROUP } from '../../../src/broker/controller/image.ts'
import { loadConfig } from '../../../src/config/load.ts'

function imageWith(ofSlow: Record<string, string>) {
  const overrides = new Map(Object.entries(ofSlow))
  return {
    brokers: new Map(),
    config: (type, name) => (type === RESOURCE_GROUP && name === 'slow' ? overrides : new Map()),
  }
}

function setUp() {
  const clusterOverrides = new Map<string, string>()
  const broker = loadConfig({ set: ['group.max.size=7', 'offsets.retention.minutes=3'] })
  const now = { image: imageWith({ 'consumer.session.timeout.ms': '50000' }) }
  const settings = currentGroupSettings({
    image: () => now.image,
    layers: () => ({ broker, brokerOverrides: new Map(), clusterOverrides }),
  })
  return { settings, now, clusterOverrides }
}

test("broker-level group settings use Kafka's configuration keys", () => {
  const { broker } = setUp().settings()
  expect(broker).toMatchObject({
    'group.max.size': 7,
    'offsets.retention.minutes': 3,
    'offset.metadata.max.bytes': 4096,
    'samsa.group.ghost.eviction': 'auto',
  })
})

test('group settings are cached per metadata image', () => {
  const { settings } = setUp()
  expect(settings()).toBe(settings())
  expect(settings().of('slow')).toBe(settings().of('slow'))
  expect(settings().of('one')).toBe(settings().of('another'))
})

test('a new metadata image updates group-level and broker-level settings', () => {
  const { settings, now, clusterOverrides } = setUp()
  const sessions = () =>
    ['slow', 'other'].map((id) => settings().of(id)['consumer.session.timeout.ms'])
  expect(sessions()).toEqual([50_000, 45_000])
  clusterOverrides.set('group.consumer.assignment.interval.ms', '20')
  now.image = imageWith({ 'consumer.session.timeout.ms': '55000' })
  expect(sessions()).toEqual([55_000, 45_000])
  expect(settings().broker['group.consumer.assignment.interval.ms']).toBe(20)
  expect(settings().of('other')['consumer.assignment.interval.ms']).toBe(20)
})
