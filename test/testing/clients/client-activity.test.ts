// Tests which requests make a reset wait for a client.
import { expect, test } from 'vitest'
import { errors } from '../../../protocol/errors.ts'
import { ConsumerTracker } from '../../../src/diagnostics/consumers/tracker.ts'
import { ClientActivity } from '../../../src/testing/clients/client-activity.ts'
import { LiveClients } from '../../../src/testing/clients/live-clients.ts'

const RECORDS = { responses: [{ partitions: [{ records: Buffer.alloc(1) }] }] }
const LOST = { loseResponse: true }

function harness(library = 'java') {
  const time = { now: 0 }
  const tracker = new ConsumerTracker({ monotonic: () => time.now } as never)
  const clients = new LiveClients(tracker)
  const activity = new ClientActivity({ tracker, libraryOf: () => library } as never, clients)
  const connect = () => {
    const peer = { name: 'shop', clientId: 'shop', library, isOpen: true, readers: [], members: [] }
    clients.observe({ api: { name: 'Metadata' }, request: {} } as never, peer as never, null)
    return peer as never
  }
  const exchange = (peer, name: string, response: object, fault = null) =>
    activity.observe({ apiName: name, request: {} } as never, peer, fault)(response)
  const close = (peer) => {
    Object.assign(peer, { isOpen: false, closedAt: 0 })
    for (const one of tracker.listeners) one.disconnected?.(peer)
  }
  return { activity, connect, exchange, close, time }
}

test.each([
  ['Produce', 'NONE', []],
  ['Produce', 'INVALID_RECORD', []],
  ['Metadata', 'UNKNOWN_TOPIC_OR_PARTITION', []],
  ['Produce', 'NOT_LEADER_OR_FOLLOWER', ['client shop']],
  ['Produce', 'OUT_OF_ORDER_SEQUENCE_NUMBER', ['client shop']],
  ['AddPartitionsToTxn', 'UNKNOWN_TOPIC_OR_PARTITION', ['client shop']],
  ['AddOffsetsToTxn', 'CONCURRENT_TRANSACTIONS', ['client shop']],
])('after a %s response with %s, expects a retry from %j', (api, error, busy) => {
  const { activity, connect, exchange } = harness()
  exchange(connect(), api, { errorCode: errors[error] })
  expect(activity.busy()).toEqual(busy)
})

test.each([
  ['franz-go', ['client shop']],
  ['java', []],
])('if %s closes only its fetch connection, waits for %j', (library, busy) => {
  const { activity, connect, exchange, close } = harness(library)
  const [fetcher, other] = [connect(), connect()]
  exchange(fetcher, 'Fetch', RECORDS)
  close(fetcher)
  expect(activity.busy()).toEqual(busy)
  close(other)
  expect(activity.busy()).toEqual([])
})

test('delivers records to a teardown that waits, and while another consumer works', () => {
  const { activity, connect, exchange } = harness()
  const [working, other] = [connect(), connect()]
  exchange(working, 'Fetch', {}, LOST)
  activity.testEnded()
  activity.faultsEnded()
  expect(activity.withholdsFrom(working)).toBe(true)
  activity.waitStarts()
  expect(activity.withholdsFrom(working)).toBe(false)
  exchange(working, 'Fetch', RECORDS)
  activity.resetStarts(false)
  expect([working, other].map((peer) => activity.withholdsFrom(peer))).toEqual([true, false])
})

test.each([
  ['Produce', 'has failed', LOST, false, true],
  ['Produce', 'has failed and was repeated', LOST, true, false],
  ['Produce', 'is delayed', { delayMs: 1000 }, false, true],
  ['Fetch', 'has failed', LOST, false, true],
  ['Fetch', 'has failed and was repeated', LOST, true, false],
  ['OffsetCommit', 'has failed and was repeated', LOST, true, false],
])('withholds from a teardown only if needed: %s %s', (api, _, fault, isRepeated, isWithheld) => {
  const { activity, connect, exchange } = harness()
  const [faulted, other] = [connect(), connect()]
  exchange(faulted, api, {}, fault)
  exchange(isRepeated ? faulted : other, api, {})
  activity.testEnded()
  activity.faultsEnded()
  exchange(faulted, api, {})
  expect(activity.withholdsFrom(other)).toBe(isWithheld)
})

test('withholds records between the end of an outage and the reset', () => {
  const { activity, connect } = harness()
  activity.testEnded()
  activity.outageEnded()
  expect(activity.withholdsFrom(connect())).toBe(true)
})

test.each(['Produce', 'AddPartitionsToTxn'])('waits while a %s request is in progress', (name) => {
  const { activity, connect } = harness()
  activity.observe({ apiName: name, request: {} } as never, connect(), null)
  expect(activity.busy()).toEqual(['client shop'])
})

test('a group without lag works until it falls silent, whatever other clients do', () => {
  const { activity, connect, exchange, time } = harness('librdkafka')
  const [billing, other] = [connect(), connect()]
  Object.assign(billing, { members: [{ group: 'billing' }] })
  exchange(billing, 'Fetch', RECORDS)
  const isWorkingAt = (now: number) => {
    time.now = now
    exchange(other, 'Produce', {})
    return activity.isWorkingIn('billing')
  }
  expect(activity.isWorkingIn('audit')).toBe(false)
  expect([100, 300, 500].map(isWorkingAt)).toEqual([true, true, false])
})
