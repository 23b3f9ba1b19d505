// Tests a complete broker on a failing disk: which requests fail, what keeps working and which data
// survives.
import { beforeEach, describe, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { errors } from '../../../protocol/errors.ts'
import type { FsErrorCode } from '../../../storage/fs/fs-error.ts'
import type { OperationKind } from '../../../storage/fs/faulty-fs.ts'
import { batchOf, valuesIn } from '../../support/batches.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { fullTest } from '../../support/full-test.ts'
import type { RawLink } from '../../support/raw-link.ts'
import { append, createTopic, deleteTopic, fetchDraft, fetched } from '../../support/requests.ts'
import { newTopic, produceDraft, produced, read, sendFetch } from '../../support/requests.ts'
import { STRIDE } from '../../support/sample.ts'
import { sampleAt } from '../../support/sample-at.ts'

let bench: BrokerHarness
let link: RawLink

beforeEach(async () => {
  bench = await BrokerHarness.start()
  link = bench.link()
  createTopic(link, 'letters', { partitions: 2 })
  append(link, 'letters', ['a'])
})

/** From now on operations of this kind fail on paths that contain `part`. */
function fail(part: string, kind: OperationKind, code: FsErrorCode = 'EIO'): void {
  bench.files.decide((operation) =>
    operation.kind === kind && operation.path.includes(part) ? { kind: 'fail', code } : undefined,
  )
}

function write(partition: number, acks = -1, version = 9): number {
  const draft = produceDraft('letters', batchOf(['b']), { partition, acks })
  return produced(link.sendRequest(Produce, version, draft)).errorCode
}

function codeOfFetch(version: number): number {
  return fetched(link.sendRequest(Fetch, version, fetchDraft('letters'))).errorCode
}

describe.each<FsErrorCode>(['EIO', 'ENOSPC'])('a record write that fails with %s', (code) => {
  beforeEach(() => fail('letters-0/', 'write', code))

  test.each([1, -1])('returns KAFKA_STORAGE_ERROR (acks=%i)', (acks) => {
    expect(write(0, acks)).toBe(errors.KAFKA_STORAGE_ERROR)
  })

  test('fences only its own partition, which stays fenced after the disk recovers', () => {
    write(0)
    bench.files.decide(() => undefined)
    expect(write(0)).toBe(errors.KAFKA_STORAGE_ERROR)
    expect(codeOfFetch(12)).toBe(errors.KAFKA_STORAGE_ERROR)
    expect(write(1)).toBe(errors.NONE)
    expect(read(link, 'letters', { partition: 1 })).toEqual(['b'])
    createTopic(link, 'more')
    expect(bench.failures).toEqual([])
  })

  test('closes the connection of a Produce with acks=0', () => {
    link.sendOnly(Produce, 9, produceDraft('letters', batchOf(['b']), { acks: 0 }))
    bench.settle()
    expect(link.state()).toBe('closed')
  })

  test('fails a Fetch that is waiting on the partition', () => {
    const poll = sendFetch(bench.link(), 'letters', { offset: 1, maxWaitMs: 60_000 })
    bench.settle()
    write(0)
    expect(fetched(poll.response).errorCode).toBe(errors.KAFKA_STORAGE_ERROR)
  })

  test('is logged', () => {
    write(0)
    expect(bench.lines.filter((line) => line.includes('letters-0')).length).toBeGreaterThan(0)
  })

  test('is cleared by a restart, which keeps the acknowledged records', async () => {
    write(0)
    bench.files.decide(() => undefined)
    await bench.stop()
    expect(bench.files.openPaths()).toEqual([])
    await bench.start()
    link = bench.link()
    expect(read(link, 'letters')).toEqual(['a'])
    expect(write(0)).toBe(errors.NONE)
    expect(read(link, 'letters')).toEqual(['a', 'b'])
  })
})

test('Fetch v5 and older get NOT_LEADER_OR_FOLLOWER instead of KAFKA_STORAGE_ERROR', () => {
  fail('letters-0/', 'write')
  write(0)
  expect(codeOfFetch(5)).toBe(errors.NOT_LEADER_OR_FOLLOWER)
  expect(codeOfFetch(6)).toBe(errors.KAFKA_STORAGE_ERROR)
})

test('a partially written batch is discarded after a crash', async () => {
  bench.files.decide(({ kind, path }) =>
    kind === 'write' && path.includes('letters-0/')
      ? { kind: 'tear', bytes: 30, code: 'EIO' }
      : undefined,
  )
  expect(write(0)).toBe(errors.KAFKA_STORAGE_ERROR)
  bench.crash()
  await bench.start()
  link = bench.link()
  expect(read(link, 'letters')).toEqual(['a'])
  expect(write(0)).toBe(errors.NONE)
})

describe('a failed metadata write', () => {
  async function play(kind: OperationKind): Promise<void> {
    fail('__cluster_metadata-0/', kind)
    const other = bench.link()
    const draft = { topics: [newTopic('lost', 1)], timeoutMs: 1000 }
    const sent = other.send(CreateTopics, 5, draft)
    bench.settle()
    expect(sent.response?.topics[0]!.errorCode).not.toBe(errors.NONE)
    expect(bench.failures).toHaveLength(1)
    expect(bench.lines.filter((line) => line.startsWith('ERROR'))).toHaveLength(1)
  }

  test.each<OperationKind>(['write', 'sync'])('(%s) stops the controller', async (kind) => {
    await play(kind)
    // The metadata that was published still serves readers until the process is stopped.
    const response = link.sendRequest(Metadata, 12, { topics: null })
    expect(response.topics.map(({ name }) => name)).toEqual(['letters'])
    await bench.stop()
  })

  test.each<OperationKind>(['write', 'sync'])(
    '(%s) leaves a directory from which the broker can restart',
    async (kind) => {
      await play(kind)
      await bench.stop()
      bench.files.decide(() => undefined)
      await bench.start()
      link = bench.link()
      expect(read(link, 'letters')).toEqual(['a'])
      createTopic(link, 'found')
    },
  )
})

test('a failed offset commit returns an error, and producing still works', async () => {
  link.sendRequest(FindCoordinator, 4, { coordinatorKeys: ['g'] })
  const commit = (offset: number, groupId = 'g'): number => {
    const partition = { partitionIndex: 0, committedOffset: offset, committedMetadata: '' }
    const topics = [{ name: 'letters', partitions: [partition] }]
    const response = link.sendRequest(OffsetCommit, 8, { groupId, memberId: '', topics })
    return response.topics[0]!.partitions[0]!.errorCode
  }
  expect(commit(1)).toBe(errors.NONE)
  fail('__consumer_offsets-', 'write', 'ENOSPC')
  expect(commit(2)).toBe(errors.NOT_COORDINATOR)
  expect(commit(3)).toBe(errors.NOT_COORDINATOR)
  bench.files.decide(() => undefined)
  expect(write(0)).toBe(errors.NONE)
  await bench.stop()
  await bench.start()
  link = bench.link()
  const groups = [{ groupId: 'g', topics: [{ name: 'letters', partitionIndexes: [0] }] }]
  const { groups: found } = link.sendRequest(OffsetFetch, 8, { groups, requireStable: false })
  expect(found[0]!.topics[0]!.partitions[0]!.committedOffset).toBe(1)
})

test('a failed read affects only its own partition', () => {
  append(link, 'letters', ['z'], 1)
  fail('letters-0/', 'read')
  const partitions = [0, 1].map((partition) => ({
    partition,
    fetchOffset: 0,
    partitionMaxBytes: 1 << 20,
  }))
  const draft = { ...fetchDraft('letters'), topics: [{ topic: 'letters', partitions }] }
  const { responses } = link.sendRequest(Fetch, 12, draft)
  const [first, second] = responses[0]!.partitions
  // The newest records may still be cached in memory.
  expect([errors.NONE, errors.KAFKA_STORAGE_ERROR]).toContain(first!.errorCode)
  expect(valuesIn(second!.records)).toEqual(['z'])
})

test('shutdown releases the directory even if the clean shutdown marker cannot be written', async () => {
  const bench = await BrokerHarness.start()
  createTopic(bench.link(), 'letters')
  append(bench.link(), 'letters', ['a'])
  bench.files.decide(({ kind, path }) =>
    kind === 'open' && path.includes('cleanshutdown')
      ? { kind: 'fail', code: 'ENOSPC' }
      : undefined,
  )
  await bench.stop()
  expect(bench.lines.join('\n')).toContain('failed to close the data directory cleanly')
  bench.files.decide(() => undefined)
  await bench.start()
  expect(read(bench.link(), 'letters')).toEqual(['a'])
})

test('producer state expires after producer.id.expiration.ms', async () => {
  const bench = await BrokerHarness.start({ set: ['producer.id.expiration.ms=60000'] })
  createTopic(bench.link(), 'letters')
  const first = batchOf(['a'], { producerId: 5, producerEpoch: 0, baseSequence: 0 })
  const send = (): number =>
    produced(bench.link().sendRequest(Produce, 9, produceDraft('letters', first))).baseOffset
  expect([send(), send()]).toEqual([0, 0])
  bench.advance(500_000)
  expect(send()).toBe(0)
  bench.advance(700_000)
  // The producer state has expired, so the duplicate is not detected.
  expect(send()).toBe(1)
})

describe('a single failed file operation', () => {
  /** A broker with records, a group coordinator and a deleted topic. */
  async function prepared(): Promise<BrokerHarness> {
    const fresh = await BrokerHarness.start()
    const on = fresh.link()
    createTopic(on, 'letters')
    createTopic(on, 'gone')
    on.sendRequest(FindCoordinator, 4, { coordinatorKeys: ['g'] })
    append(on, 'letters', ['a'])
    append(on, 'gone', ['b'])
    deleteTopic(on, 'gone')
    return fresh
  }

  /**
   * Fails one file operation, after skipping `after` operations. Returns a function that reports
   * whether it was reached.
   */
  function failOne(on: BrokerHarness, after: number): () => boolean {
    const index = on.files.operations.length + after
    on.files.decide((operation) =>
      operation.index === index ? { kind: 'fail', code: 'EIO' } : undefined,
    )
    return () => on.files.operations.length > index
  }

  async function expectWhole(on: BrokerHarness): Promise<void> {
    on.files.decide(() => undefined)
    await on.start()
    const whole = on.link()
    expect(read(whole, 'letters')).toEqual(['a'])
    append(whole, 'letters', ['b'])
    const { topics } = whole.sendRequest(Metadata, 12, { topics: null })
    expect(topics.map(({ name }) => name ?? '').toSorted()).toEqual([
      '__consumer_offsets',
      'letters',
    ])
    await on.stop()
  }

  /** The operations are split among several tests, because one test would time out. */
  const FIRST = [0, 1, 2, 3]
  const STEP = FIRST.length

  fullTest.each(FIRST)(
    'during startup is reported or tolerated, with no leaked files or lost data (%i)',
    async (first) => {
      let wasReached = true
      for (let after = first; wasReached; after += STEP * STRIDE) {
        const on = await prepared()
        if (after % 2 === 0) on.crash()
        else await on.stop()
        const reached = failOne(on, after)
        const [outcome] = await Promise.allSettled([on.start()])
        wasReached = reached()
        if (outcome.status === 'fulfilled') await on.stop()
        else expect(String(outcome.reason)).toMatch(/EIO|disk/)
        expect(on.files.openPaths()).toEqual([])
        await expectWhole(on)
      }
    },
  )

  test.each(sampleAt([0], FIRST))(
    'during shutdown does not prevent it and loses nothing (%i)',
    async (first) => {
      let wasReached = true
      for (let after = first; wasReached; after += STEP * STRIDE) {
        const on = await prepared()
        const reached = failOne(on, after)
        await on.stop()
        wasReached = reached()
        expect([after, on.files.openPaths()]).toEqual([after, []])
        await expectWhole(on)
      }
    },
  )
})
