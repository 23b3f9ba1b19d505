// The fixture features that aa8a4389 added, as a suite of that release uses them. Do not change
// this file.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { startKafka } from 'samsa/testing'
import { expect, test } from 'vitest'
import { scratchDirectory } from '../../support/samsa-process.ts'

test('a reset restores the records that were declared', async () => {
  await using kafka = await startKafka({ topics: { prices: 1 } })
  await kafka.produce('prices', { key: 'tea', value: '3', headers: [['unit', 'cup']] })
  await kafka.declareCurrentTopics({ keepRecords: true })
  await kafka.produce('prices', 'later')
  await kafka.reset()
  expect(await kafka.records('prices')).toMatchObject([{ key: 'tea', value: '3' }])
})

test('a trace is saved in the folder of the trace option', async () => {
  const trace = scratchDirectory()
  await using kafka = await startKafka({ topics: { orders: 1 }, trace })
  await kafka.produce('orders', 'tea')
  kafka.trace.note('ordered')
  const file = await kafka.trace.save({ title: 'One order' })
  expect(path.dirname(file)).toBe(trace)
  expect(readFileSync(file, 'utf8')).toContain('One order')
})
