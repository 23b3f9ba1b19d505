// Plain JavaScript passes anything. Each wrong argument gets a sentence that says what is right.
import { afterAll, beforeAll, expect, test } from 'vitest'
import * as fixture from '../../src/testing/index.ts'

const { StartFailure } = fixture
/** As JavaScript sees them: they take anything. */
const { createKafka, kafkaInHooks, startKafka } = fixture as unknown as Record<
  string,
  (...words: readonly unknown[]) => unknown
>

let kafka

beforeAll(async () => {
  kafka = await startKafka({ topics: { orders: 1 } })
})
afterAll(() => kafka.stop())

/** Of a call that throws or rejects; anything but a StartFailure fails. */
async function sentenceOf(call) {
  const error = await (async () => call())().then(
    () => new Error('It was accepted.'),
    (reason) => reason,
  )
  expect(error).toBeInstanceOf(StartFailure)
  return error.sentence
}

const hooks = { first: () => undefined, each: () => undefined, last: () => undefined }
const promise = Promise.resolve(1)

test.each([
  [() => startKafka(null), 'The options argument of startKafka must be an object, but got null.'],
  [
    () => startKafka('orders'),
    'The options argument of startKafka must be an object, but got "orders".',
  ],
  [
    () => startKafka({ topics: ['orders'] }),
    /^Invalid value \["orders"\] for option topics: expected an obj/,
  ],
  [
    () => startKafka({ topics: { a: { partition: 3 } } }),
    /^The topic a .*did you mean partitions\?$/,
  ],
  [() => startKafka({ topics: { a: '3' } }), /^The topic a is "3": expected is its number of part/],
  [
    () => startKafka({ topics: { a: 0 } }),
    /partitions of a is 0: expected is a whole number from 1/,
  ],
  [() => startKafka({ topics: { a: { config: ['x'] } } }), /^config of a is \["x"\]/],
  [() => startKafka({ config: ['a=b'] }), /^Invalid value \["a=b"\] for option config/],
  [
    () => startKafka({ log: {} }),
    /^Invalid value \{\} for option log: expected a logger, such as the result of createL/,
  ],
  [() => createKafka({ topic: {} }), 'Unknown option topic for startKafka. Did you mean topics?'],
  [() => kafkaInHooks(hooks, { rset: false }), 'useKafka has no rset: did you mean reset?'],
  [
    () => kafkaInHooks(hooks, { reset: 'no' }),
    /^The option reset is "no": expected is true or false/,
  ],
  [
    () => kafkaInHooks({ beforeAll }),
    /^The first argument of kafkaInHooks has no beforeAll: first/,
  ],
  [() => kafkaInHooks({ first: beforeAll }), /^The hook each is undefined: expected is a function/],
  [
    () => kafka.produce('orders', { paid: true }),
    /^A record has no field paid: key, .*\{ value: \.\.\. \}$/,
  ],
  [
    () => kafka.produce('orders', { vlaue: 1 }),
    /^A record has no field vlaue: did you mean value\?/,
  ],
  [
    () => kafka.produce('orders', ['a', 'b']),
    /one after another: produce\(topic, \.\.\.records\)\.$/,
  ],
  [() => kafka.produce('orders', { key: 'a' }), 'A record needs a value; null makes a tombstone.'],
  [
    () => kafka.produce('orders', { value: promise }),
    /^The value of a record is a promise: expected/,
  ],
  [() => kafka.produce('orders', { value: 5n }), /^The value of a record is 5: expected/],
  [() => kafka.produce('orders', { value: 'a', timestamp: new Date(0) }), /^timestamp is "1970/],
  [() => kafka.produce('orders', 5), /^A record is 5: expected is text, or an object with a value/],
  [
    () => kafka.produce({ topic: 'orders' }),
    'The topic is {"topic":"orders"}: expected is its name.',
  ],
  [() => kafka.records(), 'The topic is undefined: expected is its name.'],
  [() => kafka.createTopic('a', { partitons: 2 }), /did you mean partitions\?$/],
  [
    () => kafka.waitFor('orders', { timeoutMs: 1 }),
    /^The second argument of waitFor is .* the third/,
  ],
  [() => kafka.waitFor('orders', () => true, 100), /^The options of a wait is 100/],
  [() => kafka.waitFor('orders', () => true, { timeout: 1 }), /did you mean timeoutMs\?$/],
  [
    () => kafka.waitFor('orders', () => true, { timeoutMs: '1s' }),
    /^timeoutMs is "1s": expected is a/,
  ],
  [() => kafka.lag(), 'The group is undefined: expected is its name.'],
  [() => kafka.waitForGroup(['a']), 'The group is ["a"]: expected is its name.'],
  [() => kafka.requests('Produc'), 'There is no request Produc: did you mean Produce?'],
  [() => kafka.stopBroker('1'), /^The broker is "1": expected is a whole number/],
  [() => kafka.moveLeader('orders', '0', 1), /^The partition is "0"/],
  [() => kafka.faults.add(), /^A fault rule is undefined: expected is an object with api, topic/],
  [
    () => kafka.faults.add({ api: 'Fetch', topic: /a/, then: 'hang' }),
    /^topic is \{\}: expected is text/,
  ],
  [() => kafka.clock.advance(1, { session: true }), /has no session: did you mean sessions\?$/],
])('%s', async (call, sentence) => {
  expect(await sentenceOf(call)).toMatch(sentence)
})

test('a function of waitFor that is async would match every record', async () => {
  await kafka.produce('orders', 'a')
  expect(await sentenceOf(() => kafka.waitFor('orders', async () => false))).toMatch(
    'cannot be async',
  )
})

test('numbers are taken for what Kafka writes as text', async () => {
  await kafka.createTopic('short', { config: { 'retention.ms': 1000 } })
  expect(await kafka.records('short')).toEqual([])
})
