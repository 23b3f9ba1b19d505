// Compares samsa/streams with Kafka Streams. Each run is a new application that reads the same
// input. The measurement ends when the broker has the committed offsets of the whole input, which
// both libraries commit only after their output and changelogs are written.
import { rmSync } from 'node:fs'
import path from 'node:path'
import { bufferOf } from '../../base/buffer-view.ts'
import { committedOffsets } from '../../test/e2e/real-clients/single-requests.ts'
import { until } from '../../test/support/until.ts'
import { recyclePages } from '../method/pages.ts'
import type { Environment } from './environment.ts'
import { JAVA_HEAP_MB } from './programs.ts'
import * as data from './streams-data.ts'
import { filledTopic, readTopic } from './topics.ts'
import type { StreamsJob } from './workers/streams-job.ts'
import type { LibraryWorkload, Run } from './workload.ts'

/** The default of statestore.cache.max.bytes in Kafka Streams. */
const CACHE_BYTES = 10 * 1024 * 1024
const KEYS = 10_000
/** With fewer records, many of the random keys would be missing, or written only once. */
export const MIN_RECORDS_PER_KEY = 10
/** The approximate size of the output and changelog records for one input record. */
const WRITTEN_BYTES_PER_RECORD = 60
const COMMIT_TIMEOUT_MS = 60_000
const COMMIT_POLL_MS = 3
/** The input's timestamps start this long ago, so that none is in the future. */
const INPUT_AGE_MS = 3_600_000

const NOTE = `Each library commits on its default schedule. Kafka Streams has a heap limit of ${JAVA_HEAP_MB} MB, so its peak memory shows what it takes
with that limit, and not the least that it needs.`

interface Variant {
  readonly topology: StreamsJob['topology']
  readonly isOnDisk?: boolean
  readonly isExactlyOnce?: boolean
  readonly isCached?: boolean
}

export const STREAMS_WORKLOADS: readonly LibraryWorkload[] = [
  workloadOf('filter-map', 'Filter and map', 400_000, { topology: 'filter-map' }),
  ...[false, true].flatMap((isOnDisk) => [
    count({ isOnDisk, isCached: true }),
    count({ isOnDisk, isCached: true, isExactlyOnce: true }),
    count({ isOnDisk }),
    count({ isOnDisk, isExactlyOnce: true }),
  ]),
  workloadOf('join-memory', 'Windowed join, in memory', 80_000, { topology: 'join' }),
  workloadOf('join-disk', 'Windowed join, on disk', 50_000, { topology: 'join', isOnDisk: true }),
]

/**
 * Returns a workload with another number of keys. It has its own name and label, so that its
 * results are not mistaken for those of the normal workload.
 */
export function withKeys(workload: LibraryWorkload, keys: number): LibraryWorkload {
  if (keys === KEYS) return workload
  return {
    ...workload,
    name: `${workload.name} --keys ${keys}`,
    label: `${workload.label}, ${keys.toLocaleString('en-US')} keys`,
    size: { records: Math.max(workload.size.records!, MIN_RECORDS_PER_KEY * keys), keys },
  }
}

function count(variant: Omit<Variant, 'topology'>): LibraryWorkload {
  const { isOnDisk, isCached, isExactlyOnce } = variant
  const name = [
    isExactlyOnce ? 'eos' : 'count',
    isOnDisk ? 'disk' : 'memory',
    isCached ? 'cached' : 'uncached',
  ]
  const label = [
    isExactlyOnce ? 'Exactly-once count' : 'Count',
    isOnDisk ? 'on disk' : 'in memory',
    isCached ? 'caches on' : 'caches off',
  ]
  const records = isCached ? 500_000 : 160_000
  return workloadOf(name.join('-'), label.join(', '), records, { ...variant, topology: 'count' })
}

function workloadOf(
  name: string,
  label: string,
  records: number,
  variant: Variant,
): LibraryWorkload {
  return {
    name: `streams-${name}`,
    area: 'streams',
    label,
    note: NOTE,
    peers: process.env['BENCH_BEFORE'] ? ['before', 'kafka-streams'] : ['kafka-streams'],
    size: { records, keys: KEYS },
    group: `${variant.topology}-${variant.isOnDisk ? 'disk' : 'memory'}`,
    prepare(environment, size) {
      const topics = variant.topology === 'join' ? 2 : 1
      const perTopic = { records: Math.ceil(size.records! / topics), keys: size.keys! }
      return prepare(environment, variant, perTopic)
    },
  }
}

async function prepare(
  environment: Environment,
  variant: Variant,
  size: data.StreamsSize,
): Promise<Run> {
  const inputs = await writeInputs(environment, variant, size)
  return async (side) => {
    const applicationId = environment.newName()
    const job: StreamsJob = {
      topology: variant.topology,
      bootstrapServers: environment.bootstrapServers,
      applicationId,
      inputs,
      output: await environment.newTopic(),
      records: size.records * inputs.length,
      isOnDisk: variant.isOnDisk === true,
      stateDir: path.join(environment.home, applicationId),
      isExactlyOnce: variant.isExactlyOnce === true,
      cacheBytes: variant.isCached ? CACHE_BYTES : 0,
      windowMs: data.JOIN_WINDOW_MS,
      graceMs: data.JOIN_GRACE_MS,
    }
    const program =
      side === 'samsa'
        ? 'samsa-streams'
        : side === 'before'
          ? 'samsa-streams-before'
          : 'kafka-streams'
    const worker = await environment.worker(side, program)
    recyclePages(variant.isCached ? 0 : job.records * WRITTEN_BYTES_PER_RECORD)
    const { sample } = await worker.run(job, () => untilCommitted(environment, job))
    rmSync(job.stateDir, { recursive: true, force: true })
    const check = checkOf(variant, size)
    let results = 0
    await readTopic(environment, job.output, ({ key, value }) => {
      check.add(bufferOf(key!).toString(), bufferOf(value!))
      results++
    })
    check.end()
    return { ...sample, results }
  }
}

async function writeInputs(
  environment: Environment,
  { topology }: Variant,
  size: data.StreamsSize,
): Promise<string[]> {
  const firstMs = Date.now() - INPUT_AGE_MS
  const isJoin = topology === 'join'
  const write = (text: 'order' | 'payment') =>
    filledTopic(environment, size.records, (index) => ({
      key: Buffer.from(isJoin ? data.joinKeyAt(index, size) : data.keyAt(index, size)),
      value: Buffer.from(data.valueAt(index, text)),
      timestamp: firstMs + (isJoin ? data.joinTimeAt(index, size) : Math.floor(index / 100)),
    }))
  return isJoin ? [await write('order'), await write('payment')] : [await write('order')]
}

function checkOf({ topology, isCached }: Variant, size: data.StreamsSize): data.OutputCheck {
  if (topology === 'count') return data.countCheck(size, isCached === true)
  return topology === 'join' ? data.joinCheck(size) : data.filterMapCheck(size)
}

function untilCommitted({ broker }: Environment, job: StreamsJob): Promise<void> {
  const isCommitted = async () => {
    const offsets = await committedOffsets(broker.bootstrap, job.applicationId)
    return [...offsets.values()].reduce((sum, offset) => sum + offset, 0) === job.records
  }
  const what = `${job.applicationId} to commit its input`
  return until(what, COMMIT_TIMEOUT_MS, isCommitted, COMMIT_POLL_MS)
}
