// Tests that a fixture of Vitest's `test.extend` is set-up if it outlives a test.
import { beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { useKafka } from '../../../src/testing/vitest.ts'

const kafka = useKafka({ topics: ['prices', 'stock', 'orders', 'visits'] })
const valuesOf = async (topic: string) => (await kafka.records(topic)).map(({ value }) => value)
const producing =
  (topic: string) =>
  // oxlint-disable-next-line no-empty-pattern -- Vitest reads fixture names from this parameter.
  async ({}, use: (topic: string) => Promise<void>) => {
    await kafka.produce(topic, 'tea')
    await use(topic)
  }
const it = test.extend<{ prices: string; stock: string; orders: string }>({
  prices: [producing('prices'), { scope: 'file' }],
  stock: [producing('stock'), { scope: 'file' }],
  orders: producing('orders'),
})

describe('in the first block that needs a fixture', () => {
  beforeAll(() => kafka.produce('visits', 'block'))
  beforeEach(() => kafka.produce('visits', 'each'))

  it.for([1, 2])('only the fixture of the file is set-up (%i)', async (_, { prices, orders }) => {
    expect([await valuesOf(prices), await valuesOf(orders)]).toEqual([['tea'], ['tea']])
    expect(await valuesOf('visits')).toEqual(['block', 'each'])
    await kafka.produce(prices, 'of a test')
  })
})

describe('in the set-up of a block', () => {
  beforeAll(() => kafka.produce('visits', 'before'))
  it.beforeAll(({ stock }) => kafka.produce('visits', stock))

  it.for([1, 2])('the rest of that set-up stays (%i)', async () => {
    expect(await valuesOf('stock')).toEqual(['tea'])
    expect(await valuesOf('visits')).toEqual(['before', 'stock'])
  })
})

it('the records of the fixtures outlast those blocks', async ({ prices, stock }) => {
  const found = await Promise.all([prices, stock, 'orders', 'visits'].map(valuesOf))
  expect(found).toEqual([['tea'], ['tea'], [], []])
})
