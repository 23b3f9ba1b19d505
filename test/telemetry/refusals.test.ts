import { expect, test } from 'vitest'
import { MAX_REFUSALS, Refusals } from '../../src/telemetry/refusals.ts'

const CLIENT = { id: 'app', host: '127.0.0.1', software: 'kafkajs 2.2.4' }

function refused(topic: string, more = {}) {
  const of = { error: 'MESSAGE_TOO_LARGE', message: null, api: 'Produce', version: 9 }
  return { ...of, subject: { topic }, client: CLIENT, isUsual: false, ...more }
}

test('counts repeated rejections of the same client and topic in one entry', () => {
  const refusals = new Refusals()
  refusals.add(refused('a'), 1)
  refusals.add(refused('b'), 2)
  refusals.add(refused('a', { subject: { topic: 'a', partition: 3 } }), 3)
  refusals.add(refused('a', { client: { ...CLIENT, id: 'other' } }), 4)
  expect(refusals.list()).toMatchObject([
    { client: { id: 'other' }, count: 1 },
    { subject: { topic: 'a', partition: 3 }, count: 2, firstAt: 1, lastAt: 3 },
    { subject: { topic: 'b' }, count: 1 },
  ])
})

test('keeps the newest entries and evicts routine errors first', () => {
  const refusals = new Refusals()
  refusals.add(refused('first'), 0)
  refusals.add(refused('usual', { isUsual: true }), 1)
  for (let i = 0; i < MAX_REFUSALS - 1; i++) refusals.add(refused(`${i}`), 2 + i)
  const topics = refusals.list().map(({ subject }) => subject.topic)
  expect(topics).toHaveLength(MAX_REFUSALS)
  expect(topics.at(-1)).toBe('first')
  expect(topics).not.toContain('usual')
  refusals.add(refused('last'), 1000)
  expect(refusals.list()).toHaveLength(MAX_REFUSALS)
  expect(refusals.list().at(-1)!.subject.topic).toBe('0')
})

test('truncates long client-supplied strings', () => {
  const refusals = new Refusals()
  const long = 'x'.repeat(10_000)
  refusals.add(refused(long, { message: long, client: { ...CLIENT, id: long } }), 0)
  expect(JSON.stringify(refusals.list()).length).toBeLessThan(2000)
})
