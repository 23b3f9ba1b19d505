// The fixture features that 57bc89de added, as a suite of that release uses them. Do not change
// this file.
import { readFileSync } from 'node:fs'
import { startKafka } from 'samsa/testing'
import { expect, test } from 'vitest'
import { scratchDirectory } from '../../support/samsa-process.ts'

test('the hazard malformed puts truncated JSON before the first record', async () => {
  await using kafka = await startKafka({ topics: { orders: 1 } })
  kafka.hazards.add('malformed', { topic: 'orders', spareGroups: ['t*'], spareReaders: ['out'] })
  await kafka.produce('orders', { value: { cups: 3 } })
  expect(await kafka.waitFor('orders', ({ value }) => value === '{"cups":3}')).toMatchObject({
    offset: 1,
  })
})

test('a trace shows the failing line', async () => {
  await using kafka = await startKafka({ trace: scratchDirectory() })
  const failedAt = { file: 'pay.test.js', line: 7, code: 'payTwice()' }
  const file = await kafka.trace.save({ failure: 'Paid twice', failedAt })
  expect(readFileSync(file, 'utf8')).toContain('payTwice()')
})
