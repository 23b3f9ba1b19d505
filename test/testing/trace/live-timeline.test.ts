// The live timeline of a running broker, through the console's calls. Its own clock is virtual.
import { afterEach, beforeEach, expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { silentLogger } from '../../../base/logger.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { ClusterSession } from '../../../src/addons/console/cluster-session.ts'
import type { TimelineInfo } from '../../../src/addons/console/timeline-contract.ts'
import { timelineCalls } from '../../../src/addons/console/timeline.ts'
import { FindingDetectors } from '../../../src/diagnostics/findings/detectors.ts'
import { startBroker } from '../../../src/broker/local-broker.ts'
import { startWithTimeline } from '../../../src/cli/start/timeline.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { Telemetry } from '../../../src/telemetry/telemetry.ts'
import { MAX_UNWATCHED_MS, TIMELINE_LIMITS } from '../../../src/telemetry/timeline.ts'
import { until } from '../../support/until.ts'
import { order, PATIENT, Shop } from './failures.ts'
import { linesOf } from './saved.ts'
import { fullTest } from '../../support/full-test.ts'

let broker, slot, clock: VirtualClock, session: ClusterSession, shop: Shop

beforeEach(async () => {
  clock = new VirtualClock()
  const start = (options) =>
    startBroker({ ...options, onInterceptorSlot: (one) => options.onInterceptorSlot((slot = one)) })
  const overrides = ['listeners=PLAINTEXT://127.0.0.1:0', 'group.initial.rebalance.delay.ms=0']
  broker = await startWithTimeline(clock, start, {
    config: loadConfig({ overrides }),
    memory: true,
    log: silentLogger,
    telemetry: new Telemetry(clock),
    observer: new FindingDetectors(clock),
  })
  const [address] = broker.listeners
  const queryNodes = async (query) => [await broker.report(query)]
  const options = { bootstrap: [address], network: tcpNetwork(), clock: systemClock(), queryNodes }
  session = new ClusterSession(options as never)
  const clientSettings = () => ({ kafkajs: { brokers: [`127.0.0.1:${address.port}`] } })
  shop = new Shop({ clientSettings } as never)
  await send('shop', 0)
})

afterEach(async () => {
  // kafkajs finishes its last fetch before it disconnects.
  const hurry = setInterval(() => slot.completeFetches(), 20)
  await shop.close().finally(() => clearInterval(hurry))
  await session.close()
  await broker.stop()
})

const control = (action) => timelineCalls.controlTimeline(session, { action })
const read = async () => (await timelineCalls.timeline(session)) as TimelineInfo
const lines = async () => linesOf((await read()).timeline)

async function send(clientId: string, id: number, count = 1) {
  const messages = Array.from({ length: count }, () => order(id))
  await (await shop.producer(clientId)).send({ topic: 'orders', messages })
}

test('intercepts requests only while it records, and hides its own clients', async () => {
  expect([(await read()).state, slot.interceptor]).toEqual(['off', null])
  await control('start')
  await control('start')
  await send('shop', 1)
  await send('samsa-console', 2)
  await control('pause')
  expect(slot.interceptor).toBeNull()
  await send('shop', 3)
  await control('start')
  await send('shop', 4)
  expect(await lines()).toEqual([
    'shop write orders-0@1 order-1',
    'Broker gap Recording paused',
    'shop write orders-0@4 order-4',
  ])
  await control('clear')
  await send('shop', 5)
  expect(await lines()).toEqual(['shop write orders-0@5 order-5'])
})

test('shows the deliveries and the group of a consumer that was already waiting', async () => {
  let received = 0
  await shop.consume(() => received++)
  await until('the first record', PATIENT.timeoutMs, async () => received === 1)
  await control('start')
  await send('shop', 1)
  await until('the second record', PATIENT.timeoutMs, async () => received === 2)
  const deliveries = (await read()).timeline.events.filter(({ kind }) => kind === 'delivery')
  expect(deliveries).toMatchObject([{ group: 'billing' }])
})

fullTest('limits the events and their rate, and says what it left out', async () => {
  await control('start')
  await send('shop', 1, TIMELINE_LIMITS.events + 3)
  await send('shop', 2)
  clock.advance(1000)
  await send('shop', 3)
  const { timeline, notices } = await read()
  expect(timeline.events).toHaveLength(TIMELINE_LIMITS.events)
  expect(notices.join()).toMatch(/^Left out: 4 earlier events\..*Left out: 1 request to produce/)
})

test('stops when no page asks for it, and keeps its events', async () => {
  await control('start')
  clock.advance(MAX_UNWATCHED_MS - 1000)
  await control('keep-alive')
  clock.advance(MAX_UNWATCHED_MS - 1000)
  await send('shop', 1)
  clock.advance(1000)
  expect([slot.interceptor, (await read()).state]).toEqual([null, 'unwatched'])
  expect(await lines()).toContain('shop write orders-0@1 order-1')
})

test('does not take a write after a reset for a retry', async () => {
  await control('start')
  for (const _ of [1, 2]) {
    await broker.logs.clear()
    await send('shop', 1)
  }
  expect((await lines()).slice(2)).toEqual([
    'Broker admin Emptied orders',
    'shop write orders-0@0 order-1',
  ])
})

test('does not guess the outcome of a transaction that ended during a pause', async () => {
  const options = { transactionalId: 'checkout', idempotent: true }
  const transaction = await (await shop.producer('shop', options)).transaction()
  await control('start')
  await transaction.send({ topic: 'orders', messages: [order(1)] })
  await control('pause')
  await transaction.commit()
  expect((await read()).timeline.records.map((one) => one.transaction)).toEqual([undefined])
})

test('rejects an unknown action, and explains a standalone console', async () => {
  await expect(control('rewind')).rejects.toThrow('Invalid action "rewind"')
  const { unavailable } = (await timelineCalls.timeline(new ClusterSession({} as never))) as never
  expect(unavailable).toMatch(/only a client/)
})
