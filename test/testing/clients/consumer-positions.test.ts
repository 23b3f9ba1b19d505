// Tests which fetch offsets count as positions from before a reset.
import { expect, test } from 'vitest'
import {
  ConsumerPositions,
  OUTDATED_OFFSET,
  readerKey,
} from '../../../src/testing/clients/consumer-positions.ts'

function connect(positions: ConsumerPositions) {
  let isOpen = true
  const connection = { clientId: 'app', isServing: () => isOpen }
  /** Returns whether the offset was accepted. */
  const fetch = (fetchOffset: number) => {
    const partitions = [{ partition: 0, fetchOffset }]
    const request = { topics: [{ topic: 'orders', partitions }] }
    positions.observe({ apiName: 'Fetch', clientId: 'app', connection, request } as never)
    return partitions[0].fetchOffset !== OUTDATED_OFFSET
  }
  return { fetch, close: () => void (isOpen = false) }
}

test('a Fetch for offset 0 that waits across a reset is still the first position', () => {
  const positions = new ConsumerPositions()
  const { fetch } = connect(positions)
  fetch(0)
  positions.markOutdated()
  fetch(1)
  expect(positions.fetchesOf(readerKey('app', 'orders', 0))).toMatchObject([{ first: 0, from: 1 }])
})

test('accepts a seek below the old position, and names it for failure reports', () => {
  const positions = new ConsumerPositions()
  const { fetch } = connect(positions)
  fetch(3)
  positions.markOutdated()
  expect(fetch(2)).toBe(true)
  expect(positions.hint).toContain('Client app continued at orders-0@2')
})

// Each bit says whether the broker sees a new connection before the close of the previous one.
test.each([0, 1, 2, 3, 4, 5, 6, 7])('rewinds a reconnecting consumer only once (%i)', (bits) => {
  const positions = new ConsumerPositions()
  let connection = connect(positions)
  const reconnect = (bit: number, offset: number) => {
    const previous = connection
    if (!(bits & bit)) previous.close()
    const isAccepted = (connection = connect(positions)).fetch(offset)
    previous.close()
    return isAccepted
  }
  connection.fetch(1)
  reconnect(1, 1)
  positions.markOutdated()
  expect(connection.fetch(1)).toBe(false)
  expect([reconnect(2, 0), connection.fetch(1), reconnect(4, 1)]).toEqual([true, true, true])
})

test('rewinds both of two consumers that share a client ID', () => {
  const positions = new ConsumerPositions()
  const [first, second] = [connect(positions), connect(positions)]
  for (const one of [first, second, first]) one.fetch(1)
  positions.markOutdated()
  expect([first.fetch(1), first.fetch(0), first.fetch(1)]).toEqual([false, true, true])
  second.close()
  expect(connect(positions).fetch(1)).toBe(false)
})

test('rejects offset 0 of a seeded topic that was empty while a reset recreated it', () => {
  const positions = new ConsumerPositions()
  connect(positions).fetch(1)
  positions.topicsRecreated(['orders'])
  positions.markOutdated()
  positions.logsRestored(new Map([['orders-0', 1]]))
  expect(connect(positions).fetch(0)).toBe(false)
})
