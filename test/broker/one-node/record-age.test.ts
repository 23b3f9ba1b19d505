// Tests which time retention goes by.
import { expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { BrokerHarness, DATA } from '../../support/broker-harness.ts'
import { createTopic, offsetAt, produceDraft } from '../../support/requests.ts'
import { TxnProducer } from '../../support/txn-producer.ts'

const HOUR_MS = 3_600_000
const MAX_TIMESTAMP = -3
const SEGMENT = `${DATA}/t-0/00000000000000000000.log`

async function withRecord(ageMs: number, ...set: string[]): Promise<BrokerHarness> {
  const harness = await BrokerHarness.start({ set: ['log.retention.hours=2', ...set] })
  createTopic(harness.link(), 't')
  const record = { key: null, value: Buffer.from('v'), timestamp: harness.clock.now() - ageMs }
  harness.link().sendRequest(Produce, 9, produceDraft('t', buildBatch([record], {})))
  return harness
}

function isKeptAfter(harness: BrokerHarness, ms: number): boolean {
  harness.advance(ms)
  return harness.parts!.partitions.get('t', 0)!.log.logStartOffset === 0
}

test('the development profile keeps an old record for retention.ms, also after a restart', async () => {
  const harness = await withRecord(1000 * HOUR_MS)
  expect(isKeptAfter(harness, HOUR_MS / 2)).toBe(true)
  await harness.stop()
  await harness.start()
  expect([isKeptAfter(harness, HOUR_MS), isKeptAfter(harness, HOUR_MS)]).toEqual([true, false])
})

test('without shortcuts, an old record is deleted at once', async () => {
  const harness = await withRecord(1000 * HOUR_MS, 'samsa.shortcuts=false')
  expect(isKeptAfter(harness, HOUR_MS / 2)).toBe(false)
})

test.each([1, 2 ** 42])('a copy with the file time %d keeps the arrival time', async (mtimeMs) => {
  const harness = await withRecord(1000 * HOUR_MS)
  harness.advance(HOUR_MS)
  await harness.stop()
  harness.memory.setModifiedTime(SEGMENT, mtimeMs)
  await harness.start()
  expect([isKeptAfter(harness, HOUR_MS / 2), isKeptAfter(harness, HOUR_MS)]).toEqual([true, false])
})

test('a retention check stores the arrival time, so that a crash does not extend it', async () => {
  const harness = await withRecord(1000 * HOUR_MS)
  harness.advance(HOUR_MS)
  harness.crash()
  harness.memory.setModifiedTime(SEGMENT, 1)
  await harness.start()
  expect([isKeptAfter(harness, HOUR_MS / 2), isKeptAfter(harness, HOUR_MS)]).toEqual([true, false])
})

test("a transaction marker has the broker's time, as in Apache Kafka", async () => {
  const harness = await BrokerHarness.start({ set: ['transaction.state.log.num.partitions=1'] })
  const link = harness.link()
  createTopic(link, 't')
  const producer = new TxnProducer(link, 'x')
  producer.findCoordinator()
  harness.advance(1000)
  producer.init()
  producer.run('t', ['v'], true)
  const marker = { offset: 1, timestamp: harness.clock.now() }
  expect(offsetAt(link, 't', MAX_TIMESTAMP)).toMatchObject(marker)
  expect(offsetAt(link, 't', marker.timestamp)).toMatchObject(marker)
})
