// A seed folder written for 6f18e020, and a data directory whose broker that release killed while it
// loaded the seed. The seed must load the same way, and seeding must resume.
import path from 'node:path'
import { startKafka } from 'samsa/testing'
import { expect, test } from 'vitest'
import { begin, run } from '../../support/command-line.ts'
import { fullTest } from '../../support/full-test.ts'
import { scratchDirectory } from '../../support/samsa-process.ts'
import { scratchCopy } from '../recorded.ts'

const seed = path.join(import.meta.dirname, 'seed')
const FIRST = 1_577_836_800_000
const READINGS = Array.from({ length: 1000 }, (_, index) => `${index + 1}\n`).join('')

async function recordsOf(at: string, topic: string, ...more: string[]) {
  const lines = await run(['consume', topic, '--from-beginning', '-b', at, '--json', ...more])
  const records = lines
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))
  return records.toSorted((one, other) => one.timestamp - other.timestamp)
}

async function expectSeeded(at: string): Promise<void> {
  expect(await recordsOf(at, 'orders')).toMatchObject([
    { partition: 0, key: 'alice', value: '{"item":"book","price":12.50}', timestamp: FIRST },
    { partition: 0, key: 'bob', value: 'text', headers: [['source', 'web']] },
    { partition: 0, key: null, value: { base64: 'AP8=' }, timestamp: FIRST + 2000 },
    { partition: 2, key: 'carol', value: null, timestamp: FIRST + 3000 },
  ])
  expect(await recordsOf(at, 'customers')).toMatchObject([
    { key: '007', value: '{"name": "Zoë"}', timestamp: FIRST },
    { key: '008', value: '' },
    { key: '009', value: null },
  ])
  expect(await run(['consume', 'readings', '--from-beginning', '-b', at])).toBe(READINGS)
}

test('the seed loads in a fixture, and again after a reset', async () => {
  await using kafka = await startKafka({ seed })
  await kafka.produce('orders', 'from a test')
  await kafka.reset()
  await expectSeeded(kafka.bootstrapServers)
  const registry = ['--schema-registry', kafka.schemaRegistryUrl]
  const prices = await run([
    'consume',
    'prices',
    '--from-beginning',
    '-b',
    kafka.bootstrapServers,
    ...registry,
  ])
  expect(prices).toBe('{"euros":3}\n')
  const config = await fetch(`${kafka.schemaRegistryUrl}/config/price`)
  expect(await config.json()).toMatchObject({ compatibilityLevel: 'FULL' })
})

fullTest('an export of the seeded broker is a seed with the same records', async () => {
  const exported = path.join(scratchDirectory(), 'exported')
  await using first = await startKafka({ seed })
  const registry = ['--schema-registry', first.schemaRegistryUrl]
  await run(['export', exported, '-b', first.bootstrapServers, '--max', '1000', ...registry])
  await using second = await startKafka({ seed: exported })
  await expectSeeded(second.bootstrapServers)
})

fullTest(
  'seeding that the release left unfinished resumes without gaps or duplicates',
  async () => {
    const data = scratchCopy('6f18e020', 'interrupted/data')
    const { context, ended } = begin(['start', '--seed', seed, '--data-dir', data, '--port', '0'])
    try {
      const ready = /\] started[\s\S]*?(localhost:\d+)/
      await expect.poll(() => context.printed.out, { timeout: 100_000 }).toMatch(ready)
      const at = ready.exec(context.printed.out)![1]!
      await expectSeeded(at)
      const groups = await run(['groups', 'list', '-b', at])
      expect(groups).toContain('billing')
      expect(groups).not.toContain('_samsa-seeding')
    } finally {
      context.signal('SIGTERM')
      expect(await ended).toBe(0)
    }
  },
)
