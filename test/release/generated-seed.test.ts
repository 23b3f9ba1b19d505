// A seed with generated records, a data directory whose broker was killed while it loaded that
// seed, and the commands and fixture methods that use its schema. See write-seeded.ts.
import path from 'node:path'
import { startKafka } from 'samsa/testing'
import { expect, test } from 'vitest'
import { begin, run } from '../support/command-line.ts'
import { sampledTest } from '../support/full-test.ts'
import { recordedPath, releasesWith, scratchCopy } from './recorded.ts'

/** This release has a seed of its own, which 6f18e020/seed.test.ts tests. */
const WITHOUT_GENERATED_RECORDS = '6f18e020'
const seed = recordedPath('7c5f95ad', 'seed')
const KEYS = [...Array(1000).fill('north'), ...Array(5).fill('south')]

async function consumed(topic: string, ...options: string[]) {
  const lines = await run(['consume', topic, '--from-beginning', ...options])
  return lines
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))
}

test('a reset restores the same generated records', async () => {
  await using kafka = await startKafka({ seed })
  const values = async () => (await kafka.records('readings')).map((one) => one.decoded())
  const seeded = await values()
  expect(seeded).toEqual(KEYS.map((sensor) => ({ sensor, time: expect.any(String) })))
  const value = { sensor: 'east', time: '2020-01-01T00:00:00.123Z' }
  await kafka.produce('readings', { value, valueSchema: 'readings-value' })
  expect(await values()).toEqual([...seeded, value])
  await kafka.reset()
  expect(await values()).toEqual(seeded)
})

test('produce repeats generated records, and consume filters them', async () => {
  await using kafka = await startKafka({ schemaRegistry: true, topics: { readings: 1 } })
  const target = ['-b', kafka.bootstrapServers, '--schema-registry', kafka.schemaRegistryUrl]
  const produce = ['produce', 'readings', '--value-schema', path.join(seed, 'reading.avsc')]
  const generate = ['--generate', '2', '--random-seed', '7', '--start-time', '2026-01-01']
  for (const sensor of ['west', 'east', 'west']) {
    await run([...produce, ...generate, '--set', `sensor=${sensor}`, ...target])
  }
  const west = await consumed('readings', '--filter', "value.sensor == 'west'", ...target)
  expect(west.map(({ sensor }) => sensor)).toEqual(Array(4).fill('west'))
  expect(west.slice(2)).toEqual(west.slice(0, 2))
  expect(await consumed('readings', '--filter', 'east', ...target)).toHaveLength(2)
})

sampledTest(2).each(
  releasesWith('interrupted').filter((commit) => commit !== WITHOUT_GENERATED_RECORDS),
)('generating that %s left unfinished resumes without gaps or duplicates', async (commit) => {
  const seed = recordedPath(commit, 'seed')
  const data = scratchCopy(commit, 'interrupted/data')
  const { context, ended } = begin(['start', '--seed', seed, '--data-dir', data, '--port', '0'])
  try {
    const ready = /\] started[\s\S]*?(localhost:\d+)/
    await expect.poll(() => context.printed.out, { timeout: 100_000 }).toMatch(ready)
    const target = ['-b', ready.exec(context.printed.out)![1]!]
    const records = await consumed('readings', '--json', ...target)
    expect(records.map(({ key }) => key)).toEqual(KEYS)
    expect(await run(['groups', 'list', ...target])).not.toContain('_samsa-seeding')
  } finally {
    context.signal('SIGTERM')
    expect(await ended).toBe(0)
  }
})
