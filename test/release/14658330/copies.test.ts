// A dump and an export of 0.11.0 name no source, and load as they did in that release. Both are of
// a topic with 3 partitions, whose Avro keys had schema ID 2 and whose values had ID 1.
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { committedOffsets } from '../../../src/client/admin/group-offsets.ts'
import { startCluster } from '../../addons/record-files/copy-harness.ts'
import { fakeContext } from '../../cli/fake-context.ts'

const read = (name: string) => readFileSync(fileURLToPath(new URL(name, import.meta.url)), 'utf8')
const EXPORTED = [
  'seed.yaml',
  'records/payments.jsonl',
  'schemas/payments-key.v1.avsc',
  'schemas/payments-value.v1.avsc',
]
/** The partition and the key's number of each record. */
const PLACES = [
  [0, 2],
  [0, 5],
  [1, 1],
  [1, 3],
  [1, 6],
  [2, 4],
]

test('a dump keeps its bytes and partitions, in any cluster', async () => {
  const { samsa, records } = await startCluster()
  await samsa('topics create payments --partitions 6')
  expect((await samsa('produce payments --json', read('dump.jsonl'))).code).toBe(0)
  const copies = await records('payments')
  expect(copies.map(({ partition, key }) => [partition, ...key!])).toEqual(
    PLACES.map(([partition, id]) => [partition, 0, 0, 0, 0, 2, 2 * id]),
  )
  expect([...copies[0].value!]).toEqual([0, 0, 0, 0, 1, 0x90, 3])
})

test('an export keeps its partitions and offsets, although its keys get another ID', async () => {
  const { samsa, records, client, url } = await startCluster()
  const { fs, addFile } = fakeContext()
  for (const name of EXPORTED) addFile(`/seed/${name}`, read(`export/${name}`))
  expect((await samsa(`seed /seed --schema-registry ${url}`, '', { fs })).code).toBe(0)
  expect((await records('payments')).map(({ partition, key }) => [partition, ...key!])).toEqual(
    PLACES.map(([partition, id]) => [partition, 0, 0, 0, 0, 1, 2 * id]),
  )
  const offsets = (await committedOffsets(client, 'billing')).get('payments')!
  expect([...offsets.values()]).toEqual([1, 1, 1])
})

test('the fingerprint that later dumps have for the same schema stays valid', async () => {
  const { samsa, records, register, url } = await startCluster()
  await register('other', { schema: '"int"' })
  await register('pay', { schema: read('export/schemas/payments-value.v1.avsc') })
  // The start of the SHA-256 of the JSON array ["AVRO", NORMALIZED_SCHEMA, []].
  const source = { cluster: 'other', partitions: 1, valueSchema: 'a954df44609ec3ca' }
  const line = JSON.stringify({ value: { base64: 'AAAAAAGQAw==' }, source })
  await samsa(`produce payments --json --schema-registry ${url}`, line)
  expect([...(await records('payments'))[0].value!]).toEqual([0, 0, 0, 0, 2, 0x90, 3])
})
