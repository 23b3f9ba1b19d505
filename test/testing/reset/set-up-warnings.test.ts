// Tests the two warnings about a set-up that a reset undoes, their advice, and their silence.
import { Kafka } from 'kafkajs'
import { beforeAll, describe, expect, test } from 'vitest'
import { silentLogger } from '../../../base/logger.ts'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { RUNNERS } from '../../../src/testing/reset/runner-terms.ts'
import { useKafka } from '../../../src/testing/vitest.ts'
import { suite } from './runner-hooks.ts'

const RULE = { api: 'Produce', times: 1, then: { error: 'NOT_ENOUGH_REPLICAS' } } as const
const UNUSED_RULE = { api: 'InitProducerId', then: 'hang' } as const

test('warns once of a fault rule and a hazard of the set-up that never fire', async () => {
  const { kafka, run, warnings } = await suite()
  for (const _ of [1, 2]) {
    kafka.faults.add(RULE)
    kafka.hazards.add('redeliver', { group: 'billing' })
    await run()
  }
  expect(warnings).toEqual([
    expect.stringMatching(
      /^The fault rule for Produce never fired.*beforeEach hook below useKafka/,
    ),
    expect.stringMatching(/^The hazard redeliver never fired/),
  ])
})

test('is silent about a rule that has fired, was removed, or belongs to a test', async () => {
  const { kafka, run, send, warnings } = await suite()
  kafka.faults.add(RULE)
  await send('orders')
  kafka.faults.add(UNUSED_RULE).remove()
  await run(() => kafka.faults.add(UNUSED_RULE))
  kafka.faults.add(UNUSED_RULE)
  await kafka.reset()
  await run(() => kafka.faults.add(UNUSED_RULE), { reset: false })
  await run()
  expect(warnings).toEqual([])
})

test('is silent about a rule that was in force while a test wrote records', async () => {
  const { kafka, fixture, run, warnings } = await suite({}, 'pytest')
  kafka.faults.add(UNUSED_RULE)
  await run(() => kafka.produce('orders', 'a'), { reset: false })
  fixture.leaveTest()
  await run()
  expect(warnings).toEqual([])
})

test.each([
  [1, 3, {}, /orders .* with 3 partitions, but a test used it with 1 partition:/],
  [3, 3, {}, /orders .* with 3 partitions, but a test used it with 1 partition:/],
  [1, 1, { 'cleanup.policy': 'compact' }, /cleanup.policy=compact, but .* cleanup.policy=delete:/],
])(
  'warns once of a topic that returns changed: %i, %i, %o',
  async (brokers, count, config, text) => {
    const { kafka, run, createTopic, send, warnings } = await suite({ brokers })
    await createTopic('orders', count, config)
    await run()
    expect(warnings).toEqual([])
    await run(() => send('orders'))
    await run(() => kafka.produce('orders', 'a'))
    expect(warnings).toEqual([expect.stringMatching(text)])
  },
)

test('warns of a topic from a later set-up, even if the end of the test is unknown', async () => {
  const { kafka, fixture, run, warnings } = await suite()
  await run()
  await kafka.createTopic('orders', 3)
  await fixture.reset({ runner: 'mocha' })
  await kafka.produce('orders', 'a')
  await kafka.stop()
  expect(warnings).toEqual([expect.stringContaining('topics option of kafkaInHooks()')])
})

test('warns if the reset of a wider pytest fixture deletes the topic', async () => {
  const { kafka, fixture, run, warnings } = await suite({}, 'pytest')
  await fixture.reset({ runner: 'pytest', after: 'suite', before: 'set-up' })
  await kafka.createTopic('orders', 3)
  await fixture.reset({ runner: 'pytest', after: 'startup', before: 'set-up' })
  await run(() => kafka.produce('orders', 'a'))
  expect(warnings).toEqual([expect.stringContaining('declare_current_topics()')])
})

test('warns of a set-up that tests without a reset have followed', async () => {
  const { kafka, fixture, run, warnings } = await suite({}, 'pytest')
  for (const topic of ['first', 'second']) {
    await kafka.createTopic(topic, 3)
    if (topic === 'first') kafka.faults.add(UNUSED_RULE)
    await run(() => kafka.createTopic(`after-${topic}`, 3), { reset: false })
    fixture.leaveTest()
  }
  await run(async () => {
    for (const topic of ['first', 'second', 'after-first']) await kafka.produce(topic, 'a')
  })
  expect(warnings.map((text) => text.split(' ', 2).join(' '))).toEqual([
    'The fault',
    'Topic first',
    'Topic second',
  ])
})

test('forgets the set-up of a suite, but not what preceded all fixtures', async () => {
  const { kafka, fixture, createTopic, warnings } = await suite()
  const inOwnSuite = async (topic: string) => {
    await fixture.reset({ runner: 'pytest', after: 'suite' })
    await kafka.produce(topic, 'a')
    await fixture.endTest()
  }
  await createTopic('of-run', 3)
  await fixture.reset({ runner: 'pytest', after: 'suite', before: 'set-up' })
  await createTopic('of-module', 3)
  await fixture.reset({ runner: 'pytest', after: 'startup' })
  await fixture.endTest()
  await inOwnSuite('of-module')
  await inOwnSuite('of-run')
  expect(warnings).toEqual([expect.stringContaining('Topic of-run')])
})

test.each([
  ['skips its tests', undefined],
  ['has tests without a reset', { reset: false }],
  ['has tests with a reset', { reset: true }],
])('forgets the set-up of a module that %s, but not that of the session', async (_, options) => {
  const { kafka, fixture, run, warnings } = await suite({}, 'pytest')
  await fixture.reset({ runner: 'pytest', after: 'suite', before: 'set-up' })
  await kafka.createTopic('of-session', 3)
  await fixture.reset({ runner: 'pytest', after: 'startup', before: 'set-up' })
  await kafka.createTopic('of-module', 3)
  if (!options?.reset) kafka.faults.add(UNUSED_RULE)
  if (options !== undefined) await run(() => {}, options)
  fixture.leaveTest()
  await fixture.discardState('module')
  await run(async () => {
    for (const topic of ['of-module', 'of-session']) await kafka.produce(topic, 'a')
  })
  expect(warnings).toEqual([expect.stringContaining('Topic of-session')])
})

test.each([
  ['declareCurrentTopics()', {}],
  ['the topics option', { topics: { orders: 3 } }],
])('the topic keeps its partitions with %s', async (advice, options) => {
  const { kafka, run, createTopic, warnings } = await suite(options)
  if (advice === 'declareCurrentTopics()') {
    await createTopic('orders', 3)
    await kafka.declareCurrentTopics()
  }
  await run(async () => {
    await kafka.produce('orders', 'a', 'b', 'c')
    expect((await kafka.records('orders')).map(({ partition }) => partition)).toEqual([0, 1, 2])
  })
  expect(warnings).toEqual([])
})

test('is silent if the topic returns as it was, or the test creates it', async () => {
  const config = { 'num.partitions': '2', 'log.cleanup.policy': 'delete,compact' }
  const { kafka, run, createTopic, send, warnings } = await suite({ config })
  await createTopic('same', 2, { 'cleanup.policy': 'compact, delete', 'retention.ms': '9000000' })
  await createTopic('by-client', 3)
  await createTopic('by-fixture', 3)
  await run(async () => {
    await createTopic('by-client', 1)
    await kafka.createTopic('by-fixture', 1)
    for (const topic of ['same', 'by-client', 'by-fixture']) await send(topic)
  })
  expect(warnings).toEqual([])
})

test('is silent if the test itself changes a topic that has returned', async () => {
  const { kafka, run, send, warnings } = await suite()
  const admin = new Kafka({ brokers: [kafka.bootstrapServers], logLevel: 0 }).admin()
  for (const topic of ['grown', 'compacted']) await send(topic)
  await run(async () => {
    for (const topic of ['grown', 'compacted']) await send(topic)
    await admin.createPartitions({ topicPartitions: [{ topic: 'grown', count: 3 }] })
    const configEntries = [{ name: 'cleanup.policy', value: 'compact' }]
    const resources = [{ type: 2, name: 'compacted', configEntries }]
    await admin.alterConfigs({ validateOnly: false, resources })
    await admin.disconnect()
  })
  expect(warnings).toEqual([])
})

test("the user's own resets never warn", async () => {
  const { kafka, run, warnings } = await suite()
  await kafka.createTopic('orders', 3)
  kafka.faults.add(UNUSED_RULE)
  await kafka.reset()
  await kafka.produce('orders', 'a')
  await run(() => kafka.produce('orders', 'a'))
  expect(warnings).toEqual([])
})

test('the broker does not blame a client for a topic that a reset has deleted', async () => {
  const { kafka, run, send } = await suite()
  await send('orders')
  await run(() => send('orders'))
  expect(await kafka.diagnostics()).not.toContain('Stop that client')
})

test.each(RUNNERS)('nothing that only the tests of %s do causes a warning', async (runner) => {
  const random = seededRandom(RUNNERS.indexOf(runner) + 1)
  const pick = <One>(all: readonly One[]): One => all[randomBelow(random, all.length)]!
  const { kafka, fixture, warnings } = await suite({}, runner)
  const actions = [
    () => kafka.createTopic(pick(['a', 'b']), pick([2, 3])).catch(() => {}),
    () => kafka.produce(pick(['a', 'b']), 'value'),
    () => kafka.faults.add(UNUSED_RULE),
    () => kafka.hazards.add('redeliver', { group: 'none' }),
    () => kafka.reset(),
    () => kafka.stop().then(() => kafka.start()),
  ]
  for (let tests = 0; tests < 12; tests++) {
    const resets = pick([true, true, false])
    if (resets) await fixture.reset({ runner })
    else fixture.startTest(runner)
    for (let steps = 0; steps < 3; steps++) await pick(actions)()
    // A runner omits the end of a test that skips itself.
    if (resets && pick([true, true, false])) await fixture.endTest()
  }
  await kafka.stop()
  expect(warnings).toEqual([])
})

describe('useKafka', () => {
  const warnings: string[] = []
  const log = { ...silentLogger, error: (line: string) => void warnings.push(line) }
  const kafka = useKafka({ log })
  let resets = 0
  const reset = kafka.reset.bind(kafka)
  kafka.reset = () =>
    reset().then(() => {
      resets++
    })
  beforeAll(() => void kafka.faults.add(RULE))

  test("warns in its runner's terms, and still calls a wrapped reset()", () => {
    expect(warnings).toEqual([expect.stringContaining('beforeEach hook below useKafka()')])
    expect(resets).toBe(1)
  })
})
