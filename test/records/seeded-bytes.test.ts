// A seed's records are stored data: if their bytes changed, a seed that has been applied would
// differ from its topic. seeded-bytes.jsonl has what 0.12.0 made of each case, so never regenerate it.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { load } from '../addons/seed/harness.ts'
import type { Case } from './generator.ts'
import { seedFiles } from './ways-in.ts'

async function seeded({ shape, file }: Case) {
  const { topics } = await load(seedFiles({ ...shape, topic: 't' }, file))
  const [{ key, value, headers, partition, timestamp, keySchema, valueSchema }] =
    topics[0].data.records
  const hex = (bytes: Uint8Array | null) => bytes && Buffer.from(bytes).toString('hex')
  return [
    [hex(key), keySchema?.subject ?? null],
    [hex(value), valueSchema?.subject ?? null],
    headers.map((header) => [header.key, hex(header.value)]),
    partition,
    timestamp,
  ]
}

test('a seed makes the same bytes of a record as 0.12.0', async () => {
  const lines = readFileSync(new URL('seeded-bytes.jsonl', import.meta.url), 'utf8')
    .trim()
    .split('\n')
  expect(lines.length).toBeGreaterThan(100)
  for (const { record, ...given } of lines.map((line) => JSON.parse(line)))
    expect(await seeded(given), JSON.stringify(given)).toEqual(record)
})
