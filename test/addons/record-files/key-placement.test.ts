// A copy into another partition count uses the hash that the source's keys prove.
import { describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { copyRecords } from '../../../src/addons/console/copy.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import {
  type Partitioner,
  PARTITIONERS,
  partitionOfKey,
  produce,
} from '../../../src/client/index.ts'
import { fakeContext } from '../../cli/fake-context.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { sampleOf } from '../../support/sample.ts'
import { type Cluster, importFile, startCluster } from './copy-harness.ts'

const KEYS = Array.from({ length: 40 }, (_, i) => `k${i}`)
const AMBIGUOUS = KEYS.find(
  (key) =>
    partitionOfKey(key, 3) === partitionOfKey(key, 3, 'crc32') &&
    partitionOfKey(key, 5) !== partitionOfKey(key, 5, 'crc32'),
)!

function lineOf(key: string, partition: number, more: object = {}): string {
  const source = { cluster: 'other', partitions: 3 }
  return `${JSON.stringify({ partition, key, value: 'v', source, ...more })}\n`
}

function dumpOf(keys: string[], hash: Partitioner, more?: object): string {
  return keys.map((key) => lineOf(key, partitionOfKey(key, 3, hash), more)).join('')
}

async function target(partitions = 5): Promise<Cluster> {
  const cluster = await startCluster(false)
  await cluster.samsa(`topics create t --partitions ${partitions}`)
  return cluster
}

/** Writes the dump's records into the topic that they came from. */
async function fillSource({ samsa, client }: Cluster, text: string): Promise<void> {
  await samsa('topics create source --partitions 3')
  const records = text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  await produce(
    client,
    'source',
    records.map(({ key, value, partition, timestamp }) => ({
      key: Buffer.from(key),
      value: Buffer.from(value),
      partition,
      timestamp,
    })),
  )
}

async function expectPlaced({ records }: Cluster, hash: Partitioner, count: number) {
  const copies = await records('t')
  expect(copies).toHaveLength(count)
  expect(
    copies.filter(({ key, partition }) => partitionOfKey(key!, 5, hash) !== partition),
  ).toEqual([])
}

const option = (hash?: Partitioner) => (hash ? `--partitioner ${hash}` : '')

async function seed({ samsa }: Cluster, fs, topic: object, partitioner?: Partitioner) {
  const topics = { t: { ...topic, partitions: 1, partitioner } }
  writeFile(fs, '/seed/seed.yaml', Buffer.from(JSON.stringify({ topics })))
  return (await samsa('seed /seed', '', { fs })).error
}

/** Each route copies into the topic t, and returns its notices and errors. */
const ROUTES: Record<
  string,
  (cluster: Cluster, text: string, hash?: Partitioner) => Promise<string>
> = {
  pipe: async ({ samsa }, text, hash) =>
    (await samsa(`produce t --json ${option(hash)}`, text)).error,
  file: async ({ samsa }, text, hash) =>
    (await samsa(`produce t --json ${option(hash)}`, text, { isFile: true })).error,
  import: (cluster, text, hash) =>
    importFile(cluster.console(false), 't', text, hash).then(() => '', String),
  async clone(cluster, text, partitioner) {
    await fillSource(cluster, text)
    const request = { from: 'source', to: 't', partitioner }
    const lines = copyRecords(cluster.console(false), request, new AbortController().signal)
    return Array.fromAsync(lines).then(() => '', String)
  },
  seed(cluster, text, hash) {
    const { fs, addFile } = fakeContext()
    addFile('/seed/t.jsonl', text)
    return seed(cluster, fs, { records: 't.jsonl' }, hash)
  },
  async export(cluster, text, hash) {
    const { fs } = fakeContext()
    await fillSource(cluster, text)
    await cluster.samsa('export /seed --topic source', '', { fs })
    const { source } = parse(readFile(fs, '/seed/seed.yaml')!.toString()).topics
    return seed(cluster, fs, source, hash ?? source.partitioner)
  },
}

describe.each(sampleOf(Object.entries(ROUTES), 3))('a copy by %s', (route, copy) => {
  sampledTest(3).each(PARTITIONERS)('finds %s after an ambiguous key', async (hash) => {
    const cluster = await target()
    const printed = await copy(cluster, dumpOf([AMBIGUOUS, ...KEYS], hash))
    await expectPlaced(cluster, hash, KEYS.length + 1)
    if (route === 'pipe' || route === 'file')
      expect(printed).toMatch(RegExp(`${hash}[^]*--partitioner`))
  })

  test('learns nothing from an empty key', async () => {
    const cluster = await target()
    await copy(cluster, [0, 1, 2].map((at) => lineOf('', at)).join('') + dumpOf(KEYS, 'crc32'))
    await expectPlaced(cluster, 'crc32', KEYS.length + 3)
  })

  test('needs no hash for one partition', async () => {
    const cluster = await target(1)
    expect(await copy(cluster, KEYS.map((key) => lineOf(key, 0)).join(''))).not.toMatch(/hash/)
    expect((await cluster.records('t')).map(({ key }) => String(key))).toEqual(KEYS)
  })

  test('uses a declared hash, and leaves the newest value of a key last', async () => {
    const cluster = await target()
    const timestamp = Date.now()
    const old = KEYS.map((key) => lineOf(key, partitionOfKey(key, 2), { value: 'old', timestamp }))
    const added = dumpOf(KEYS, 'murmur2', { value: 'new', timestamp: timestamp + 1 })
    await copy(cluster, old.join('') + added, 'fnv1a')
    await expectPlaced(cluster, 'fnv1a', 2 * KEYS.length)
    const last = new Map(
      (await cluster.records('t')).map(({ key, value }) => [String(key), String(value)]),
    )
    expect(new Set(last.values())).toEqual(new Set(['new']))
  })

  test('stops if no hash fits', async () => {
    const cluster = await target()
    expect(await copy(cluster, dumpOf(KEYS, 'crc32') + dumpOf(KEYS, 'fnv1a'))).toMatch(
      /None of the hashes[^]*(partitioner|Key hash)/,
    )
    const sent =
      KEYS.length +
      KEYS.findIndex((key) => partitionOfKey(key, 3, 'crc32') !== partitionOfKey(key, 3, 'fnv1a'))
    await expectPlaced(cluster, 'crc32', route === 'pipe' ? sent : 0)
  })
})

fullTest('late evidence decides for a file, and stops a pipe', async () => {
  const text = dumpOf([...Array<string>(4100).fill(AMBIGUOUS), ...KEYS], 'crc32')
  const cluster = await target()
  await ROUTES['file']!(cluster, text)
  await expectPlaced(cluster, 'crc32', 4140)
  expect(await ROUTES['pipe']!(await target(), text)).toMatch(
    /Stopped before line 41[^]*--partitioner crc32/,
  )
})
