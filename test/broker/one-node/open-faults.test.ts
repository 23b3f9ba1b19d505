// Tests damage and disk faults that a broker meets while it opens its logs.
import { beforeEach, describe, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { errorName } from '../../../protocol/errors.ts'
import { readFile, removeFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { batchOf } from '../../support/batches.ts'
import { BrokerHarness, DATA } from '../../support/broker-harness.ts'
import { sampledTest } from '../../support/full-test.ts'
import { append, createTopic, produceDraft, produced, readAll } from '../../support/requests.ts'
import { sampleOf } from '../../support/sample.ts'

const SEGMENT = `${DATA}/t-0/00000000000000000000.log`
let harness: BrokerHarness

beforeEach(async () => {
  harness = await BrokerHarness.start()
  createTopic(harness.link(), 't', { partitions: 2 })
  for (const value of ['a', 'b']) append(harness.link(), 't', [value])
  await harness.stop()
})

function write(partition = 0) {
  const draft = produceDraft('t', batchOf(['c']), { partition })
  return errorName(produced(harness.link().sendRequest(Produce, 9, draft)).errorCode)
}

function fail(kind, code, part = '/t-0') {
  harness.files.decide((one) =>
    one.kind === kind && one.path.includes(part) ? { kind: 'fail', code } : undefined,
  )
}

describe.each(['stop', 'crash'] as const)('after each %s', (ending) => {
  /** Starts the broker and restarts it twice. Only partition 0 must be offline. */
  async function expectOffline(beforeStart: () => void = () => undefined) {
    for (let start = 0; start < 3; start++) {
      if (start > 0) await harness[ending]()
      beforeStart()
      await harness.start()
      harness.advance(6000)
      expect([start, write(), write(1)]).toEqual([start, 'KAFKA_STORAGE_ERROR', 'NONE'])
    }
  }

  sampledTest(2).each([
    ['is missing', () => undefined],
    ['is empty', () => Buffer.alloc(0)],
    ['lost its last batch', (bytes) => bytes.subarray(0, bytes.length / 2)],
    ['ends inside a batch', (bytes) => bytes.subarray(0, -3)],
    ['is zeroed', (bytes) => Buffer.alloc(bytes.length)],
  ])('a partition whose segment %s stays offline until it is restored', async (_, change) => {
    const backup = Buffer.from(readFile(harness.memory, SEGMENT)!)
    const damaged = change(backup)
    removeFile(harness.memory, SEGMENT)
    if (damaged !== undefined) writeFile(harness.memory, SEGMENT, damaged, true)
    await expectOffline()
    writeFile(harness.memory, SEGMENT, backup)
    expect(await harness.settled(harness.broker().logs.reopen('t', 0))).toEqual({ partitions: 1 })
    expect(readAll(harness.link(), 't')).toEqual(['a', 'b'])
    expect(harness.memory.readdir(`${DATA}/t-0`)).not.toContain('samsa.damaged')
  })

  test.each(
    sampleOf(
      [
        ['open', 'EIO'],
        ['read', 'EIO'],
        ['readdir', 'EIO'],
        ['stat', 'EIO'],
        ['open', 'EMFILE'],
        ['open', 'ENOSPC'],
      ],
      2,
    ),
  )('a partition whose %s fails with %s loses nothing', async (kind, code) => {
    await expectOffline(() => fail(kind, code))
    await expect(harness.broker().logs.reopen('t', 0)).rejects.toThrow(code)
    harness.files.decide(() => undefined)
    // A shortage ends automatically.
    if (code === 'EIO') await harness.settled(harness.broker().logs.reopen('t'))
    else harness.advance(1000)
    expect([write(), readAll(harness.link(), 't')]).toEqual(['NONE', ['a', 'b', 'c']])
  })
})

test('samsa.log.repair opens a partition that an earlier start found damaged', async () => {
  removeFile(harness.memory, SEGMENT)
  await harness.start()
  await harness.stop()
  await harness.start(['samsa.log.repair=true'])
  expect(write()).toBe('NONE')
})

test('clean-up ignores a dated file, and continues after an unreadable directory', async () => {
  const deleted = `${DATA}/z-0.${'a'.repeat(32)}-delete`
  writeFile(harness.memory, `${DATA}/samsa.log-20260101`, Buffer.from('text'))
  for (const path of [`${DATA}/unreadable-0`, deleted]) harness.memory.mkdir(path)
  fail('open', 'EIO', 'unreadable-0')
  await harness.start()
  harness.advance(1000)
  expect(harness.memory.stat(deleted)).toBeUndefined()
  expect(harness.lines.join()).not.toContain('20260101')
  expect(harness.lines.join()).toContain('failed to clean up')
})

test.each([undefined, 't'])(
  'logs.reopen(%s) continues after a damaged partition',
  async (topic) => {
    removeFile(harness.memory, SEGMENT)
    await harness.start()
    write(1)
    fail('write', 'EIO', '/t-1')
    expect(write(1)).toBe('KAFKA_STORAGE_ERROR')
    harness.files.decide(() => undefined)
    expect(await harness.settled(harness.broker().logs.reopen(topic))).toEqual({ partitions: 1 })
    expect([write(), write(1)]).toEqual(['KAFKA_STORAGE_ERROR', 'NONE'])
  },
)

test.each([
  ['stop', 0],
  ['crash', 2000],
] as const)('damage found on a full disk is reported, and survives a %s', async (ending, ms) => {
  removeFile(harness.memory, SEGMENT)
  fail('open', 'ENOSPC', 'samsa.damaged')
  await harness.start()
  harness.advance(3000)
  expect(harness.lines.join()).toContain('samsa log repair')
  harness.files.decide(() => undefined)
  harness.advance(ms)
  await harness[ending]()
  await harness.start()
  expect(write()).toBe('KAFKA_STORAGE_ERROR')
})
