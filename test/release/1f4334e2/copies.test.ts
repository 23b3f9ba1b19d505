// A dump of 0.12.0 identifies its source only by the cluster ID. Its value has schema ID 1.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { startCluster } from '../../addons/record-files/copy-harness.ts'

const DUMP = readFileSync(new URL('dump.jsonl', import.meta.url), 'utf8')

test('a dump keeps its schema IDs in its own cluster, and only there', async () => {
  const { samsa, records, client } = await startCluster()
  expect((await samsa('produce payments --json', DUMP)).error).toContain('another cluster')
  const { clusterId } = await client.metadata([])
  const own = DUMP.replace(JSON.parse(DUMP).source.cluster, clusterId!)
  expect((await samsa('produce payments --json', own)).code).toBe(0)
  expect((await records('payments')).map(({ value }) => [...value!])).toEqual([[0, 0, 0, 0, 1, 14]])
})
