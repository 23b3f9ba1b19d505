// Scenarios for topic configs that affect the bytes in the log. They compare what is stored,
// fetched and rejected for each value, and after a change on the topic, the broker or the cluster
// default. Batches that a broker compressed are compared by their records, because compression
// libraries produce different bytes for the same input.
import { BatchView, nextBatch } from '../../../../protocol/records/batch.ts'
import { Codecs } from '../../../../protocol/records/compression/codecs.ts'
import { decodeRecords } from '../../../../protocol/records/decode.ts'
import { metadataApplied } from '../barriers.ts'
import { batch, BASE_TIME, encodeRecord, simpleBatch } from '../batch.ts'
import type { Json } from '../normalise.ts'
import { pick } from '../pick.ts'
import { fetchFrom, fetchRequest, makeTopic, produce, type Topic } from '../steps.ts'
import type { Scenario, Trial } from '../trial.ts'

const codecs = new Codecs()
const CODECS = [0, 1, 2, 3, 4]
const TOPIC = 2
const BROKER = 4
const SET = 0
const DELETE = 1

export const compressionTypes: Scenario = {
  name: '33-compression-types',
  async run(t) {
    for (const type of ['producer', 'uncompressed', 'gzip', 'snappy', 'lz4', 'zstd']) {
      const topic = await makeTopic(t, type, 1, { 'compression.type': type })
      for (const codec of CODECS) {
        await produce(t, topic, compressed(codec, 5), { label: `${type} of codec ${codec}` })
      }
      const sequenced = { producerId: 7_000_000, producerEpoch: 0, baseSequence: 0 }
      await produce(t, topic, compressed(0, 3, sequenced), { label: 'with a sequence' })
      await produce(t, topic, compressed(0, 3, sequenced), { label: 'again' })
      await noteRecords(t, topic, type)
    }
  },
}

export const compressionLevels: Scenario = {
  name: '33-compression-levels',
  async run(t) {
    const levels = {
      gzip: [-1, 1, 9],
      lz4: [1, 9, 17],
      zstd: [-131_072, -1, 1, 22],
    }
    for (const [type, values] of Object.entries(levels)) {
      for (const [i, level] of values.entries()) {
        const key = `compression.${type}.level`
        const configs = { 'compression.type': type, [key]: String(level) }
        const topic = await makeTopic(t, `${type}-${i}`, 1, configs)
        await produce(t, topic, compressed(0, 20), { label: `${type} at ${level}` })
        await noteRecords(t, topic, `${type} at ${level}`)
      }
    }
    for (const [key, value] of [
      ['compression.gzip.level', '0'],
      ['compression.gzip.level', '10'],
      ['compression.lz4.level', '0'],
      ['compression.lz4.level', '18'],
      ['compression.zstd.level', '23'],
      ['compression.zstd.level', '-131073'],
      ['compression.type', 'brotli'],
    ] as const) {
      const configs = [{ name: key, value }]
      const topics = [{ name: t.named('no'), numPartitions: 1, replicationFactor: 1, configs }]
      const request = { topics, timeoutMs: 5000 }
      await t.call('CreateTopics', t.newest('CreateTopics'), request, { label: `${key}=${value}` })
    }
  },
}

export const stampedTopics: Scenario = {
  name: '33-timestamp-types',
  async run(t) {
    for (const type of ['LogAppendTime', 'CreateTime']) {
      for (const compression of ['producer', 'uncompressed', 'gzip']) {
        const topic = await makeTopic(t, `${type}-${compression}`, 1, {
          'message.timestamp.type': type,
          'compression.type': compression,
        })
        for (const codec of [0, 1]) {
          await produce(t, topic, compressed(codec, 3), { label: `codec ${codec}` })
          const stamped = { attributes: 8 | codec }
          await produce(t, topic, simpleBatch(2, stamped), { label: `stamped, codec ${codec}` })
        }
        await noteRecords(t, topic, `${type}, ${compression}`)
      }
    }
  },
}

export const minInsyncReplicas: Scenario = {
  name: '33-min-insync-replicas',
  async run(t) {
    for (const least of ['1', '2', '7']) {
      const topic = await makeTopic(t, `of-${least}`, 1, { 'min.insync.replicas': least })
      for (const acks of [-1, 1]) {
        await produce(t, topic, simpleBatch(1), { acks, label: `${least} for acks ${acks}` })
      }
      await fetchFrom(t, topic)
    }
  },
}

export const decompressedRecords: Scenario = {
  name: '33-decompressed-size',
  async run(t) {
    const topic = await makeTopic(t, 'a', 1, { 'max.decompressed.message.bytes': '100' })
    for (const codec of CODECS) {
      for (const size of [60, 92, 93, 94, 95, 96, 97, 200]) {
        const one = compressedRecords(codec, [{ key: 'k', value: 'v'.repeat(size) }])
        await produce(t, topic, one, { label: `codec ${codec}, a value of ${size}` })
      }
    }
    const gzip = await makeTopic(t, 'gzip', 1, {
      'max.decompressed.message.bytes': '100',
      'compression.type': 'gzip',
    })
    await produce(t, gzip, simpleBatch(1, {}, 200), { label: 'sent without compression' })
  },
}

export const preallocated: Scenario = {
  name: '33-preallocate',
  async run(t) {
    const configs = { preallocate: 'true', 'internal.segment.bytes': '600' }
    const topic = await makeTopic(t, 'a', 1, configs)
    for (let i = 0; i < 8; i++) await produce(t, topic, simpleBatch(2, {}, 50))
    for (const offset of [0, 5, 15, 16]) await fetchFrom(t, topic, { offset })
    const topics = [{ topic: topic.name, partitions: [0] }]
    await t.call('DescribeLogDirs', t.newest('DescribeLogDirs'), { topics })
  },
}

export const liveSettings: Scenario = {
  name: '33-live-settings',
  async run(t) {
    const topic = await makeTopic(t, 'a')
    const large = simpleBatch(1, {}, 3000)
    const all = async (label: string) => {
      await produce(t, topic, large, { label: `large, ${label}` })
      await produce(t, topic, simpleBatch(2), { label: `old, ${label}` })
      await noteRecords(t, topic, label)
    }
    const levels: [string, number, string, string][] = [
      ['topic', TOPIC, topic.name, ''],
      ['broker', BROKER, '1', 'log.'],
      ['all brokers', BROKER, '', 'log.'],
    ]
    for (const [level, type, name, prefix] of levels) {
      const largest = type === TOPIC ? 'max.message.bytes' : 'message.max.bytes'
      const changes: [string, string][] = [
        [largest, '2000'],
        [`${prefix}message.timestamp.type`, 'LogAppendTime'],
        [`${prefix}message.timestamp.before.max.ms`, '1000'],
        ['compression.type', 'gzip'],
      ]
      for (const [key, value] of changes) {
        await alter(t, type, name, [key, SET, value])
        await all(`${key}=${value} on the ${level}`)
        await alter(t, type, name, [key, DELETE, null])
        await all(`${key} gone from the ${level}`)
      }
    }
  },
}

async function alter(
  t: Trial,
  resourceType: number,
  resourceName: string,
  [name, configOperation, value]: readonly [string, number, string | null],
): Promise<void> {
  const resources = [{ resourceType, resourceName, configs: [{ name, configOperation, value }] }]
  await t.call('IncrementalAlterConfigs', t.newest('IncrementalAlterConfigs'), { resources })
  await metadataApplied(t)
}

function compressed(codec: number, count: number, fields: object = {}): Buffer {
  const records = Array.from({ length: count }, (_, i) => ({
    key: `k${i}`,
    value: `value ${i} `.repeat(5),
    delta: i * 10,
    headers: [['h', String(i)]] as const,
  }))
  return compressedRecords(codec, records, fields)
}

function compressedRecords(
  codec: number,
  records: Parameters<typeof batch>[0],
  fields: object = {},
): Buffer {
  const plain = Buffer.concat(records.map((record, i) => encodeRecord(record, i)))
  const payload = Buffer.from(codecs.compress(codec, plain))
  return batch(records, { attributes: codec, payload, ...fields })
}

/**
 * Records the log's content in the transcript, without the sizes and CRCs of compressed batches.
 */
async function noteRecords(t: Trial, topic: Topic, label: string): Promise<void> {
  const client = await t.connect()
  const outcome = await client.call('Fetch', t.newest('Fetch'), fetchRequest(topic))
  client.close()
  const bytes =
    outcome.kind === 'reply' ? pick(outcome.body, 'responses.0.partitions.0.records') : undefined
  if (!ArrayBuffer.isView(bytes)) throw new Error(`${label}: no records but ${outcome.kind}`)
  t.fact(`records: ${label}`, describe(bytes as Uint8Array))
}

function describe(bytes: Uint8Array): Json {
  const found: Json[] = []
  for (let at = 0; ;) {
    const size = nextBatch(bytes, at, bytes.length)
    if (size === 0) return found
    const view = new BatchView(bytes).at(bytes, at)
    const records = decodeRecords(bytes.subarray(at, at + size), codecs, 1 << 24)
    found.push({
      offsets: [view.baseOffset, view.lastOffset],
      codec: view.codec,
      isLogAppendTime: view.isLogAppendTime,
      base: time(view.baseTimestamp),
      max: time(view.maxTimestamp),
      sound: view.verifyCrc(),
      sequence: [view.producerEpoch, view.baseSequence],
      plainBytes:
        view.codec === 0 ? Buffer.from(bytes.subarray(at + 61, at + size)).toString('hex') : '',
      records: Array.isArray(records)
        ? records.map((record) => [
            record.offset,
            time(record.timestamp),
            String(record.key),
            String(record.value),
            record.headers.map(({ key, value }) => `${key}=${String(value)}`).join(),
          ])
        : records.error,
    })
    at += size
  }
}

/** Masks a timestamp from the broker's clock, and keeps one that the scenario sent. */
function time(ms: number): Json {
  return ms > BASE_TIME + 1_000_000_000 ? '<time>' : ms
}
