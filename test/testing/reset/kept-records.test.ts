// Tests the records that declareCurrentTopics() keeps.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startKafka } from '../../../src/testing/index.ts'

async function started(options = {}) {
  const kafka = await startKafka(options)
  onTestFinished(() => kafka.stop())
  return kafka
}

const valuesOf = async (kafka, topic) => (await kafka.records(topic)).map(({ value }) => value)

test.each([1, 3])('each reset restores the kept records (%i brokers)', async (brokers) => {
  const kafka = await started({ brokers })
  await kafka.createTopic('status', 3)
  await kafka.produce('status', { key: 'a', value: 'up', headers: { by: 'app' }, partition: 2 })
  const before = await kafka.records('status')
  await kafka.declareCurrentTopics({ keepRecords: true })
  for (let round = 0; round < 2; round++) {
    await kafka.produce('status', 'from a test')
    await kafka.declareCurrentTopics()
    await kafka.reset()
    expect(await kafka.records('status')).toEqual(before)
  }
  await kafka.declareTopics({ status: 3 }, { keepRecords: true })
  await kafka.reset()
  expect(await kafka.records('status')).toEqual(before)
  await kafka.declareTopics({ status: 3 })
  await kafka.reset()
  expect(await kafka.records('status')).toEqual([])
})

test("keeping records does not duplicate the seed's", async () => {
  const seed = mkdtempSync(path.join(tmpdir(), 'samsa-seed-'))
  onTestFinished(() => rmSync(seed, { recursive: true }))
  writeFileSync(path.join(seed, 'seed.yaml'), 'topics: { orders: { records: orders.csv } }')
  writeFileSync(path.join(seed, 'orders.csv'), 'value\na\nb\n')
  const kafka = await started({ seed })
  await kafka.produce('orders', 'c')
  await kafka.declareCurrentTopics({ keepRecords: true })
  await kafka.reset()
  expect(await valuesOf(kafka, 'orders')).toEqual(['a', 'b', 'c'])
})

test('rejects a misspelled option', async () => {
  const kafka = await started()
  await expect(kafka.declareCurrentTopics({ keepRecord: true } as never)).rejects.toThrow(
    'did you mean keepRecords?',
  )
})

test('concurrent declarations of the same topic both succeed', async () => {
  const kafka = await started()
  await Promise.all([kafka.declareTopics({ pages: 1 }), kafka.declareTopics({ pages: 1 })])
  expect(await kafka.records('pages')).toEqual([])
})
