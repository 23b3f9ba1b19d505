// Tests `samsa produce --generate` with an in-process broker and registry.
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { consume } from '../../../src/cli/consume/command.ts'
import { produce } from '../../../src/cli/produce/command.ts'
import { generatedRecords } from '../../../src/cli/produce/generated-input.ts'
import { openEncoders } from '../../../src/cli/produce/encoders.ts'
import { topics } from '../../../src/cli/topics/command.ts'
import { startBroker } from '../../../src/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { fakeContext } from '../fake-context.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

const idSchema = (bounds) =>
  JSON.stringify({
    properties: { id: { type: 'integer', ...bounds }, n: { enum: [1] } },
    required: ['id'],
  })
const FILES = {
  '/a.proto': 'syntax = "proto3"; message A { string id = 1; string at = 2; string city = 3; }',
  '/key.json': '{"properties":{"id":{"type":"string"}},"required":["id","shard"]}',
  '/bounded.json': idSchema({ minimum: 1, maximum: 999_999 }),
  '/small.json': idSchema({ minimum: 1, maximum: 10 }),
  '/unbounded.json': idSchema({}),
  '/hard.json': '{"properties":{"a":{"type":"string","pattern":"^(?=secret)"}},"required":["a"]}',
}

let kafka: Awaited<ReturnType<typeof startKafka>>
beforeAll(async () => {
  kafka = await startKafka({ schemaRegistry: true })
})
afterAll(() => kafka.stop())

/** Runs a command line in which `@` is replaced by the registry option. */
async function run(
  command: typeof produce,
  line: string,
  more = {},
  servers = kafka.bootstrapServers,
) {
  const context = fakeContext({ network: async () => tcpNetwork(), clock: systemClock(), ...more })
  for (const [path, text] of Object.entries(FILES)) context.addFile(path, text)
  const words = line.replace('@', `--schema-registry ${kafka.schemaRegistryUrl}`).split(' ')
  return {
    code: await command(context, [...words, '-b', servers]),
    ...context.printed,
  }
}

test('sends the same records for the same random seed and start time', async () => {
  const line =
    'same @ --value-schema /a.proto --key-schema /key.json --generate 3 --set city=Rome ' +
    '--set-key shard=4 --start-time 2026-01-01 --random-seed'
  for (const seed of [7, 7, 8])
    expect(await run(produce, `${line} ${seed}`)).toMatchObject({
      code: 0,
      // A slow machine also prints progress.
      error: expect.stringMatching(/^(.* so far\n)*3 records sent to same\n$/),
    })
  const { out } = await run(consume, 'same @ --from-beginning --json')
  const all = out
    .trim()
    .split('\n')
    .map((each) => ({ ...JSON.parse(each), offset: 0 }))
  expect(all.slice(3, 6)).toEqual(all.slice(0, 3))
  expect(new Set(all.map(({ value }) => value.id)).size).toBe(6)
  expect(all[1]).toMatchObject({
    key: { id: all[1].value.id, shard: 4 },
    value: { at: '2026-01-01T00:00:00.001Z', city: 'Rome' },
  })
})

sampledTest(4).each([
  ['bounded.json --key-field id --generate 300', 1],
  ['bounded.json --key-field id --generate 2', 0],
  ['bounded.json --key-field n --generate 300', 0],
  ['bounded.json --key-field id --set id=5 --generate 300', 0],
  ['bounded.json --generate 300', 0],
  ['small.json --key-field id --generate 300', 0],
  ['unbounded.json --key-field id --generate 300', 0],
])('with %s, says %i times that IDs repeat as keys', async (options, count) => {
  const { code, error } = await run(produce, `ids --random-seed 7 --value-schema /${options}`)
  expect([code, error.split('keys repeat').length - 1]).toEqual([0, count])
})

fullTest('rejects a start time only if retention can delete the records', async () => {
  const config = { 'samsa.record.age': 'timestamp' }
  const broker = await startBroker({ memory: true, port: 0, config })
  onTestFinished(() => broker.stop())
  const on = (command, line) => run(command, line, {}, `localhost:${broker.listeners[0].port}`)
  const generate = async (topic, start = '2020-01-01') =>
    (await on(produce, `${topic} --value-schema /a.proto --generate 1500 --start-time ${start}`))
      .error
  await expect(generate('old')).rejects.toThrow(/Nothing was sent.*retention.ms=-1/s)
  expect(await generate('old', '2h')).not.toContain('retention')
  const configs = [
    'retention.ms=-1',
    'cleanup.policy=compact',
    'message.timestamp.type=LogAppendTime',
  ]
  for (const [i, setting] of configs.entries()) {
    await on(topics, `create kept${i} --config ${setting}`)
    expect(await generate(`kept${i} --key-field id`)).toMatch(/^(.* so far\n)*1,?500 records sent/)
  }
})

test('keeps to the rate, and catches up on at most one second after a stall', async () => {
  let now = 0
  const clock = { ...systemClock(), now: () => now, monotonic: () => now }
  const context = fakeContext({ clock, pause: async (ms) => void (now += ms) })
  context.addFile('/a.proto', FILES['/a.proto'])
  const options = { 'value-schema': '/a.proto' }
  const { writers } = await openEncoders(context, {
    topic: 't',
    options,
    impliedRegistry: undefined,
  })
  const fixed = { key: new Map(), value: new Map() }
  const generation = {
    count: 6,
    rate: 2,
    randomSeed: 1,
    startMs: undefined,
    keyField: 'id',
    fixed,
    keysFrom: [],
  }
  const sent = []
  for await (const batch of generatedRecords(context, generation, writers)) {
    sent.push(`${batch.length} at ${now}`)
    if (now === 500) now = 60_000
  }
  expect(sent).toEqual(['1 at 0', '1 at 500', '3 at 60000', '1 at 60500'])
})

test('fails if one --set seems to list several fields', async () => {
  const line = 'commas --value-schema /a.proto --generate 1 --set'
  await expect(run(produce, `${line} city=Rome,id=7`)).rejects.toThrow('repeat --set')
  for (const pair of ['city=Rome,Italy', 'city="Rome,id=7"'])
    expect((await run(produce, `${line} ${pair}`)).error).toMatch(
      /^(.* so far\n)*1 record sent to commas\n$/,
    )
})

test('stops after the first batch that the broker rejects', async () => {
  const line = `large --value-schema /a.proto --generate 5 --set city=${'x'.repeat(2_000_000)}`
  expect(await run(produce, line)).toMatchObject({
    code: 1,
    error: expect.stringMatching(/^samsa: record 1 was not sent.*\n0 records sent to large\n$/),
  })
})

test.each([
  ['--generate 1', 'needs a schema'],
  ['--set a=1', '--set requires --generate'],
  ['@ --generate 1 --json', 'Cannot use --json with --generate'],
  ['@ --generate 1 --set city=New York', "'York'. Put a value with spaces in quotes"],
  ['@ --generate 1 --rate 0', "Invalid value '0' for --rate"],
  ['@ --generate 1 --random-seed 4294967296', 'from 0 to 4294967295'],
  ['@ --generate 1 --set-key a=1', 'requires --key-schema'],
  ['--generate 1 --value-schema /a.proto --key-field di', 'Expected one of: id, at, city'],
  ['--generate 1 --value-schema /hard.json', 'Give it a value with --set a=VALUE.'],
])('rejects %s', async (line, message) => {
  await expect(run(produce, `t ${line}`)).rejects.toThrow(message)
})

test('a filter on the value ignores a numeric key that looks like a schema ID', async () => {
  await run(produce, 'numeric @ --value-schema /a.proto --generate 1 --set city=Rome')
  const value = (await kafka.records('numeric'))[0].valueBytes()
  await kafka.produce('numeric', { key: Buffer.of(...value.subarray(0, 5), 99, 99, 99), value })
  const line = 'numeric @ --from-beginning --format %o --filter value.city=="Rome"'
  expect(await run(consume, line)).toEqual({ code: 0, out: '01', error: '' })
})

fullTest('--keys-from fills a field with the current keys of another topic', async () => {
  const cities = ['Rome', '7', 'Gone'].map((key) => ({ key, value: 'x' }))
  await kafka.produce('cities', ...cities, { key: 'Gone', value: null })
  const line = 'visits @ --value-schema /a.proto --generate 50 --random-seed 1 --keys-from city='
  expect((await run(produce, `${line}cities`)).code).toBe(0)
  const { out } = await run(consume, 'visits @ --from-beginning')
  expect(new Set(out.match(/(?<="city":")\w+/g))).toEqual(new Set(['Rome', '7']))
  await expect(run(produce, `${line}visits`)).rejects.toThrow('has no records with a key')
  await expect(run(produce, `${line}cities --set city=a`)).rejects.toThrow('is set twice')
  await expect(run(produce, `${line}citys`)).rejects.toThrow("'citys', which does not exist")
})

test.each([[' --format kcat', '{"key":"1","payload":"\\u0000\uFFFD"}\n', 'which jq replaces']])(
  'warns about input that was reformatted%s',
  async (options, text, warning) => {
    const input = async function* () {
      yield Buffer.from(text)
    }
    expect((await run(produce, `piped${options}`, { input })).error).toContain(warning)
  },
)

test('--random-seed also repeats the partitions', async () => {
  await kafka.createTopic('wide', 7)
  await run(produce, 'wide @ --value-schema /a.proto --generate 2 --random-seed 1')
  const records = await kafka.records('wide')
  expect(new Set(records.map(({ partition }) => partition))).toEqual(new Set([0, 1]))
})
