// Tests the lab's view of the simulated disks.
import { describe, expect, test } from 'vitest'
import { holds } from '../../../src/addons/lab/conditions.ts'
import { type Field, fieldsOf } from '../../../src/addons/lab/disk/batch-fields.ts'
import { DiskObserver } from '../../../src/addons/lab/disk/disk-observer.ts'
import { batchesOf, filesOf, isSegment, lookUp } from '../../../src/addons/lab/disk/segments.ts'
import { tearLastWrites } from '../../../src/addons/lab/disk/torn-write.ts'
import { Lab } from '../../../src/addons/lab/lab.ts'
import { Observer } from '../../../src/addons/lab/observer.ts'
import { playSteps } from '../../../src/addons/lab/script.ts'
import { momentsOf } from '../../../src/addons/lab/story.ts'
import { TableStore } from '../../../src/addons/lab/tables.ts'
import { TopicAdmin } from '../../../src/addons/lab/topic-admin.ts'
import { produce } from '../../../src/client/producer/produce.ts'
import { batchOf, START_TIME } from '../../../src/simulation/clients/batches.ts'
import { startClient } from '../../../src/simulation/clients/client-process.ts'
import { Cluster } from '../../../src/simulation/cluster.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { sampledTest } from '../../support/full-test.ts'

sampledTest(2).each(['delete', 'compact'])(
  'the tables match the files after every event, and lookups match the broker (%s)',
  async (policy) => {
    const cluster = new Cluster({ nodes: 1 })
    const book = new TableStore()
    const observers = [new Observer(cluster, book, [1]), new DiskObserver(cluster, book, 1)]
    const compare = () => {
      for (const observer of observers) observer.observe()
      const disk = cluster.disk(1)!
      const files = filesOf(book.view, '1/t-0')
      expect(files.map(({ name }) => name)).toEqual(
        disk.stat('/data/t-0') ? disk.readdir('/data/t-0') : [],
      )
      const batches = files.flatMap((file) => {
        const [bytes, own] = [
          readFile(disk, `/data/t-0/${file.name}`)!,
          batchesOf(book.view, file.key),
        ]
        expect(file.bytes).toBe(bytes.length)
        expect(own.map(({ hex }) => hex).join('')).toBe(
          isSegment(file) ? bytes.toString('hex') : '',
        )
        return own
      })
      expect(book.view.batches.size).toBe(batches.length)
    }
    const pass = async (ms: number) => {
      const end = cluster.clock.monotonic() + ms
      await cluster.settle()
      for (compare(); (cluster.clock.nextAlarm() ?? Infinity) <= end; compare())
        await cluster.step()
    }
    cluster.boot(1)
    await pass(3000)
    const { client } = startClient(cluster, { id: 100, name: 'test', nodes: [1] })
    const settings = {
      'cleanup.policy': policy,
      'retention.bytes': '1200',
      'internal.segment.bytes': '640',
      'index.interval.bytes': '150',
    }
    void new TopicAdmin(client, [1]).create({ name: 't', partitions: 1, replicas: 1, settings })
    await pass(1000)
    for (let i = 0; i < 27; i++) {
      const record = { key: Buffer.from(i % 3 === 0 ? `${i}` : 'same'), value: Buffer.from('tea') }
      await Promise.all([
        produce(client, 't', i % 2 === 0 ? [record] : [record, record]),
        pass(100),
      ])
    }
    tearLastWrites(cluster, 1)
    compare()
    cluster.boot(1)
    await pass(12_000)
    const before = book.view.batches.size
    const { broker, parts } = cluster.node(1)!
    await Promise.all([
      policy === 'delete' ? broker!.logs.retain() : broker!.logs.compact('t'),
      pass(1000),
    ])
    expect(book.view.batches.size).toBeLessThan(before)

    const { log } = [...parts!.partitions.opened()].find(({ name }) => name === 't-0')!
    const segments = filesOf(book.view, '1/t-0').filter(isSegment)
    expect(log.logEndOffset).toBe(39)
    for (let offset = log.logStartOffset; offset < log.logEndOffset; offset++) {
      const real = [...log.segments()].find((one) => one.positionOf(offset) < one.writtenSize)!
      const { file, entry, batch } = lookUp(book.view, segments, offset)!
      expect([
        file.segment.baseOffset,
        file.segment.index!.indexOf(entry!),
        batch.position,
      ]).toEqual([real.baseOffset, real.indexes().offset.lookup(offset), real.positionOf(offset)])
    }
    expect(lookUp(book.view, segments, log.logStartOffset - 1)).toBeUndefined()
    expect(lookUp(book.view, segments, log.logEndOffset)).toBeUndefined()
    cluster.stopLater(1)
    await pass(5000)
  },
)

describe('a torn write on the only replica', () => {
  async function tear(settings: Record<string, string>) {
    const lab = await Lab.start({
      seed: 1,
      topics: [{ name: 'orders', partitions: 1, replicas: 1, settings }],
    })
    const does = [
      'write "coffee"',
      'write "tea" when "coffee" is acknowledged',
      'tear the last write of node 1 when "tea" is acknowledged',
      'start node 1',
    ]
    const story: string[] = []
    await playSteps(lab, [{ title: 'Tear', does, checks: ['node 1 is running'] }], (event) => {
      story.push(...momentsOf(event, lab.view).map(({ text }) => text))
    })
    return { story, lost: ['coffee', 'tea'].filter((one) => holds(`"${one}" is lost`, lab.view)) }
  }

  test('loses the last batch', async () => {
    const { story, lost } = await tear({})
    expect(lost).toEqual(['tea'])
    expect(story.join()).toContain('truncated the segment at position 74')
  })

  sampledTest(2).each<Record<string, string>>([
    { 'flush.messages': '1' },
    { 'internal.segment.bytes': '100' },
  ])('does not affect a batch that was flushed because of %j', async (settings) => {
    const { story, lost } = await tear(settings)
    expect(lost).toEqual([])
    expect(story).toContain('Node 1 had no unflushed batch, so no write was torn')
  })
})

describe('the fields of a batch', () => {
  const valuesOf = (fields: readonly Field[]) =>
    Object.fromEntries(fields.map(({ name, value }) => [name, value]))
  const batch = batchOf(['tea', 'ü'.repeat(100)], {
    producerId: 7,
    producerEpoch: 3,
    baseSequence: 9,
  })

  test('have the values that the batch was built with', () => {
    const { header, records } = fieldsOf(batch.toString('hex'))
    expect(valuesOf(header)).toMatchObject({
      batchLength: String(batch.length - 12),
      magic: '2',
      crc: `0x${batch.toString('hex', 17, 21)}`,
      lastOffsetDelta: '1',
      maxTimestamp: String(START_TIME + 1),
      producerId: '7',
      producerEpoch: '3',
      baseSequence: '9',
      recordsCount: '2',
    })
    expect(records.map(valuesOf)).toMatchObject([
      { length: '9', keyLength: '-1', value: 'tea', headersCount: '0' },
      { timestampDelta: '1', offsetDelta: '1', valueLength: '200', value: 'ü'.repeat(100) },
    ])
  })

  test('contain every byte once, wherever the batch is torn', () => {
    for (let at = 0; at <= batch.length; at++) {
      const hex = Buffer.from(batch).fill(0, at).toString('hex')
      const { header, records, rest } = fieldsOf(hex)
      const parts = [...header, ...records.flat()].map(({ bytes }) => bytes)
      expect(Buffer.concat([...parts, rest]).toString('hex')).toBe(hex)
    }
  })

  test('leave compressed records as bytes', () => {
    const compressed = batchOf(['tea'], { codec: 1 })
    const { records, rest } = fieldsOf(compressed.toString('hex'))
    expect([records, rest.length]).toEqual([[], compressed.length - 61])
  })
})
