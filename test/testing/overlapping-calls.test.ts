import { expect, test } from 'vitest'
import { createKafka, startKafka } from '../../src/testing/index.ts'
import { freePorts } from '../support/port.ts'

test('overlapping calls of start() share one broker', async () => {
  await using kafka = createKafka({ port: await freePorts(1), topics: { orders: 1 } })
  const start = () => kafka.start().then(() => kafka.records('orders'))
  expect(await Promise.all([start(), start()])).toEqual([[], []])
})

test('a second call of stop() resolves only when the first has finished', async () => {
  const kafka = await startKafka()
  const first = kafka.stop().then(() => 'first')
  const second = kafka.stop().then(() => new Promise((resolve) => setImmediate(resolve, 'second')))
  expect(await Promise.race([first, second])).toBe('first')
})
