// Tests `samsa consume --filter`.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { consume } from '../../../src/cli/consume/command.ts'
import { parseFilter } from '../../../src/cli/shared/record-filter.ts'
import { produce } from '../../../src/cli/produce/command.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { fakeContext } from '../fake-context.ts'
import { stepUntil, tick } from '../../support/until.ts'

const ORDER = '{"type":"record","name":"Order","fields":[{"name":"amount","type":"long"}]}'
const ORDERS = [5, 150, 7, 300, 101].map((amount, i) => ({ key: `k${i}`, value: { amount } }))

async function withRecords(records, ...produceOptions) {
  const harness = await BrokerHarness.start({ set: ['num.partitions=1'] })
  const step = () => tick().then(() => harness.clock.runTick() || harness.advance(1))
  const until = (isReached) => stepUntil(isReached, Infinity, step)
  const start = (command, words, more = {}) => {
    const { network, clock } = harness
    let isLoaded = false
    const connect = async () => ((isLoaded = true), network)
    const context = fakeContext({ network: connect, clock, ...more })
    context.addFile('/order.avsc', ORDER)
    let isDone = false
    const running = command(context, words).finally(() => (isDone = true))
    const result = async () => {
      const [code] = await Promise.all([running, until(() => isDone)])
      return { code, ...context.printed }
    }
    // Loading the parser takes real time, during which any amount of virtual time can pass.
    return { context, result, loaded: () => until(() => isLoaded) }
  }
  const send = (topic, sent) => {
    const input = async function* () {
      yield Buffer.from(sent.map((record) => `${JSON.stringify(record)}\n`).join(''))
    }
    return start(produce, [topic, '--json', ...produceOptions], { input }).result()
  }
  expect((await send('t', records)).code).toBe(0)
  const filter = (...words) =>
    start(consume, ['t', '--from-beginning', '--filter', ...words]).result()
  return { filter, send, start, until }
}

test('prints the first N records that JavaScript would select', async () => {
  const record = fc.record({
    key: fc.option(fc.constantFrom('a', 'Ab', 'c')),
    value: fc.option(fc.record({ n: fc.nat(9), city: fc.constantFrom('Zürich', 'Oslo') })),
  })
  const records = await fc.sample(record, { seed: 1, numRuns: 200 })
  const { filter } = await withRecords(records)
  const cases = {
    'value.n > 4 && key != null': ({ key, value }) => value?.n > 4 && key !== null,
    'value == null': ({ value }) => value === null,
    'offset % 7 == 3': (_, offset) => offset % 7 === 3,
    '/^a/i.test(key)': ({ key }) => key === 'a' || key === 'Ab',
    ZÜRICH: ({ value }) => value?.city === 'Zürich',
    ab: ({ key }) => key === 'Ab',
    '"n": 3': ({ value }) => value?.n === 3,
  }
  for (const [text, selects] of Object.entries(cases)) {
    const offsets = records.flatMap((one, offset) => (selects(one, offset) ? [`${offset} `] : []))
    expect(offsets.length).toBeGreaterThan(3)
    for (const max of [3, 1000]) {
      const out = offsets.slice(0, max).join('')
      const result = await filter(text, '--format', '%o ', '-n', `${max}`)
      expect(result, text).toEqual({ code: 0, out, error: '' })
    }
  }
})

test('matches decoded values, and decoded keys that it does not print', async () => {
  const schemas = ['--value-schema', '/order.avsc', '--key-schema', '/order.avsc']
  const records = ORDERS.map(({ value }, amount) => ({ key: { amount }, value }))
  const { filter } = await withRecords(records, ...schemas)
  expect((await filter('value.amount > 100', '-n', '1', ...schemas)).out).toBe('{"amount":150}\n')
  expect((await filter('key.amount == 2', ...schemas)).out).toBe('{"amount":7}\n')
  expect((await filter('300', ...schemas)).out).toBe('{"amount":300}\n')
})

test('explains a mistyped field, and an expression that was searched as text', async () => {
  const { filter } = await withRecords(ORDERS)
  expect(await filter('value.amout > 100')).toEqual({
    code: 0,
    out: '',
    error: 'samsa: None of the scanned records has value.amout.\n',
  })
  expect((await filter('amount > 100')).error).toContain('The filter was searched as text.')
  expect((await filter('amount > 100', '--filter-as', 'text')).error).toBe('')
})

test('explains a missing field while it follows several topics, and stops after N matches', async () => {
  const { send, start, until } = await withRecords(ORDERS)
  await send('u', ORDERS)
  const words = ['t', 'u', '--from-beginning', '-f', '-n', '1', '--filter', 'value.paid']
  const { context, result } = start(consume, words)
  await until(() => context.printed.error !== '')
  await send('u', [...ORDERS, { value: { paid: 1 } }, { value: { paid: 2 } }])
  expect(await result()).toEqual({
    code: 0,
    out: '{"paid":1}\n',
    error: 'samsa: None of the scanned records has value.paid.\n',
  })
})

test.each([
  ['/(a+)+b/.test(value)', false],
  ["value.match('(a+)+b')", false],
  ['value.amount > 1', true],
])('leaves Ctrl-C to the system only if it could block: %s', async (text, expected) => {
  const { start } = await withRecords(ORDERS)
  let isHandled = false
  const stopSignal = () => new Promise(() => (isHandled = true))
  await start(consume, ['t', '--from-beginning', '--filter', text], { stopSignal }).result()
  expect(isHandled).toBe(expected)
})

test.each([
  [['--filter', 'a', '--group', 'g'], 'Cannot use --filter with --group'],
  [['--filter', ''], 'must not be empty'],
  [['--filter-as', 'text'], 'requires --filter'],
  [['--filter', 'a', '--filter-as', 'jq'], 'expected text or expression'],
  [['--filter', 'value.a = 1'], 'use == to compare values. To search for it as text'],
  [['--filter', 'value.a || process.exit(1)'], 'unknown method exit()'],
  [['--filter', "value.constructor.constructor('1')()"], 'only methods can be called'],
  [['--filter', 'value.a); (value.b'], 'syntax error'],
])('rejects %j before it connects', async (words, message) => {
  await expect(consume(fakeContext(), ['t', ...words])).rejects.toMatchObject({
    exitCode: 2,
    message: expect.stringContaining(message),
  })
})

test.each([
  [true, false, '2 of 2 records matched so far\n3 of 3 records matched\n'],
  [true, true, '3 of 3 records matched\n'],
  [false, false, ''],
])('shows progress (terminal: %s, following: %s)', async (isErrorTerminal, follow, expected) => {
  const context = fakeContext({ isErrorTerminal })
  const filter = (await parseFilter(context, { filter: 'a' }, follow))!
  for (let batch = 0; batch < 3; batch++) {
    await context.pause(1000)
    filter.matches({ value: Buffer.from('a') } as never)
    filter.showProgress()
  }
  filter.finish()
  expect(context.printed.error).toBe(expected)
})

test('continues after a record whose field cannot be converted for a comparison', async () => {
  const { filter } = await withRecords([{ value: { a: { toString: 1 } } }, { value: { a: 2 } }])
  expect(await filter('value.a > 1')).toEqual({
    code: 0,
    out: '{"a":2}\n',
    error: 'samsa: 1 record had another type than value.a > 1 needs.\n',
  })
})

test('explains the wait if it follows a topic in which nothing has matched', async () => {
  const { send, start, until } = await withRecords(ORDERS)
  const words = ['t', '--from-beginning', '-f', '-n', '1', '--filter', 'refund']
  const { context, result } = start(consume, words)
  await until(() => context.printed.error !== '')
  await send('t', [{ value: 'refund' }])
  expect(await result()).toEqual({
    code: 0,
    out: 'refund\n',
    error: '0 of 5 records matched so far. Waiting for a match until Ctrl-C.\n',
  })
})

test('points to --from-beginning although records arrive that do not match', async () => {
  const { send, start, until } = await withRecords(ORDERS)
  const { context, result, loaded } = start(consume, ['t', '-n', '1', '--filter', 'refund'])
  await loaded()
  const startMs = context.clock.monotonic()
  await until(() => context.clock.monotonic() > startMs + 300)
  await send('t', ORDERS)
  await until(() => context.clock.monotonic() > startMs + 1500)
  await send('t', [{ value: 'refund' }])
  expect((await result()).error).toContain('Use --from-beginning')
})
