// Runs jobs that read a pattern and write failed records to retry topics. A job is rejected exactly
// if it names an output that its pattern matches and no source reads. It then follows the error's
// advice, and must count each attempt once, on top of the state of an earlier run.
import { expect, test } from 'vitest'
import { randomBelow, seededRandom } from '../../../../base/random.ts'
import { seedsOf } from '../../../support/seeds.ts'
import { GUARANTEES, text } from '../stage.ts'
import { virtualStage } from '../virtual-stage.ts'

const INPUTS = ['orders-eu', 'orders-us']
const PATTERN = /orders-.*/
const COUNT_STEPS = {
  'by key': (stream) => stream.groupByKey(),
  'by a new key': (stream) => stream.groupBy((key) => key, text),
}
/** The ways in which failed records reach the retry topic. */
const ROUTES = {
  direct: (failed, topic) => failed.to(topic, text),
  repartitioned: (failed, topic) => failed.repartition(text).to(topic),
  'through a topic': (failed, topic, builder) => {
    failed.to('parked', text)
    builder.stream('parked', text).to(topic)
  },
  computed: (failed, topic) => failed.to(() => topic, text),
}

/** A value is the number of attempts that will still fail. */
const jobOf =
  ({ grouping, route, retryTopic }, topics) =>
  (builder) => {
    const orders = builder.stream(topics, text)
    COUNT_STEPS[grouping](orders).count().toStream().mapValues(String).to('attempts', text)
    const failed = orders.filter((_, left) => left > 0).mapValues((left) => `${left - 1}`)
    ROUTES[route](failed, retryTopic, builder)
  }

/** Returns the two arguments of `stream` that an error suggests. */
function remediesIn(message: string) {
  const [named, narrowed] = Array.from(
    message.matchAll(/stream\(\[?\/(.*?)\/(.*?)\]?\)/g),
    ([, source, rest]) => [
      new RegExp(source!),
      ...Array.from(rest!.matchAll(/'(.*?)'/g), ([, topic]) => topic!),
    ],
  )
  return { named, narrowed }
}

test.each(seedsOf(1, 64, 3))('with seed %i, no retry is left out in silence', async (seed) => {
  const random = seededRandom(seed)
  const pick = <T>(options: readonly T[]): T => options[randomBelow(random, options.length)]!
  const shape = {
    grouping: pick(Object.keys(COUNT_STEPS)),
    route: pick(Object.keys(ROUTES)),
    retryTopic: pick(['orders-retry', 'orders-retry', 'orders-retry', 'retry']),
  }
  const { retryTopic } = shape
  const remedy = pick(['named', 'named', 'narrowed'] as const)
  const options = { processingGuarantee: pick(GUARANTEES) }
  const partitions = pick([1, 3])
  const topics = [...INPUTS, 'parked', 'attempts', retryTopic].map((name) => [name, partitions])
  const stage = await virtualStage(Object.fromEntries(topics))
  const orders: { key: string; failures: number }[] = []
  const send = async () => {
    for (let i = 0; i < 6; i++) {
      const order = { key: pick(['a', 'b', 'c', 'd']), failures: pick([0, 0, 1, 2]) }
      orders.push(order)
      await stage.send(pick(INPUTS), [order.failures], order)
    }
  }

  // An earlier run has state, and has left its retries unread.
  if (pick([true, false])) {
    await send()
    await stage.run(jobOf(shape, /orders-../), options)
    await stage.close()
  }
  await send()
  await stage.run(jobOf(shape, PATTERN), options)
  const isMatched = PATTERN.test(retryTopic)
  const isRejected = isMatched && shape.route !== 'computed'
  const errors = stage.messages.splice(0)
  expect(errors).toEqual(isRejected ? [expect.stringContaining(`matches ${retryTopic}`)] : [])
  if (isRejected) await stage.run(jobOf(shape, remediesIn(errors[0]!)[remedy]), options)

  const isRetried = isRejected ? remedy === 'named' : isMatched
  const expected = new Map<string, number>()
  for (const { key, failures } of orders)
    expected.set(key, (expected.get(key) ?? 0) + 1 + (isRetried ? failures : 0))
  const results = await stage.records('attempts')
  const counts = new Map(results.map(({ key, value }) => [`${key}`, Number(`${value}`)]))
  expect([counts, stage.messages], JSON.stringify({ ...shape, remedy })).toEqual([expected, []])
})
