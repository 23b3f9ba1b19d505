// The same topologies and the same records as in Apache Kafka Streams' own TopologyTestDriver, whose
// answers `npm run golden` wrote into test/golden/streams: every record, store, topic and drop.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { topologies } from './topologies.ts'
import { transcriptFor } from './transcript.ts'

const GOLDEN = path.resolve(import.meta.dirname, '../golden/streams')

test('every topology of Apache Kafka Streams is compared', () => {
  const names = readdirSync(GOLDEN).map((name) => path.basename(name, '.txt'))
  expect(Object.keys(topologies).sort()).toEqual(names.sort())
})

for (const name of Object.keys(topologies)) {
  test(`${name}: what comes out is what comes out of Kafka Streams`, () => {
    const expected = readFileSync(path.join(GOLDEN, `${name}.txt`), 'utf8')
      .trimEnd()
      .split('\n')
    expect(transcriptFor(name, expected)).toEqual(expected)
  })
}
