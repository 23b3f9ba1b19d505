// Tests the simulation's checker for violations of share group guarantees.
import { beforeEach, expect, test } from 'vitest'
import { ShareLedger, type ShareLedgerOptions } from '../../src/simulation/checks/share-ledger.ts'

const LOCK_MS = 1000
const partition = { leaderEpoch: 1, log: { logEndOffset: 8 } }
const node = { parts: { partitions: { localReplica: () => partition } } }
const image = { leader: 1, leaderEpoch: 1 }

let now: number
let complaints: string[]
let ledger: ShareLedger

beforeEach(() => {
  now = 0
  complaints = []
  Object.assign(partition, { leaderEpoch: 1 })
  Object.assign(image, { leader: 1, leaderEpoch: 1 })
  const cluster = {
    clock: { monotonic: () => now },
    node: () => node,
    wellSince: () => 0,
    metadata: { topicsByName: new Map([['t', { partitions: [image] }]]) },
  }
  ledger = new ShareLedger({
    cluster: cluster as unknown as ShareLedgerOptions['cluster'],
    topic: 't',
    lockMs: LOCK_MS,
    deliveryCountLimit: 3,
    onlyCommitted: true,
    beginsAtEnd: false,
    broken: (what) => complaints.push(what),
  })
})

/** Delivers record 7 to a member. */
function give(stay, count = 1): void {
  const query = ledger.trackFetch(stay, [0])
  now += 10
  ledger.delivered(query, [{ partition: 0, offset: 7, count, isRecord: true }])
}

function say(stay, said): void {
  const fates = [{ partition: 0, offset: 7, acknowledgeType: said }]
  ledger.speaks(stay, fates)
  ledger.settled(fates, new Set([0]))
  now += 10
}

test('a record may be redelivered after its lock expires or its member leaves', () => {
  const [a, b, c] = [ledger.begin(1), ledger.begin(1), ledger.begin(1)]
  give(a)
  now += LOCK_MS
  give(b, 2)
  ledger.end(b)
  give(c, 3)
  expect(complaints).toEqual([])
})

test('reports a record that has two owners', () => {
  const [a, b] = [ledger.begin(1), ledger.begin(1)]
  give(a)
  give(b, 2)
  expect(complaints).toEqual(['t-0: record 7 was delivered while its previous lock was still held'])
})

test.each(['accept', 'reject'])(
  'reports a record that is redelivered after a confirmed %s',
  (said) => {
    const a = ledger.begin(1)
    give(a)
    say(a, said)
    partition.leaderEpoch = image.leaderEpoch = 2
    give(ledger.begin(1), 2)
    expect(complaints).toEqual([
      't-0: record 7 was redelivered after it had been accepted or rejected',
    ])
  },
)

test('allows a former leader to redeliver an accepted record', () => {
  const a = ledger.begin(1)
  give(a)
  say(a, 'accept')
  image.leaderEpoch = 2
  give(ledger.begin(1), 2)
  expect(complaints).toEqual([])
})

test('delivery counts rise up to the limit, but a new leader may lose unpersisted counts', () => {
  const a = ledger.begin(1)
  give(a)
  say(a, 'release')
  partition.leaderEpoch = image.leaderEpoch = 2
  give(a)
  say(a, 'release')
  expect(complaints).toEqual([])
  give(a)
  say(a, 'release')
  give(a, 4)
  expect(complaints).toEqual([
    't-0: record 7 was delivered twice with delivery count 1',
    't-0: record 7 has delivery count 4, above the limit of 3',
  ])
})

const storedAt = (offset) => [[{ offset, key: 'k', value: 'v', isAborted: false }]]
const startsAt = (startOffset) => ledger.written(0, { startOffset, stateBatches: [] })

function loseResponses(count): void {
  for (let i = 0; i < count; i++) {
    const stay = ledger.begin(1)
    ledger.trackFetch(stay, [0])
    ledger.end(stay)
  }
}

test('an unaccepted record is missing unless it has reached the delivery limit', () => {
  give(ledger.begin(1))
  loseResponses(1)
  startsAt(8)
  const complaint =
    'v (t-0, offset 7) was never accepted or rejected, and was delivered only 1 times'
  expect(ledger.missing(storedAt(7))).toBe(complaint)
})

test('lost responses count as possible deliveries only for records available at that time', () => {
  startsAt(7)
  loseResponses(3)
  now += 10_000
  give(ledger.begin(1))
  startsAt(9)
  expect([6, 7, 8].map((offset) => ledger.missing(storedAt(offset)))).toEqual([
    'v (t-0, offset 6) was never accepted or rejected, and was delivered only 0 times',
    undefined,
    'v (t-0, offset 8) was never accepted or rejected, and was delivered only 0 times',
  ])
})

test('a record whose acknowledgement was rejected is missing until it is persisted as done', () => {
  const a = ledger.begin(1)
  give(a)
  ledger.speaks(a, [{ partition: 0, offset: 7, acknowledgeType: 'accept' }])
  startsAt(7)
  expect(ledger.missing(storedAt(7))).toBe(
    'v (t-0, offset 7) is not finished and is not being delivered',
  )
  const batch = { firstOffset: 7, lastOffset: 7, deliveryState: 2, deliveryCount: 1 }
  ledger.written(0, { startOffset: 7, stateBatches: [batch] })
  expect(ledger.missing(storedAt(7))).toBeUndefined()
})
