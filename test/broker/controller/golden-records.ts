// The metadata log of three nodes of Apache Kafka 4.4 with eligible leader replicas, a record a line, as
// `npx tsx test/tools/eligible.ts --write` wrote it. Bytes are left out: nothing here needs them.
import { readFileSync } from 'node:fs'
import type { MetadataRecord } from '../../../src/broker/controller/records.ts'

export const GOLDEN = 'test/golden/eligible-leaders.jsonl'

export function linesOf(records: readonly MetadataRecord[]): string {
  return records.map((record) => `${JSON.stringify(record)}\n`).join('')
}

export function goldenRecords(): MetadataRecord[] {
  const lines = readFileSync(GOLDEN, 'utf8').trimEnd().split('\n')
  return lines.map((line) => JSON.parse(line) as MetadataRecord)
}
