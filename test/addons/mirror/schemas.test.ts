import { expect, test } from 'vitest'
import { errors } from '../../../protocol/errors.ts'
import { append, createTopic, readAll } from '../../support/requests.ts'
import { MirrorHarness } from './mirror-harness.ts'

const WITH_ID = '\0\0\0\0\x07a'
const REFUSAL = /^Skipping topic orders: its values have schema IDs.*with --exclude _schemas/

async function sourceWith(topics: Record<string, string>) {
  const setup = await MirrorHarness.withSource()
  const ids = new Map<string, string>()
  for (const [topic, value] of Object.entries(topics)) {
    ids.set(topic, createTopic(setup.there, topic))
    append(setup.there, topic, [value])
  }
  const copied = (topic: string) => setup.bench.served((link) => readAll(link, topic))
  return { ...setup, ids, copied }
}

test('copies the schemas with any selection, unless they are excluded', async () => {
  const { bench, copied } = await sourceWith({ orders: WITH_ID, _schemas: 'schema' })
  const without = await bench.once('--topic', 'orders*', '--exclude', '_*')
  expect(without.printed()).toContain('Copied: 1 topic')
  const run = await bench.once('--topic', 'orders*')
  expect([without.outcome, run.outcome]).toEqual([0, 0])
  expect(without.printed() + run.printed()).not.toContain('WARN')
  expect(await copied('_schemas')).toEqual(['schema'])
})

test.each(['{"id":7}', '\0\0\0\x07', '\0\0\x01\x7f1234'])(
  'the value %j needs no schemas',
  async (value) => {
    const { bench } = await sourceWith({ orders: value })
    const run = await bench.once()
    expect([run.outcome, run.printed().includes('WARN')]).toEqual([0, false])
  },
)

test('refuses records with schema IDs if the source hides its schemas, until told otherwise', async () => {
  const { bench, copied } = await sourceWith({ orders: WITH_ID })
  expect((await bench.once()).outcome).toMatch(REFUSAL)
  expect(await copied('orders')).toEqual([])
  expect((await bench.once('--exclude', '_schemas')).outcome).toBe(0)
  expect(await copied('orders')).toEqual([WITH_ID])
})

test('without the Read permission for the schemas, only topics that need them fail', async () => {
  const topics = { orders: WITH_ID, notes: 'text', _schemas: 'schema' }
  const { bench, hooks, ids } = await sourceWith(topics)
  const errorCode = errors.TOPIC_AUTHORIZATION_FAILED
  hooks.intervene = ({ api }) => ({
    response(response) {
      if (api.name !== 'Fetch') return response
      const { responses } = response as { responses: { topicId: string; partitions: object[] }[] }
      const denied = responses.map(({ topicId, partitions }) => ({
        topicId,
        partitions: partitions.map((one) =>
          topicId === ids.get('_schemas') ? { ...one, errorCode } : one,
        ),
      }))
      return { ...(response as object), responses: denied }
    },
  })
  const plain = await bench.once('--topic', 'notes')
  expect([plain.outcome, plain.printed().includes('WARN')]).toEqual([0, false])
  const { outcome } = await bench.once('--topic', 'orders')
  expect(outcome).toMatch(REFUSAL)
  expect(outcome).toContain('the Read permission is missing')
})

test('after a local registration, new records with schema IDs need --overwrite', async () => {
  const { bench, there, copied } = await sourceWith({
    orders: WITH_ID,
    notes: 'a',
    _schemas: 'old',
  })
  await bench.once()
  await bench.served((here) => append(here, '_schemas', ['mine']))
  append(there, '_schemas', ['theirs'])
  append(there, 'orders', [WITH_ID])
  append(there, 'notes', ['b'])
  expect((await bench.once('--topic', 'notes')).outcome).toBe(0)
  expect((await bench.once('--topic', 'orders')).outcome).toMatch(/schema IDs.*--overwrite/)
  expect([await copied('_schemas'), await copied('orders')]).toEqual([['old', 'mine'], [WITH_ID]])
  const run = await bench.once('--topic', 'orders', '--overwrite')
  expect(run.printed()).toMatch(/WARN.*locally registered schema/)
  expect(await copied('_schemas')).toEqual(['old', 'theirs'])
  expect(await copied('orders')).toHaveLength(2)
})
