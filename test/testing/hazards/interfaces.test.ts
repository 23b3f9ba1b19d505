// Tests how hazards are turned on: in the fixture, over the control port, and for a whole run.
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { Clusters } from '../../../src/testing/control-port/clusters.ts'
import { openControlPort } from '../../../src/testing/control-port/control-port.ts'
import { HazardLog } from '../../../src/testing/hazards/hazard-log.ts'
import {
  StandingHazards,
  withStandingHazards,
} from '../../../src/testing/hazards/run/standing-hazards.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { remoteKafka } from '../../../src/testing/remote.ts'
import { closeAll, eventually, onClose, startConsumer } from './clients.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

let local
let port
let remote

beforeAll(async () => {
  local = await startKafka({ topics: { orders: 1 } })
  const address = { host: '127.0.0.1', port: 0 }
  port = await openControlPort({ clusters: new Clusters(local) }, address, '1.0.0')
  const controlUrl = `http://127.0.0.1:${port.address.port}`
  remote = remoteKafka({ controlUrl, bootstrapServers: local.bootstrapServers })
})
beforeEach(() => remote.reset())
afterEach(closeAll)
afterAll(async () => {
  await port.stop()
  await local.stop()
})

test.each([
  ['redelivery', {}, 'Unknown hazard redelivery: did you mean redeliver?'],
  [undefined, {}, 'Invalid hazard kind: expected redeliver, lost-ack, skew, gaps'],
  ['gaps', { groups: 'a' }, /^Unknown field groups .*: did you mean group\?$/],
  ['gaps', { topic: '' }, 'Invalid topic: expected a non-empty string'],
  ['gaps', { spare: 'test-*' }, 'Invalid spare: expected an array'],
  ['gaps', { spare: [1] }, 'Invalid pattern in spare'],
  ['gaps', { spareTopics: 'a' }, 'Invalid spareTopics: expected an array'],
  ['gaps', { hide: 'odd' }, "The 'hide' option applies only to the 'skew' hazard"],
  ['skew', { hide: 1 }, "Invalid hide: expected 'even' or 'odd', got 1."],
  ['lost-ack', { group: 'a' }, "The 'group' option does not apply to the 'lost-ack' hazard"],
  ['tombstones', {}, "The 'tombstones' hazard requires the 'topic' option."],
])('rejects %s with %j', async (kind, options, message) => {
  expect(() => local.hazards.add(kind, options)).toThrow(message)
  await expect(remote.hazards.add(kind, options)).rejects.toThrow(message)
})

test('the control port adds, lists and removes hazards', async () => {
  const added = await remote.hazards.add('redeliver', { group: 'billing' })
  expect(added).toEqual({
    id: expect.any(Number),
    kind: 'redeliver',
    options: { group: 'billing' },
    fired: 0,
    events: [],
    skipped: [],
    notTried: 'No consumer of group billing received a record.',
  })
  const other = await remote.hazards.add('gaps')
  await remote.produce('orders', 'a')
  await startConsumer(remote)
  await remote.waitForNoLag('billing')
  expect(await remote.hazards.get(added.id)).toMatchObject({ events: [{ outcome: 'redelivered' }] })
  await remote.hazards.remove(added.id)
  await expect(remote.hazards.remove(added.id)).rejects.toThrow(`Unknown hazard ${added.id}.`)
  expect(await remote.hazards.list()).toMatchObject([{ id: other.id }])
  await remote.hazards.clear()
  expect(await remote.hazards.list()).toEqual([])
})

sampledTest(3).each([
  [{ topic: 'run-*' }, ['run-1', 'run-22']],
  [{ topic: 'run-?' }, ['run-1']],
  [{ topic: 'run.1' }, ['run.1']],
  [{ topic: '*', spareTopics: ['run-2*', 'run.1'] }, ['run-1']],
  [{ topic: '_*' }, ['_run']],
])('%j selects the topics %j', async (options, expected) => {
  await remote.hazards.add('duplicates', options)
  const affected = []
  for (const topic of ['run-1', 'run-22', 'run.1', '_run']) {
    await local.produce(topic, 'a')
    const [{ offset }] = await local.records(topic)
    if (offset > 0) affected.push(topic)
  }
  expect(affected).toEqual(expected)
})

test('an event has the real time, even if the test has advanced the clock', async () => {
  await local.clock.advance('1h')
  const hazard = local.hazards.add('gaps')
  const before = systemClock().now()
  await local.produce('orders', 'a')
  await startConsumer(local)
  await eventually(() => hazard.fired > 0)
  expect(hazard.events[0].time).toBeGreaterThanOrEqual(before)
  expect(hazard.events[0].time).toBeLessThanOrEqual(systemClock().now())
})

fullTest('standing hazards fire on every cluster, and again after a reset', async () => {
  const standing = new StandingHazards([{ kind: 'redeliver' }, { kind: 'lost-ack' }])
  const options = withStandingHazards({ topics: { orders: 1 } }, standing)
  const first = await startKafka(options)
  const clusters = new Clusters(first, options)
  onClose(() => Promise.all([first.stop(), clusters.stopOthers()]))
  const { kafka: second } = await clusters.start('second')
  for (const kafka of [first, first, second]) {
    expect(kafka.hazards.list()).toEqual([])
    kafka.hazards.clear()
    await kafka.produce('orders', 'a')
    const { values, stop } = await startConsumer(kafka)
    await kafka.waitForNoLag('billing')
    expect(values).toEqual(['a', 'a'])
    await stop()
    await kafka.reset()
  }
  expect(standing.reports()).toMatchObject([
    { kind: 'redeliver', fired: 3, notTried: null },
    { kind: 'lost-ack', fired: 0, notTried: 'No producer wrote a record.' },
  ])
})

test('a log keeps the latest 1,000 events and 100 skips', () => {
  const log = new HazardLog('gaps', {})
  const event = { kind: 'gaps', time: 0, topic: 't', partition: 0, clientId: 'c' } as const
  for (let offset = 0; offset < 1500; offset++) {
    log.add({ ...event, offset, outcome: 'delivered' })
    log.skip({ reason: 'limit', message: `${offset}` })
  }
  const { fired, events, skipped } = log.report()
  expect([fired, events.length, events[0].offset, skipped.length]).toEqual([1500, 1000, 500, 100])
})
