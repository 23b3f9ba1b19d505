// Tests where a consumer counts as having begun to read after a reset.
import { expect, test } from 'vitest'
import { ConsumerPositions, readerKey } from '../../../src/testing/clients/consumer-positions.ts'

test('a Fetch for offset 0 that waits across a reset is still the first position', () => {
  const positions = new ConsumerPositions()
  const connection = { isServing: () => true }
  const fetch = (fetchOffset: number) => {
    const request = { topics: [{ topic: 'orders', partitions: [{ partition: 0, fetchOffset }] }] }
    positions.observe({ api: { name: 'Fetch' }, clientId: 'app', connection, request } as never)
  }
  fetch(0)
  positions.markOutdated()
  fetch(1)
  expect(positions.fetchesOf(readerKey('app', 'orders', 0))).toMatchObject([{ first: 0, from: 1 }])
})
