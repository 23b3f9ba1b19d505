// The commands that work on many topics send a number of requests that does not depend on them.
import { afterEach, beforeEach, expect, test } from 'vitest'
import { BrokerHarness } from '../support/broker-harness.ts'
import { append, createTopic } from '../support/requests.ts'
import { run as runTool } from './kafka-tools/run-tool.ts'
import { run } from './run-client-command.ts'

const NAMES = Array.from({ length: 30 }, (_, i) => `t${String(i).padStart(2, '0')}`)

let harness: BrokerHarness
let requests: string[] = []

beforeEach(async () => {
  const arrived = ({ apiName }) => {
    requests.push(apiName)
    return null
  }
  harness = await BrokerHarness.start({ interceptor: { arrived } })
  const link = harness.link()
  for (const [i, name] of NAMES.entries()) {
    createTopic(link, name, { partitions: 2 })
    append(link, name, Array(i + 1).fill('x'))
  }
  requests = []
})
afterEach(() => harness.stop())

const countsOf = (...apis: string[]) =>
  apis.map((api) => requests.filter((one) => one === api).length)
const lines = (line: (name: string, index: number) => string) => NAMES.map(line).join('')

test('topics empty sends one DeleteRecords request', async () => {
  const { out } = await run(harness, `topics empty ${NAMES.join(' ')} t00`)
  expect(out).toBe(`${lines((name) => `emptied ${name}\n`)}emptied t00\n`)
  expect(countsOf('Metadata', 'DeleteRecords')).toEqual([1, 1])
  expect(await runTool(harness, 'offsets --time earliest --partitions 0')).toBe(
    lines((name, i) => `${name}:0:${i + 1}\n`),
  )
})

test('kafka-delete-records sends one request, and prints each outcome in its place', async () => {
  const partitions = [
    { topic: 'missing', partition: 0, offset: 1 },
    { topic: 't29', partition: 1, offset: 5 },
    ...NAMES.map((topic, offset) => ({ topic, partition: 0, offset })),
    { topic: 't00', partition: 2, offset: 0 },
  ]
  const words = 'delete-records --offset-json-file /file.json'
  const printed = await runTool(harness, words, { file: { partitions } })
  expect(printed.split('\n').slice(2, -1)).toEqual([
    expect.stringMatching(/missing-0\terror: .*UnknownTopicOrPartition/),
    expect.stringMatching(/t29-1\terror: .*OffsetOutOfRange/),
    ...NAMES.map((name, i) => `partition: ${name}-0\tlow_watermark: ${i}`),
    expect.stringMatching(/t00-2\terror: .*UnknownTopicOrPartition/),
  ])
  expect(countsOf('Metadata', 'DeleteRecords')).toEqual([2, 1])
})

test('topics describe shares its requests between the topics', async () => {
  await run(harness, 'topics alter t07 --config retention.ms=70000000')
  requests = []
  const { out } = await run(harness, 'topics describe')
  const counts = Array.from(out.matchAll(/^(t\d+) .*\n(.*retention.*\n)?.*count (\d+)$/gm))
  expect(counts.map(([, name, config, count]) => [name, config, Number(count)])).toEqual(
    NAMES.map((name, i) => [name, i === 7 ? '  retention.ms=70000000\n' : undefined, i + 1]),
  )
  expect(countsOf('Metadata', 'ListOffsets', 'DescribeConfigs')).toEqual([1, 2, 1])
})

test('kafka-get-offsets sends one ListOffsets request', async () => {
  expect(await runTool(harness, 'offsets')).toBe(
    lines((name, i) => `${name}:0:${i + 1}\n${name}:1:0\n`),
  )
  expect(countsOf('ListOffsets')).toEqual([1])
})

test('both commands that reset a group share the lookups of its topics', async () => {
  const topics = NAMES.map((name) => `--topic ${name}:0`).join(' ')
  const { out } = await run(harness, `groups reset g ${topics} --to-latest --json`)
  expect(JSON.parse(out).partitions.map(({ offset }) => offset)).toEqual(NAMES.map((_, i) => i + 1))
  expect(countsOf('ListOffsets')).toEqual([2])
  requests = []
  const reset = 'groups --reset-offsets --group g --all-topics --shift-by -1 --dry-run --export'
  const rows = (await runTool(harness, reset)).trim().split('\n')
  expect(rows.toSorted()).toEqual(NAMES.map((name, i) => `${name},0,${i}`))
  expect(countsOf('ListOffsets')).toEqual([2])
  expect(countsOf('Metadata')[0]).toBeLessThan(5)
})
