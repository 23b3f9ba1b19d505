// Tests which changes of a setting make the console ask before it saves them.
import { expect, test } from 'vitest'
import { ConsoleHarness, record } from './console-harness.ts'

const HOUR = 3_600_000

/** The topic t has two records that are two hours old, and a new one. */
async function start(settings: Record<string, string> = {}, brokerSettings: string[] = []) {
  const harness = await ConsoleHarness.start(brokerSettings)
  await harness.create('t', 1, settings)
  const now = harness.broker.clock.now()
  const key = Buffer.from('k')
  const records = [2 * HOUR, 2 * HOUR, 0].map((age) => record('v', { key, timestamp: now - age }))
  await harness.produce('t', records)
  const preview = async (name: string, value: string | null, of: object = { topic: 't' }) => {
    const losses = await harness.sendRequest('previewSetting', { ...of, name, value })
    return losses.map(({ topic, message }) => `${topic}: ${message}`).join('\n')
  }
  return { harness, preview }
}

test.each([
  ['retention.ms', '3600', /^t: 3 of 3 records will expire.*Later records expire too/],
  ['retention.ms', `${HOUR}`, /^t: 2 of 3 records will expire.*Later records expire too/],
  ['retention.ms', '-0', /^t: 3 of 3 records will expire.*Later records expire too/],
  ['retention.ms', ' -000 ', /^t: 3 of 3 records will expire.*Later records expire too/],
  ['retention.ms', '+03600', /^t: 3 of 3 records will expire.*Later records expire too/],
  ['retention.bytes', '-0', /oldest records of 1 partition /],
  ['retention.bytes', '-2', /^$/],
  ['cleanup.policy', ' compact , compact', /only the newest record of each key/],
  ['cleanup.policy', 'compacted', /^$/],
  ['retention.bytes', '10', /oldest records of 1 partition /],
  ['cleanup.policy', 'compact', /only the newest record of each key/],
  ['retention.ms', `${3 * HOUR}`, /^$/],
  ['retention.ms', '-1', /^$/],
  ['retention.ms', 'soon', /^$/],
  ['retention.bytes', '100000', /^$/],
  ['segment.ms', '1', /^$/],
])('previews %s=%s', async (name, value, expected) => {
  const { preview } = await start()
  expect(await preview(name, value)).toMatch(expected)
})

test('retention counts on a compacted topic only once its policy includes delete', async () => {
  const { preview } = await start({ 'cleanup.policy': 'compact', 'retention.ms': `${HOUR}` })
  expect(await preview('retention.ms', '1')).toBe('')
  expect(await preview('cleanup.policy', 'compact,delete')).toMatch(/^t: 2 of 3 [^\n]*$/)
  expect(await preview('cleanup.policy', null)).toMatch(/2 of 3/)
})

test.each([
  [[], /^$/],
  [['log.retention.hours=3'], /^$/],
  [['log.retention.hours=1'], /2 of 3/],
])('previews the removal of an override with the broker settings %j', async (set, expected) => {
  const { preview } = await start({ 'retention.ms': '-1' }, set)
  expect(await preview('retention.ms', null)).toMatch(expected)
})

test('a setting of all nodes affects the topics that have records and no override', async () => {
  const { harness, preview } = await start()
  await harness.create('empty', 1)
  await harness.create('own', 1, { 'retention.ms': '-1' })
  await harness.produce('own', [record('v')])
  for (const value of ['3600', '-0'])
    expect(await preview('log.retention.ms', value, {})).toMatch(/^t: 3 of 3 [^\n]*$/)
})

test('a very short retention also counts the records with a future timestamp', async () => {
  const { harness, preview } = await start()
  await harness.produce('t', [record('v', { timestamp: harness.broker.clock.now() + HOUR / 2 })])
  expect(await preview('retention.ms', '3600')).toMatch(/4 of 4/)
})
