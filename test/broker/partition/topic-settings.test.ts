// Checks that each topic setting that affects stored bytes applies from the next append, whether it
// is set on the topic, on the broker or cluster-wide, and stops applying when it is removed.
import { beforeEach, describe, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { errorName } from '../../../protocol/errors.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { BrokerHarness, DATA } from '../../support/broker-harness.ts'
import { batchesIn, batchOf, START_TIME } from '../../support/batches.ts'
import { BROKER, changeConfig, DELETE, SET, TOPIC } from '../../support/configs.ts'
import { sampledTest } from '../../support/full-test.ts'
import type { RawLink } from '../../support/raw-link.ts'
import {
  append,
  createTopic,
  fetchDraft,
  fetched,
  offsetAt,
  produced,
  produceDraft,
} from '../../support/requests.ts'

let bench: BrokerHarness
let link: RawLink

beforeEach(async () => {
  bench = await BrokerHarness.start({ set: ['samsa.record.age=timestamp'] })
  link = bench.link()
  createTopic(link, 't')
  append(link, 't', ['first'])
})

function produceBatch(batch: Uint8Array): string {
  const draft = produceDraft('t', batch, { acks: -1 })
  return errorName(produced(link.sendRequest(Produce, 9, draft)).errorCode)
}

function recordAt(timestamp: number, bytes = 10): Buffer {
  return buildBatch([{ timestamp, key: null, value: Buffer.alloc(bytes, 'v') }])
}

/** The newest batch of the log. */
function lastBatch() {
  const offset = offsetAt(link, 't', -1).offset - 1
  return batchesIn(fetched(link.sendRequest(Fetch, 12, fetchDraft('t', { offset }))).records).at(
    -1,
  )!
}

function files(suffix: string): string[] {
  return bench.memory
    .readdir(`${DATA}/t-0`)
    .filter((name) => name.endsWith(suffix))
    .map((name) => `${DATA}/t-0/${name}`)
}

async function roll(): Promise<void> {
  await bench.settled(bench.broker().logs.roll('t'))
}

/** Returns the number of segments that these batches fill, not counting the roll after them. */
async function segmentsOf(batches: readonly Uint8Array[]): Promise<number> {
  await roll()
  const before = files('.log').length
  for (const batch of batches) expect(produceBatch(batch)).toBe('NONE')
  return files('.log').length - before + 1
}

interface Case {
  readonly keys: readonly [topic: string, broker: string]
  readonly value: string
  /** Observes the setting's effect. Returns `usual` without the setting and `changed` with it. */
  readonly look: () => unknown
  readonly usual: unknown
  readonly changed: unknown
}

const CASES: readonly Case[] = [
  {
    keys: ['compression.type', 'compression.type'],
    value: 'gzip',
    look: () => {
      append(link, 't', ['a', 'b'])
      return lastBatch().codec
    },
    usual: 0,
    changed: 1,
  },
  {
    keys: ['message.timestamp.type', 'log.message.timestamp.type'],
    value: 'LogAppendTime',
    look: () => {
      append(link, 't', ['a'])
      return lastBatch().isLogAppendTime
    },
    usual: false,
    changed: true,
  },
  {
    keys: ['message.timestamp.before.max.ms', 'log.message.timestamp.before.max.ms'],
    value: '1000',
    look: () => produceBatch(recordAt(bench.clock.now() - 1001)),
    usual: 'NONE',
    changed: 'INVALID_TIMESTAMP',
  },
  {
    keys: ['message.timestamp.after.max.ms', 'log.message.timestamp.after.max.ms'],
    value: '1000',
    look: () => produceBatch(recordAt(bench.clock.now() + 1001)),
    usual: 'NONE',
    changed: 'INVALID_TIMESTAMP',
  },
  {
    keys: ['max.message.bytes', 'message.max.bytes'],
    value: '200',
    look: () => produceBatch(recordAt(START_TIME, 200)),
    usual: 'NONE',
    changed: 'MESSAGE_TOO_LARGE',
  },
  {
    keys: ['max.decompressed.message.bytes', 'max.decompressed.message.bytes'],
    value: '100',
    look: () => produceBatch(batchOf(['v'.repeat(200)], { codec: 1 })),
    usual: 'NONE',
    changed: 'INVALID_RECORD',
  },
  {
    keys: ['segment.bytes', 'log.segment.bytes'],
    value: '1048576',
    look: () => segmentsOf([recordAt(START_TIME, 600_000), recordAt(START_TIME, 600_000)]),
    usual: 1,
    changed: 2,
  },
  {
    keys: ['segment.ms', 'log.roll.ms'],
    value: '1000',
    look: () => segmentsOf([0, 1000, 1001].map((ms) => recordAt(START_TIME + ms))),
    usual: 1,
    changed: 2,
  },
  {
    keys: ['segment.index.bytes', 'log.index.size.max.bytes'],
    value: '12',
    look: () => segmentsOf([0, 1, 2].map(() => recordAt(START_TIME, 5000))),
    usual: 1,
    changed: 3,
  },
  {
    keys: ['index.interval.bytes', 'log.index.interval.bytes'],
    value: '100',
    look: async () => {
      await roll()
      for (let i = 0; i < 5; i++) expect(produceBatch(recordAt(START_TIME, 100))).toBe('NONE')
      await roll()
      return bench.memory.stat(files('.index').at(-1)!)!.size / 8
    },
    usual: 0,
    changed: 4,
  },
  {
    keys: ['preallocate', 'log.preallocate'],
    value: 'true',
    look: async () => {
      changeConfig(link, 't', 'segment.bytes', { operation: SET, text: '1048576' })
      await roll()
      append(link, 't', ['a'])
      return bench.memory.stat(files('.log').at(-1)!)!.size === 1_048_576
    },
    usual: false,
    changed: true,
  },
  {
    keys: ['file.delete.delay.ms', 'log.segment.delete.delay.ms'],
    value: '0',
    look: async () => {
      append(link, 't', ['a'])
      changeConfig(link, 't', 'retention.bytes', { operation: SET, text: '0' })
      await bench.settled(bench.broker().logs.retain('t'))
      bench.advance(20)
      return files('.log.deleted').length === 0
    },
    usual: false,
    changed: true,
  },
]

describe.each(CASES)('$keys.0', ({ keys, value, look, usual, changed }) => {
  sampledTest(3).each([
    ['the topic', TOPIC, 't'],
    ['the broker', BROKER, '1'],
    ['all brokers', BROKER, ''],
  ])('applies immediately when it is changed on %s', async (_, type, name) => {
    const key = type === TOPIC ? keys[0] : keys[1]
    const after = (change: { operation: number; text?: string }): unknown => {
      expect(changeConfig(link, name, key, { type, ...change })).toBe(0)
      // Let files that the previous observation scheduled for deletion be removed.
      bench.advance(120_000)
      return look()
    }
    expect(await look()).toBe(usual)
    expect(await after({ operation: SET, text: value })).toBe(changed)
    expect(await after({ operation: DELETE })).toBe(usual)
  })
})

test('a topic value overrides a broker value, which overrides the cluster default', () => {
  const codecWith = (type: number, name: string, text: string): number => {
    expect(changeConfig(link, name, 'compression.type', { type, operation: SET, text })).toBe(0)
    append(link, 't', ['a'])
    return lastBatch().codec
  }
  expect(codecWith(BROKER, '', 'gzip')).toBe(1)
  expect(codecWith(BROKER, '1', 'snappy')).toBe(2)
  expect(codecWith(TOPIC, 't', 'lz4')).toBe(3)
  expect(codecWith(BROKER, '1', 'zstd')).toBe(3)
  expect(codecWith(TOPIC, 't', 'producer')).toBe(0)
})

test('segment.jitter.ms makes segments roll earlier', async () => {
  changeConfig(link, 't', 'segment.ms', { operation: SET, text: '100000' })
  const batches = Array.from({ length: 90 }, (_, i) => recordAt(START_TIME + i * 1000))
  expect(await segmentsOf(batches)).toBe(1)
  changeConfig(link, 't', 'segment.jitter.ms', { operation: SET, text: '90000' })
  expect(await segmentsOf(batches)).toBeGreaterThan(1)
})

test('a compacted topic rolls after max.compaction.lag.ms regardless of segment.ms', async () => {
  const ages = [0, 1000, 1001]
  const keyed = (ms: number): Buffer =>
    buildBatch([{ timestamp: START_TIME + ms, key: Buffer.from('k'), value: null }])
  changeConfig(link, 't', 'max.compaction.lag.ms', { operation: SET, text: '1000' })
  expect(await segmentsOf(ages.map(keyed))).toBe(1)
  changeConfig(link, 't', 'cleanup.policy', { operation: SET, text: 'compact' })
  expect(await segmentsOf(ages.map(keyed))).toBe(2)
})

test('the highest gzip level writes fewer bytes than the fastest', () => {
  const text = Array.from({ length: 400 }, (_, i) => `value ${i % 37} of ${i * i}`)
  const sizeAt = (level: string): number => {
    changeConfig(link, 't', 'compression.gzip.level', { operation: SET, text: level })
    append(link, 't', text)
    return lastBatch().sizeInBytes
  }
  changeConfig(link, 't', 'compression.type', { operation: SET, text: 'gzip' })
  const [fastest, best, usual] = [sizeAt('1'), sizeAt('9'), sizeAt('-1')]
  expect(best).toBeLessThan(fastest)
  expect(usual).toBeLessThan(fastest)
})
