import { expect, onTestFinished, test } from 'vitest'
import { startKafka } from '../../src/testing/index.ts'
import { commitOffset } from './commit-offset.ts'

test.each([1, 3])('the fixture works with samsa.like=3.6 (brokers: %i)', async (brokers) => {
  const config = { 'samsa.like': '3.6' }
  const kafka = await startKafka({ brokers, config, topics: { t: 1 }, schemaRegistry: true })
  onTestFinished(() => kafka.stop())
  const request = { method: 'POST', body: JSON.stringify({ schema: '"int"' }) }
  const registered = await fetch(`${kafka.schemaRegistryUrl}/subjects/a/versions`, request)
  expect(await registered.json()).toMatchObject({ id: 1 })
  await kafka.produce('t', 'a', 'b')
  await commitOffset(kafka, 'g', 't', 1)
  expect(kafka.requests('OffsetCommit')).toMatchObject([{ version: 8 }])
  expect(await kafka.lag('g')).toBe(1)
  await kafka.reset()
  expect(await kafka.records('t')).toEqual([])
})
