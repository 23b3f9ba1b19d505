// A copy into another partition count uses the hash that the source's keys prove.
import { describe, expect, test } from 'vitest'
import { type Partitioner, PARTITIONERS, partitionOfKey } from '../../../src/client/index.ts'
import { fakeContext } from '../../cli/fake-context.ts'
import { type Cluster, importFile, startCluster } from './copy-harness.ts'

const KEYS = Array.from({ length: 40 }, (_, i) => `k${i}`)
const AMBIGUOUS = KEYS.find(
  (key) =>
    partitionOfKey(key, 3) === partitionOfKey(key, 3, 'crc32') &&
    partitionOfKey(key, 5) !== partitionOfKey(key, 5, 'crc32'),
)!

function dumpOf(keys: string[], hash: Partitioner): string {
  const source = { cluster: 'other', partitions: 3 }
  const recordOf = (key: string) => ({
    partition: partitionOfKey(key, 3, hash),
    key,
    value: 'v',
    source,
  })
  return keys.map((key) => `${JSON.stringify(recordOf(key))}\n`).join('')
}

async function target(): Promise<Cluster> {
  const cluster = await startCluster(false)
  await cluster.samsa('topics create t --partitions 5')
  return cluster
}

async function expectPlaced({ records }: Cluster, hash: Partitioner, count: number) {
  const copies = await records('t')
  expect(copies).toHaveLength(count)
  expect(
    copies.filter(({ key, partition }) => partitionOfKey(key!, 5, hash) !== partition),
  ).toEqual([])
}

const ROUTES: Record<string, (cluster: Cluster, text: string) => Promise<string>> = {
  pipe: async ({ samsa }, text) => (await samsa('produce t --json', text)).error,
  file: async ({ samsa }, text) => (await samsa('produce t --json', text, { isFile: true })).error,
  console: (cluster, text) => importFile(cluster.console(false), 't', text).then(() => '', String),
  async seed({ samsa }, text) {
    const { fs, addFile } = fakeContext()
    addFile('/seed/t.jsonl', text)
    addFile('/seed/seed.yaml', 'topics: { t: { partitions: 5, records: t.jsonl } }')
    return (await samsa('seed /seed', '', { fs })).error
  },
}

describe.each(Object.entries(ROUTES))('a copy by %s', (route, copy) => {
  test.each(PARTITIONERS)('finds %s after an ambiguous key', async (hash) => {
    const cluster = await target()
    const printed = await copy(cluster, dumpOf([AMBIGUOUS, ...KEYS], hash))
    await expectPlaced(cluster, hash, KEYS.length + 1)
    if (route === 'pipe' || route === 'file')
      expect(printed).toMatch(RegExp(`${hash}[^]*--partitioner`))
  })

  test('stops if no hash fits', async () => {
    const cluster = await target()
    expect(await copy(cluster, dumpOf(KEYS, 'crc32') + dumpOf(KEYS, 'fnv1a'))).toMatch(
      /None of the hashes[^]*partitioner/,
    )
    const sent =
      KEYS.length +
      KEYS.findIndex((key) => partitionOfKey(key, 3, 'crc32') !== partitionOfKey(key, 3, 'fnv1a'))
    await expectPlaced(cluster, 'crc32', route === 'pipe' ? sent : 0)
  })
})

test('--partitioner overrides the evidence', async () => {
  const cluster = await target()
  await cluster.samsa(
    'produce t --json --partitioner fnv1a',
    dumpOf(KEYS, 'crc32') + dumpOf(KEYS, 'murmur2'),
  )
  await expectPlaced(cluster, 'fnv1a', 2 * KEYS.length)
})

test('late evidence decides for a file, and stops a pipe', async () => {
  const text = dumpOf([...Array<string>(4100).fill(AMBIGUOUS), ...KEYS], 'crc32')
  const cluster = await target()
  await ROUTES['file']!(cluster, text)
  await expectPlaced(cluster, 'crc32', 4140)
  expect(await ROUTES['pipe']!(await target(), text)).toMatch(
    /Stopped before line 41[^]*--partitioner crc32/,
  )
})
