import { expect, test } from 'vitest'
import { DumpSources } from '../../../src/addons/record-files/dump-sources.ts'
import { idPrefix } from '../../../src/addons/registry/serde/wire.ts'

const OF_TOPIC = { cluster: 'c', partitions: 1 }
const client = {
  metadata: () => Promise.resolve({ clusterId: 'c', topics: [{ errorCode: 0, topicId: 'r' }] }),
}

test('without fingerprints, the first schema ID decides for the whole batch', async () => {
  let reads = 0
  const record = {
    get key() {
      reads++
      return idPrefix(7)
    },
    value: null,
    headers: [],
  }
  const sources = await new DumpSources(client, undefined).of(OF_TOPIC, [record, record, record])
  expect(sources).toEqual(Array(3).fill({ ...OF_TOPIC, registry: 'r' }))
  expect(reads).toBe(1)
})

test('a batch without schema IDs names no registry', async () => {
  const record = { key: null, value: Buffer.from('plain'), headers: [] }
  expect(await new DumpSources(client, undefined).of(OF_TOPIC, [record])).toEqual([OF_TOPIC])
})
