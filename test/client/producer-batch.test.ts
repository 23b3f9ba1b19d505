import { expect, test } from 'vitest'
import { ProducerBatch } from '../../src/client/producer/producer-batch.ts'

const delivered = () => undefined
const RECORD = { timestamp: 0, key: null, value: null, headers: [] }
const series = (first, length, step = 1) => Array.from({ length }, (_, i) => first + i * step)

test.each([
  ['consecutive tags', series(0, 1000)],
  ['a gap after many consecutive tags', [...series(7, 600), ...series(900, 3000)]],
  ['repeated and falling tags', [4, 4, 6, ...series(-1, 600, -1)]],
  ['records with and without tags', [undefined, 0, 1, undefined, undefined, 2, 9]],
])('keeps %s when batches are joined', (_, tags) => {
  const [first, joined] = [new ProducerBatch(0), new ProducerBatch(0)]
  for (const tag of tags) first.append({ ...RECORD, tag }, delivered)
  joined.appendAll(first)
  for (const tag of tags) joined.append({ ...RECORD, tag }, delivered)
  expect(Array.from(joined.records(), ({ record }) => record.tag)).toEqual([...tags, ...tags])
})
