// Tests retention on a complete broker: scheduling, ordering, time slicing and crash safety.
import { describe, expect, test, vi } from 'vitest'
import { FsError } from '../../../storage/fs/fs-error.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import { Deadlines } from '../../../base/deadlines.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { Retention } from '../../../src/broker/partition/retention.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { errors } from '../../../protocol/errors.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { START_TIME } from '../../support/batches.ts'
import { BrokerHarness, DATA } from '../../support/broker-harness.ts'
import { BROKER, changeConfig, DELETE, SET } from '../../support/configs.ts'
import type { RawLink } from '../../support/raw-link.ts'
import {
  append,
  createTopic,
  fetchDraft,
  fetched,
  newTopic,
  offsetAt,
  produced,
  produceDraft,
  read,
  sendFetch,
} from '../../support/requests.ts'
import type { BrokerEvent } from '../../../src/telemetry/broker-event.ts'
import { fullTest } from '../../support/full-test.ts'

const MINUTE = 60_000

function dropBefore(link: RawLink, topic: string, offset: number) {
  const topics = [{ name: topic, partitions: [{ partitionIndex: 0, offset }] }]
  return link.sendRequest(DeleteRecords, 2, { topics, timeoutMs: 1000 }).topics[0]!.partitions[0]!
}

async function rolled(bench: BrokerHarness, link: RawLink, topic: string, values: string[]) {
  for (const value of values) {
    append(link, topic, [value])
    await bench.settled(bench.broker().logs.roll(topic))
  }
}

test('reports rolled and deleted segments with their causes', async () => {
  const events: BrokerEvent[] = []
  const bench = await BrokerHarness.start({ onEvent: (event) => events.push(event) })
  const link = bench.link()
  createTopic(link, 'old', { configs: { 'retention.ms': '1' } })
  createTopic(link, 'big', { configs: { 'segment.bytes': '1048576', 'retention.bytes': '1' } })
  events.length = 0
  append(link, 'old', ['a'])
  for (let i = 0; i < 3; i++) append(link, 'big', ['x'.repeat(600_000)])
  dropBefore(link, 'big', 1)
  bench.advance(MINUTE)
  expect(events).toMatchObject([
    { kind: 'segment-rolled', partition: 'big-0', offset: 1, cause: 'segment.bytes' },
    { kind: 'segment-rolled', partition: 'big-0', offset: 2, cause: 'segment.bytes' },
    { kind: 'segments-deleted', partitions: ['big-0'], segments: 1, cause: 'log-start' },
    { kind: 'segment-rolled', partition: 'old-0', offset: 1, cause: 'requested' },
    { kind: 'segments-deleted', partitions: ['old-0'], segments: 1, cause: 'retention.ms' },
    { kind: 'segments-deleted', partitions: ['big-0'], segments: 1, cause: 'retention.bytes' },
  ])
  // The listener describes these events, so the broker does not log them a second time.
  expect(bench.lines.filter((line) => line.includes('retention deleted'))).toEqual([])
})

describe('the retention check', () => {
  test('first runs 30 seconds after startup, and then every five minutes', async () => {
    const bench = await BrokerHarness.start()
    const link = bench.link()
    createTopic(link, 'short', { configs: { 'retention.ms': '1' } })
    append(link, 'short', ['a'])
    bench.advance(29_900)
    expect(offsetAt(link, 'short', -2).offset).toBe(0)
    bench.advance(200)
    expect(offsetAt(link, 'short', -2).offset).toBe(1)
    expect(bench.lines.filter((line) => line.includes('retention'))).toEqual([
      expect.stringMatching(/^INFO +retention deleted 1 segment \(\d+ bytes\) from short$/),
    ])
    append(link, 'short', ['b'])
    bench.advance(5 * MINUTE - 1000)
    expect(offsetAt(link, 'short', -2).offset).toBe(1)
    bench.advance(1000)
    expect(offsetAt(link, 'short', -2).offset).toBe(2)
    append(link, 'short', ['c'])
    bench.advance(5 * MINUTE)
    expect(offsetAt(link, 'short', -2).offset).toBe(3)
  })

  test('obeys log.retention.check.interval.ms and log.initial.task.delay.ms', async () => {
    const set = ['log.retention.check.interval.ms=1000', 'log.initial.task.delay.ms=100']
    const bench = await BrokerHarness.start({ set: [...set, 'log.retention.ms=1'] })
    const link = bench.link()
    createTopic(link, 'short')
    append(link, 'short', ['a'])
    bench.advance(150)
    expect(offsetAt(link, 'short', -2).offset).toBe(1)
    append(link, 'short', ['b'])
    bench.advance(1000)
    expect(offsetAt(link, 'short', -2).offset).toBe(2)
  })
})

describe('consumers', () => {
  test('waiting at a deleted offset get OFFSET_OUT_OF_RANGE', async () => {
    const bench = await BrokerHarness.start()
    const link = bench.link()
    createTopic(link, 'short', { configs: { 'retention.ms': '1000' } })
    append(link, 'short', ['a'])
    append(link, 'short', ['b'])
    const waiting = bench.link()
    const sent = sendFetch(waiting, 'short', { offset: 0, minBytes: 1 << 20, maxWaitMs: 60_000 })
    bench.advance(2000)
    expect(sent.response).toBeUndefined()
    await bench.settled(bench.broker().logs.retain('short'))
    bench.settle()
    expect(fetched(sent.response).errorCode).toBe(errors.OFFSET_OUT_OF_RANGE)
    const before = fetched(link.sendRequest(Fetch, 12, fetchDraft('short', { offset: 1 })))
    expect(before).toMatchObject({ errorCode: errors.OFFSET_OUT_OF_RANGE })
    expect(offsetAt(link, 'short', -2).offset).toBe(2)
  })
})

describe('retention settings', () => {
  test('changed at any level apply from the next check', async () => {
    const bench = await BrokerHarness.start()
    const link = bench.link()
    createTopic(link, 'a')
    createTopic(link, 'b', { configs: { 'cleanup.policy': 'compact', 'retention.ms': '1' } })
    append(link, 'a', ['x'])
    bench.advance(10_000)
    const retain = async () => (await bench.settled(bench.broker().logs.retain())).segments
    expect(await retain()).toBe(0)
    const ofBroker = { type: BROKER, operation: SET }
    changeConfig(link, '', 'log.retention.ms', { ...ofBroker, text: '60000' })
    expect(await retain()).toBe(0)
    changeConfig(link, '1', 'log.retention.ms', { ...ofBroker, text: '1000' })
    expect(await retain()).toBe(1)
    append(link, 'a', ['y'])
    changeConfig(link, 'a', 'retention.ms', { operation: SET, text: '-1' })
    bench.advance(10_000)
    expect(await retain()).toBe(0)
    changeConfig(link, 'a', 'retention.ms', { operation: DELETE })
    expect(await retain()).toBe(1)
  })
})

describe('a failure while deleting records', () => {
  for (const survival of ['written', 'synced'] as const) {
    test(`a crash right after the DeleteRecords response restores no records (${survival})`, async () => {
      const bench = await BrokerHarness.start()
      const link = bench.link()
      createTopic(link, 'letters', { configs: { 'flush.messages': '1' } })
      await rolled(bench, link, 'letters', ['a', 'b', 'c', 'd'])
      expect(dropBefore(link, 'letters', 3)).toMatchObject({ errorCode: 0, lowWatermark: 3 })
      bench.crash((path) => (path === '' ? 'written' : survival))
      await bench.start()
      const after = bench.link()
      expect(offsetAt(after, 'letters', -2).offset).toBe(3)
      expect(read(after, 'letters', { offset: 3 })).toEqual(['d'])
    })
  }

  test('startup deletes segments left by a crash between the checkpoint and the deletion', async () => {
    const bench = await BrokerHarness.start()
    const link = bench.link()
    createTopic(link, 'letters')
    await rolled(bench, link, 'letters', ['a', 'b', 'c', 'd'])
    bench.files.decide(({ kind, path }) =>
      kind === 'rename' && path.includes('letters-0/') ? { kind: 'die', bytes: 0 } : undefined,
    )
    expect(dropBefore(link, 'letters', 2).errorCode).toBe(errors.NONE)
    bench.settle()
    bench.crash(() => 'written')
    await bench.start()
    const after = bench.link()
    expect(offsetAt(after, 'letters', -2).offset).toBe(2)
    const logs = bench.memory.readdir(`${DATA}/letters-0`).filter((name) => name.endsWith('.log'))
    expect(logs.map((name) => Number.parseInt(name, 10))).toEqual([2, 3, 4])
  })

  test('a partition whose rename hits a full disk reopens automatically and leaves no files', async () => {
    const bench = await BrokerHarness.start()
    const link = bench.link()
    createTopic(link, 'letters')
    await rolled(bench, link, 'letters', ['a', 'b', 'c', 'd'])
    let isFull = true
    bench.files.decide(({ kind, path }) => {
      if (!isFull || kind !== 'rename' || !path.endsWith('letters-0/00000000000000000000.index')) {
        return undefined
      }
      isFull = false
      return { kind: 'fail', code: 'ENOSPC' }
    })
    expect(dropBefore(link, 'letters', 2).errorCode).toBe(errors.NONE)
    bench.settle()
    expect(isFull).toBe(false)
    bench.advance(60_000 + 2000)
    append(link, 'letters', ['e'])
    expect(offsetAt(link, 'letters', -2).offset).toBe(2)
    const left = bench.memory.readdir(`${DATA}/letters-0`).filter((name) => /^0{19}[01]/.test(name))
    expect(left).toEqual([])
  })
})

test('DeleteRecords fails if the log start offset cannot be checkpointed', async () => {
  const bench = await BrokerHarness.start()
  const link = bench.link()
  createTopic(link, 'letters')
  for (const value of ['a', 'b']) append(link, 'letters', [value])
  bench.files.decide(({ path }) =>
    path.includes('log-start-offset') ? { kind: 'fail', code: 'ENOSPC' } : undefined,
  )
  expect(dropBefore(link, 'letters', 1)).toMatchObject({
    errorCode: errors.KAFKA_STORAGE_ERROR,
    lowWatermark: -1,
  })
  bench.files.decide(() => undefined)
  expect(dropBefore(link, 'letters', 1)).toMatchObject({ errorCode: 0, lowWatermark: 1 })
  expect(read(link, 'letters', { offset: 1 })).toEqual(['b'])
})

test('retention continues when checkpoints cannot be written, as on a full disk', async () => {
  const bench = await BrokerHarness.start()
  const link = bench.link()
  createTopic(link, 'short', { configs: { 'retention.ms': '1000', 'file.delete.delay.ms': '0' } })
  append(link, 'short', ['a'.repeat(1000)])
  await bench.settled(bench.broker().logs.roll('short'))
  bench.advance(5000)
  bench.files.decide(({ kind, path }) =>
    kind === 'write' && path.includes('checkpoint') ? { kind: 'fail', code: 'ENOSPC' } : undefined,
  )
  expect(await bench.settled(bench.broker().logs.retain())).toMatchObject({ segments: 1 })
  bench.advance(100)
  expect(bench.memory.stat(`${DATA}/short-0/00000000000000000000.log.deleted`)).toBeUndefined()
})

fullTest('a check of 1000 partitions is spread over many short ticks', async () => {
  const bench = await BrokerHarness.start()
  const link = bench.link()
  const topics = [newTopic('wide', 1000, { 'retention.ms': '1000' })]
  link.sendRequest(CreateTopics, 7, { topics, timeoutMs: 60_000 })
  for (let i = 0; i < 300; i++) append(link, 'wide', ['a'], i)
  bench.advance(5000)
  const most = { operations: 0, turns: 0 }
  const round = { over: false }
  void bench
    .broker()
    .logs.retain()
    .then(() => {
      round.over = true
    })
  while (!round.over) {
    const before = bench.files.operations.length
    bench.clock.runTick()
    await Promise.resolve()
    most.operations = Math.max(most.operations, bench.files.operations.length - before)
    most.turns++
    expect(most.turns).toBeLessThan(1000)
  }
  // Deleting a log's last segment takes about six operations, plus four when the segment is
  // dropped.
  expect(most.operations).toBeLessThan(200)
  expect(most.turns).toBeGreaterThan(20)
  expect(offsetAt(link, 'wide', -2, 299).offset).toBe(1)
})

test('warns once per check about records with future timestamps', async () => {
  const bench = await BrokerHarness.start({
    set: ['log.message.timestamp.after.max.ms=9223372036854775807', 'samsa.record.age=timestamp'],
  })
  const link = bench.link()
  createTopic(link, 'odd', { partitions: 2, configs: { 'retention.ms': '1000' } })
  const record = { timestamp: START_TIME + 1e12, key: null, value: Buffer.from('a') }
  for (const partition of [0, 1]) {
    const draft = produceDraft('odd', buildBatch([record]), { partition, acks: -1 })
    expect(produced(link.sendRequest(Produce, 9, draft)).errorCode).toBe(errors.NONE)
  }
  await bench.settled(bench.broker().logs.roll('odd'))
  await bench.settled(bench.broker().logs.retain('odd', 1))
  await bench.settled(bench.broker().logs.retain('odd'))
  const why = 'retention.ms cannot expire records whose timestamps are in the future'
  expect(bench.lines.filter((line) => line.includes('future'))).toEqual([
    expect.stringContaining(`odd-1: ${why}`),
    expect.stringContaining(`odd-0 and 1 other partitions: ${why}`),
  ])
  expect(offsetAt(link, 'odd', -2).offset).toBe(0)
})

test('retention can be stopped before and after it has started', () => {
  const clock = new VirtualClock()
  const deadlines = new Deadlines(clock)
  for (const isStarted of [false, true]) {
    const retention = new Retention({ clock, deadlines, initialDelayMs: 100 } as never)
    if (isStarted) retention.start()
    retention.stop()
    expect(deadlines.size()).toBe(0)
  }
})

test('deletes one slice of segments per tick until the log fails', () => {
  const clock = new VirtualClock()
  const dropBelowStart = vi.fn().mockReturnValue('more')
  const partition = { log: { state: 'open', segments: () => [], dropBelowStart } } as never
  const partitions = { directories: { writeLater: (_, done) => done(true) } }
  const touched = vi.fn()
  const retention = new Retention({ clock, partitions, touched } as never)
  for (let i = 0; i < 3; i++) retention.checkpointStartOffsets([partition], () => undefined)
  for (const ticks of [1, 2]) {
    clock.runTick()
    expect(dropBelowStart).toHaveBeenCalledTimes(ticks)
  }
  dropBelowStart.mockReturnValue(Object.create(LogFailure.prototype))
  clock.settle()
  expect(touched.mock.calls).toEqual([[partition]])
})

test('reports a log that cannot be resumed after its roll hit a full disk', () => {
  const failure = new LogFailure('/t-0', 'write', new FsError('ENOSPC', 'write', '/t-0/1.log'))
  const log = { state: 'open', resume: () => failure, storeArrivals: () => undefined }
  const partition = { log, applyRetention: () => failure }
  const [note, touched] = [vi.fn(), vi.fn()]
  const retention = new Retention({ clock: new VirtualClock(), note, touched } as never)
  retention.run([partition as never], () => undefined)
  expect(note.mock.calls).toEqual([['error', expect.stringContaining('retention failed')]])
  expect(touched.mock.calls).toEqual([[partition]])
})
