// Runs the same topologies and records as Apache Kafka Streams' TopologyTestDriver, and compares
// every record, store, topic and dropped record. `npm run golden` recorded the expected results in
// test/golden/streams.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { topologies } from './topologies.ts'
import { transcriptFor } from './transcript.ts'

const GOLDEN = path.resolve(import.meta.dirname, '../../golden/streams')

test('every recorded Apache Kafka Streams topology is compared', () => {
  const names = readdirSync(GOLDEN).map((name) => path.basename(name, '.txt'))
  expect(Object.keys(topologies).sort()).toEqual(names.sort())
})

for (const name of Object.keys(topologies)) {
  test(`${name}: the output matches Kafka Streams`, () => {
    const expected = readFileSync(path.join(GOLDEN, `${name}.txt`), 'utf8')
      .trimEnd()
      .split('\n')
    expect(transcriptFor(name, expected)).toEqual(expected)
  })
}

test('opens no sliding window after a record that was too late for its own window', () => {
  const records = ['0\t-\tk', '19\t-\tk', '27\t-\tx', '26\t-\tk', '45\t-\tk']
  const input = records.map((record) => `> a\t${record}`)
  const lines = transcriptFor('sliding-count', input)
  expect(lines.slice(-3, -1)).toEqual([input.at(-1), '< out\t45\tk@20..45\t2'])
})

test('an outer join counts two buffered records with one key and timestamp separately', () => {
  const records = ['a\t142\tx\tl', 'a\t144\tl\tz', 'b\t145\tk\tl', 'b\t145\tk\tx', 'a\t153\ty\ty']
  const input = [...records, 'a\t154\tl\tk', 'a\t159\tl\tk'].map((record) => `> ${record}`)
  const lines = transcriptFor('stream-outer-join', input)
  expect(lines.slice(-3, -1)).toEqual([input.at(-1), '< out\t144\tl\tz/null'])
})
