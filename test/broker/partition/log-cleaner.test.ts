// Tests the log cleaner on a complete broker: its schedule, its settings and on-demand compaction.
import { beforeEach, describe, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { errors } from '../../../protocol/errors.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { recordsIn } from '../../support/batches.ts'
import { BrokerHarness, DATA } from '../../support/broker-harness.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { GROUP_METADATA_TOPIC } from '../../../src/broker/handlers/metadata/internal-topics.ts'
import { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { changeConfig, SET } from '../../support/configs.ts'
import type { RawLink } from '../../support/raw-link.ts'
import {
  createTopic,
  deleteTopic,
  fetchDraft,
  fetched,
  offsetAt,
  produceDraft,
  produced,
} from '../../support/requests.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { sampleAt } from '../../support/sample-at.ts'

const COMPACT = { 'cleanup.policy': 'compact' }
const CHECKPOINT = `${DATA}/cleaner-offset-checkpoint`

let bench: BrokerHarness
let link: RawLink

async function start(set: readonly string[] = []): Promise<void> {
  bench = await BrokerHarness.start({ set })
  link = bench.link()
}

/** Appends each `key=value` pair in its own batch. A key without `=value` is a tombstone. */
function put(topic: string, pairs: readonly string[], partition = 0): void {
  for (const pair of pairs) {
    const [key, value] = pair.split('=')
    const record = {
      timestamp: bench.clock.now(),
      key: Buffer.from(key!),
      value: value === undefined ? null : Buffer.from(value),
    }
    const draft = produceDraft(topic, buildBatch([record]), { acks: -1, partition })
    expect(produced(link.sendRequest(Produce, 9, draft)).errorCode).toBe(errors.NONE)
  }
}

/** Rolls the log, so that all records so far are in closed segments. */
async function roll(topic: string): Promise<void> {
  await bench.settled(bench.broker().logs.roll(topic))
}

function pairs(topic: string, partition = 0): string[] {
  const found: string[] = []
  for (let offset = offsetAt(link, topic, -2, partition).offset; ;) {
    const response = fetched(link.sendRequest(Fetch, 12, fetchDraft(topic, { offset, partition })))
    expect(response.errorCode).toBe(errors.NONE)
    const records = recordsIn(response.records)
    for (const { key, value } of records) {
      found.push(value === null ? String(key) : `${String(key)}=${String(value)}`)
    }
    if (records.length === 0) return found
    offset = records.at(-1)!.offset + 1
  }
}

function checkpoint(): string {
  const stat = bench.memory.stat(CHECKPOINT)
  if (stat === undefined) return ''
  const handle = bench.memory.open(CHECKPOINT, 'read')
  const bytes = Buffer.alloc(stat.size)
  handle.read(bytes, 0, bytes.length, 0)
  handle.close()
  return bytes.toString()
}

test('the cleaner deletes expired records of a compact,delete topic', async () => {
  await start()
  const configs = { 'cleanup.policy': 'compact,delete', 'retention.ms': '1000' }
  createTopic(link, 'short', { configs })
  bench.advance(60_000)
  put('short', ['a=1'])
  bench.advance(16_100)
  expect(pairs('short')).toEqual([])
  expect(offsetAt(link, 'short', -2).offset).toBe(1)
})

test('raising log.cleaner.io.max.bytes.per.second ends a pause for the old limit', async () => {
  const name = 'log.cleaner.io.max.bytes.per.second'
  await start(['log.cleaner.backoff.ms=1000', `${name}=1`])
  createTopic(link, 'keys', { configs: COMPACT })
  put('keys', ['a=1', 'a=2'])
  await roll('keys')
  bench.advance(5000)
  expect(pairs('keys')).toEqual(['a=1', 'a=2'])
  const configs = [{ name, value: '1000000', configOperation: SET }]
  const resources = [{ resourceType: 4, resourceName: '', configs }]
  link.sendRequest(IncrementalAlterConfigs, 1, { resources, validateOnly: false })
  bench.advance(2000)
  expect(pairs('keys')).toEqual(['a=2'])
})

test('an on-demand compaction does not wait for the backoff after another log fails', async () => {
  await start()
  createTopic(link, 'failing', { configs: COMPACT })
  createTopic(link, 'keys', { configs: { ...COMPACT, 'min.cleanable.dirty.ratio': '1' } })
  for (const topic of ['failing', 'keys']) {
    put(topic, ['a=1', 'a=2'])
    await roll(topic)
  }
  let compacted: Promise<unknown> | undefined
  bench.files.decide(({ path, kind }) => {
    if (kind !== 'write' || !/failing.*cleaned/.test(path)) return undefined
    compacted ??= bench.broker().logs.compact('keys')
    return { kind: 'fail', code: 'ENOSPC' }
  })
  bench.advance(16_000)
  expect(pairs('keys')).toEqual(['a=2'])
  await compacted
})

describe('background compaction', () => {
  beforeEach(() => start(['log.cleaner.backoff.ms=1000']))

  test('compacts a log whose dirty ratio is high enough, and logs it', async () => {
    createTopic(link, 'keys', { configs: COMPACT })
    put('keys', ['a=1', 'b=1', 'a=2'])
    await roll('keys')
    put('keys', ['c=1'])
    bench.advance(1100)
    expect(pairs('keys')).toEqual(['b=1', 'a=2', 'c=1'])
    expect(bench.lines.filter((line) => line.includes('compacted'))).toEqual([
      expect.stringMatching(
        /^INFO +keys-0 is compacted up to offset 3 \(from 0\): 1 of 3 records removed; \d+ bytes read, \d+ written$/,
      ),
    ])
    bench.advance(5000)
    expect(checkpoint()).toBe('0\n1\nkeys 0 3\n')
  })

  test('skips a log below min.cleanable.dirty.ratio until the setting is lowered', async () => {
    const configs = { ...COMPACT, 'min.cleanable.dirty.ratio': '0.9' }
    createTopic(link, 'keys', { configs })
    put('keys', ['a=1', 'b=1', 'c=1'])
    await roll('keys')
    bench.advance(1100)
    put('keys', ['a=2'])
    await roll('keys')
    bench.advance(5000)
    expect(pairs('keys')).toEqual(['a=1', 'b=1', 'c=1', 'a=2'])
    changeConfig(link, 'keys', 'min.cleanable.dirty.ratio', { operation: SET, text: '0.1' })
    bench.advance(1100)
    expect(pairs('keys')).toEqual(['b=1', 'c=1', 'a=2'])
  })

  test('respects min.compaction.lag.ms and max.compaction.lag.ms', async () => {
    const dirty = { ...COMPACT, 'min.cleanable.dirty.ratio': '1' }
    createTopic(link, 'young', { configs: { ...COMPACT, 'min.compaction.lag.ms': '60000' } })
    createTopic(link, 'late', { configs: { ...dirty, 'max.compaction.lag.ms': '60000' } })
    for (const topic of ['young', 'late']) {
      put(topic, ['a=1', 'a=2'])
      await roll(topic)
    }
    bench.advance(50_000)
    expect(pairs('young')).toEqual(['a=1', 'a=2'])
    expect(pairs('late')).toEqual(['a=1', 'a=2'])
    bench.advance(15_000)
    expect(pairs('young')).toEqual(['a=2'])
    expect(pairs('late')).toEqual(['a=2'])
  })

  test('skips non-compacted topics, and all topics if log.cleaner.enable=false', async () => {
    createTopic(link, 'plain')
    put('plain', ['a=1', 'a=2'])
    await roll('plain')
    bench.advance(5000)
    expect(pairs('plain')).toEqual(['a=1', 'a=2'])
    await start(['log.cleaner.backoff.ms=1000', 'log.cleaner.enable=false'])
    createTopic(link, 'keys', { configs: COMPACT })
    put('keys', ['a=1', 'a=2'])
    await roll('keys')
    bench.advance(5000)
    expect(pairs('keys')).toEqual(['a=1', 'a=2'])
    await bench.settled(bench.broker().logs.compact('keys'))
    expect(pairs('keys')).toEqual(['a=2'])
  })

  test('retries a failing log with increasing backoff while the log stays available', async () => {
    createTopic(link, 'keys', { configs: COMPACT })
    put('keys', ['a=1', 'a=2'])
    await roll('keys')
    bench.files.decide(({ path, kind }) =>
      kind === 'write' && path.includes('.cleaned') ? { kind: 'fail', code: 'ENOSPC' } : undefined,
    )
    bench.advance(14_000)
    put('keys', ['b=1'])
    const said = () => bench.lines.filter((line) => line.includes('failed to compact'))
    expect(said()).toEqual([
      expect.stringMatching(
        /^WARN +failed to compact keys-0: (?!\w*(Error|Failure):).*ENOSPC.*retried in 15 s$/,
      ),
    ])
    bench.advance(20_000)
    expect(said()).toHaveLength(2)
    expect(pairs('keys')).toEqual(['a=1', 'a=2', 'b=1'])
    bench.files.decide(() => undefined)
    bench.advance(32_000)
    expect(pairs('keys')).toEqual(['a=2', 'b=1'])
  })

  test('removes the checkpoint entry of a deleted topic', async () => {
    createTopic(link, 'keys', { configs: COMPACT })
    put('keys', ['a=1', 'b=1', 'a=2'])
    await roll('keys')
    bench.advance(6000)
    expect(checkpoint()).toContain('keys 0 3')
    deleteTopic(link, 'keys')
    bench.advance(6000)
    expect(checkpoint()).not.toContain('keys')
    createTopic(link, 'keys', { configs: COMPACT })
    put('keys', ['a=1', 'a=2'])
    await roll('keys')
    bench.advance(6000)
    expect(pairs('keys')).toEqual(['a=2'])
  })

  test('resumes from the checkpoint after a restart', async () => {
    createTopic(link, 'keys', { configs: COMPACT })
    put('keys', ['a=1', 'b=1', 'a=2'])
    await roll('keys')
    bench.advance(6000)
    await bench.stop()
    await bench.start()
    link = bench.link()
    bench.lines.length = 0
    bench.advance(6000)
    expect(bench.lines.filter((line) => line.includes('compacted'))).toEqual([])
    expect(pairs('keys')).toEqual(['b=1', 'a=2'])
    bench.crash()
    bench.memory.unlink(CHECKPOINT)
    await bench.start()
    link = bench.link()
    bench.lines.length = 0
    bench.advance(6000)
    expect(bench.lines.filter((line) => line.includes('is compacted'))).toHaveLength(1)
    expect(pairs('keys')).toEqual(['b=1', 'a=2'])
  })
})

test('the group coordinator loads a compacted __consumer_offsets', async () => {
  await start()
  createTopic(link, 'letters')
  const groups = ['one', 'two', 'three', 'four']
  const requested = [{ name: 'letters', partitionIndexes: [0] }]
  const committed = () =>
    groups.map((groupId) => {
      const draft = { groups: [{ groupId, topics: requested }], requireStable: false }
      const response = link.sendRequest(OffsetFetch, 8, draft).groups[0]!.topics[0]!.partitions[0]!
      return response.committedOffset
    })
  const commit = (committedOffset: number) => {
    const partition = { partitionIndex: 0, committedOffset, committedMetadata: '' }
    const topics = [{ name: 'letters', partitions: [partition] }]
    for (const groupId of groups) {
      const response = link.sendRequest(OffsetCommit, 8, { groupId, memberId: '', topics })
      expect(response.topics[0]!.partitions[0]!.errorCode).toBe(errors.NONE)
    }
  }
  link.sendRequest(FindCoordinator, 4, { keyType: 0, coordinatorKeys: ['one'] })
  bench.settle()
  for (let offset = 1; offset <= 20; offset++) {
    commit(offset)
    if (offset % 6 === 0) await roll(GROUP_METADATA_TOPIC)
  }
  const round = await bench.settled(bench.broker().logs.compact(GROUP_METADATA_TOPIC))
  expect(round.recordsRemoved).toBe(4 * 17)
  for (const crashes of [false, true]) {
    if (crashes) bench.crash()
    else await bench.stop()
    await bench.start()
    link = bench.link()
    expect(committed()).toEqual([20, 20, 20, 20])
  }
})

describe('throttled compaction', () => {
  test('stays within log.cleaner.io.max.bytes.per.second', async () => {
    await start(['log.cleaner.backoff.ms=1000', 'log.cleaner.io.max.bytes.per.second=65536'])
    createTopic(link, 'keys', { configs: COMPACT })
    for (let i = 0; i < 40; i++) put('keys', [`k${i}=${'x'.repeat(8000)}`])
    await roll('keys')
    const round = bench.broker().logs.compact('keys')
    const state = { done: false }
    void round.then(() => {
      state.done = true
    })
    let seconds = 0
    for (; !state.done && seconds < 100; seconds++) {
      bench.advance(1000)
      await Promise.resolve()
      await Promise.resolve()
    }
    const { bytesRead, bytesWritten } = await round
    expect(bytesRead + bytesWritten).toBeGreaterThan(900_000)
    const least = (bytesRead + bytesWritten) / 65_536
    expect(seconds).toBeGreaterThan(least * 0.8)
    expect(seconds).toBeLessThan(least * 1.3 + 2)
  })

  test.each(sampleAt([1], [0, 100, 250]))(
    'keeps an accurate rate when timers fire %i ms late',
    async (lateMs) => {
      await start(['log.cleaner.backoff.ms=1000', 'log.cleaner.io.max.bytes.per.second=655360'])
      createTopic(link, 'keys', { configs: COMPACT })
      for (let i = 0; i < 40; i++) put('keys', [`k${i}=${'x'.repeat(80_000)}`])
      await roll('keys')
      const at = bench.clock.at.bind(bench.clock)
      bench.clock.at = (deadline, run) => at(deadline + lateMs, run)
      const from = bench.clock.monotonic()
      const round = bench.broker().logs.compact('keys')
      const state = { isDone: false }
      void round.then(() => (state.isDone = true))
      while (!state.isDone && bench.clock.monotonic() - from < 60_000) {
        bench.advance(50)
        await Promise.resolve()
        await Promise.resolve()
      }
      const { bytesRead, bytesWritten } = await round
      const seconds = (bench.clock.monotonic() - from) / 1000
      const least = (bytesRead + bytesWritten) / 655_360
      expect(least).toBeGreaterThan(10)
      expect(seconds).toBeGreaterThan(least - 0.5)
      expect(seconds).toBeLessThan(least + 0.7)
    },
  )
})

describe('on-demand compaction', () => {
  beforeEach(() => start())

  test('compacts a whole topic or one partition', async () => {
    createTopic(link, 'keys', { partitions: 2, configs: COMPACT })
    put('keys', ['a=1', 'a=2', 'b=1'], 0)
    put('keys', ['a=1', 'a=2', 'a=3'], 1)
    await roll('keys')
    const { logs } = bench.broker()
    const one = await bench.settled(logs.compact('keys', 1))
    expect(one).toMatchObject({ recordsRead: 3, recordsRemoved: 2 })
    expect(one.bytesRead).toBeGreaterThan(one.bytesWritten)
    expect(pairs('keys', 0)).toHaveLength(3)
    expect(pairs('keys', 1)).toEqual(['a=3'])
    expect(await bench.settled(logs.compact('keys'))).toMatchObject({ recordsRemoved: 1 })
    expect(pairs('keys', 0)).toEqual(['a=2', 'b=1'])
    expect(await bench.settled(logs.compact('keys'))).toEqual({
      bytesRead: 0,
      bytesWritten: 0,
      recordsRead: 0,
      recordsRemoved: 0,
    })
  })

  test('rejects non-compacted and unknown topics', async () => {
    createTopic(link, 'plain')
    const { logs } = bench.broker()
    await expect(logs.compact('plain')).rejects.toThrow('Cannot compact plain')
    await expect(logs.compact('nowhere')).rejects.toThrow(
      'Topic nowhere does not exist on this broker.',
    )
  })

  test('rejects with the underlying I/O error', async () => {
    createTopic(link, 'keys', { configs: COMPACT })
    put('keys', ['a=1', 'a=2'])
    await roll('keys')
    bench.files.decide(({ path, kind }) =>
      kind === 'write' && path.includes('.cleaned') ? { kind: 'fail', code: 'EIO' } : undefined,
    )
    await expect(bench.settled(bench.broker().logs.compact('keys'))).rejects.toThrow('EIO')
    bench.files.decide(() => undefined)
    await bench.settled(bench.broker().logs.compact('keys'))
    expect(pairs('keys')).toEqual(['a=2'])
  })

  test('is canceled when the broker stops', async () => {
    createTopic(link, 'keys', { configs: COMPACT })
    put('keys', ['a=1', 'a=2'])
    await roll('keys')
    const round = bench.broker().logs.compact('keys')
    const rejected = expect(round).rejects.toThrow(
      'Compaction was cancelled because the broker is stopping.',
    )
    await bench.stop()
    await rejected
    await bench.start()
    link = bench.link()
    expect(pairs('keys')).toEqual(['a=1', 'a=2'])
  })
})
