// Tests how transaction markers are sent to scripted partition leaders.
import { expect, test } from 'vitest'
import { Deadlines } from '../../../../base/deadlines.ts'
import { VirtualClock } from '../../../../base/virtual-clock.ts'
import { errors } from '../../../../protocol/errors.ts'
import { TransactionMarkerChannelManager } from '../../../../src/broker/coordinator/txn/marker-channel-manager.ts'

/** Commits a transaction on the partitions that `leaders` lists. A deleted one has no entry. */
function committing(leaders: (number | undefined)[]) {
  const clock = new VirtualClock()
  const deadlines = new Deadlines(clock)
  const writes = []
  const events: string[] = []
  const manager = new TransactionMarkerChannelManager({
    clock,
    deadlines,
    leaderOf: (_, index) => leaders[index],
    write: (request, done) => writes.push({ ...request, done }),
    note: (line) => events.push(line),
  })
  const producer = { transactionalId: 'a', producerId: 1, producerEpoch: 0, clientVersion: 2 }
  const partitions = [{ topic: 't', partitions: [...leaders.keys()] }]
  manager.send({ ...producer, isCommit: true, partitions }, { partition: 0, leaderEpoch: 1 }, () =>
    events.push('written'),
  )
  const respond = (errorCode = 0) => writes.shift().done(() => errorCode)
  return { clock, deadlines, manager, writes, events, respond }
}

test('sends one request to each leader, skips deleted partitions, and waits for all', () => {
  const { clock, writes, events, respond } = committing([0, 1, 0, undefined])
  expect(writes).toMatchObject([
    { brokerId: 0, partitions: [{ partitions: [0, 2] }] },
    { brokerId: 1 },
  ])
  respond()
  expect(events).toEqual([])
  respond()
  clock.advance(1000)
  expect(events).toEqual(['written'])
})

test('sets no retry timer while there is nothing to retry', () => {
  const { deadlines, respond } = committing([1])
  expect(deadlines.size()).toBe(0)
  respond(errors.NOT_ENOUGH_REPLICAS)
  expect(deadlines.size()).toBe(1)
})

test('a partition that gets a leader waits for the request in flight to that broker', () => {
  const leaders = [1, -1]
  const { clock, writes, events, respond } = committing(leaders)
  leaders[1] = 1
  clock.advance(100)
  respond()
  expect([writes, events]).toEqual([[], []])
  clock.advance(100)
  respond()
  expect(events).toEqual(['written'])
})

test.each(['INVALID_PRODUCER_EPOCH', 'TRANSACTION_COORDINATOR_FENCED'] as const)(
  'gives up after %s',
  (error) => {
    const { clock, writes, events, respond } = committing([1])
    respond(errors[error])
    clock.advance(1000)
    expect([writes, events]).toEqual([[], [expect.stringContaining(`returned ${error}`)]])
  },
)

test('a coordinator that has resigned neither retries nor warns', () => {
  const { clock, manager, writes, events, respond } = committing([1, 2])
  respond(errors.NOT_ENOUGH_REPLICAS)
  manager.resigned(0)
  clock.advance(15_000)
  respond(errors.NOT_ENOUGH_REPLICAS)
  expect([writes, events]).toEqual([[], []])
})

test.each([
  [-1, 'LEADER_NOT_AVAILABLE'],
  [0, 'NOT_ENOUGH_REPLICAS'],
] as const)('with leader %i, warns once after 15 seconds of %s', (leader, error) => {
  const { clock, writes, events, respond } = committing([leader])
  if (writes.length > 0) respond(errors[error])
  const counts = [14_900, 100, 100].map((ms) => {
    clock.advance(ms)
    if (writes.length > 0) respond(errors[error])
    return events.length
  })
  expect([counts, events]).toEqual([[0, 1, 1], [expect.stringContaining(error)]])
})

test('does not warn of a first failure after the process was suspended', () => {
  const { clock, events, respond } = committing([0])
  clock.advance(25_000)
  respond(errors.NOT_LEADER_OR_FOLLOWER)
  clock.advance(100)
  respond()
  expect(events).toEqual(['written'])
})
