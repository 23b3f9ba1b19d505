// Runs a job on topics whose producers use random partitioners, in one run, two runs or two
// instances. The job must stop exactly if the model finds records that must meet in different
// partitions. The histories stay within the memory limits, and write each row only once.
import { expect, test } from 'vitest'
import { type Random, randomBelow, seededRandom } from '../../../../base/random.ts'
import {
  JoinWindows,
  SessionWindows,
  SlidingWindows,
  Suppressed,
  TimeWindows,
} from '../../../../src/addons/streams/index.ts'
import { partitionOfKey, produce } from '../../../../src/client/index.ts'
import { seedsOf } from '../../../support/seeds.ts'
import { text } from '../stage.ts'
import { HOUR_MS, virtualStage } from '../virtual-stage.ts'
import { pick } from './changed-job.ts'

interface Sent {
  readonly topic: string
  readonly key: string
  readonly partition: number
  readonly timestamp: number
}

const KEYS = ['', 'a', 'bb', 'ccc', 'd', 'ee']
const PRODUCERS = ['murmur2', 'crc32', 'custom', 'round-robin'] as const
const WINDOW_MS = 4000
const JOIN_WINDOWS = JoinWindows.ofTimeDifferenceAndGrace(WINDOW_MS, HOUR_MS)

const isPair = (topic: string) => (one: Sent, other: Sent) =>
  one.topic === 'in' && other.topic === topic
const inInput = isPair('in')
const isNear = (one: Sent, other: Sent) => Math.abs(one.timestamp - other.timestamp) <= WINDOW_MS
const nearInInput = (one: Sent, other: Sent) => inInput(one, other) && isNear(one, other)
const windowOf = ({ timestamp }: Sent) => Math.floor(timestamp / WINDOW_MS)
const rekeyed = (stream) => stream.selectKey((key) => key, text.key)

function counting(windows?: unknown) {
  return ({ input, name }) => {
    const grouped = input.groupByKey()
    const counts = (windows ? grouped.windowedBy(windows) : grouped).count({ as: name })
    counts.suppress(Suppressed.untilTimeLimit(0, { name: name && 'buffer' }))
  }
}

/** `meet` is true for two records of a key that one task must see. */
const JOBS = {
  count: { define: counting(), meet: inInput },
  'time windows': {
    define: counting(TimeWindows.ofSizeAndGrace(WINDOW_MS, HOUR_MS)),
    meet: (one, other) => inInput(one, other) && windowOf(one) === windowOf(other),
  },
  'sliding windows': {
    define: counting(SlidingWindows.ofTimeDifferenceAndGrace(WINDOW_MS, HOUR_MS)),
    meet: nearInInput,
  },
  sessions: {
    define: counting(SessionWindows.ofInactivityGapAndGrace(WINDOW_MS, HOUR_MS)),
    meet: nearInInput,
  },
  'repartitioned count': {
    define: ({ input, name }) => input.repartition({ name }).groupByKey().count(),
    meet: () => false,
  },
  'stream join': {
    define: ({ input, stream, name }) =>
      input.join(stream('other'), String, JOIN_WINDOWS, { name }),
    meet: (one, other) => isPair('other')(one, other) && isNear(one, other),
  },
  'self-join': {
    define: ({ input, name }) => input.join(input, String, JOIN_WINDOWS, { name }),
    meet: nearInInput,
  },
  'repartitioned self-join': {
    define: ({ input, name }) =>
      rekeyed(input).join(input.repartition(), String, JOIN_WINDOWS, { name }),
    meet: () => false,
  },
  lookup: {
    define: ({ builder, input, name }) =>
      input.leftJoin(builder.table('rows', { ...text, as: name }), String),
    meet: isPair('rows'),
  },
  'repartitioned lookup': {
    define: ({ builder, input }) => rekeyed(input).join(builder.table('rows', text), String),
    meet: isPair('rows'),
    movesInput: true,
  },
  'global lookup': {
    define: ({ builder, input }) => input.join(builder.globalTable('rows', text), String, String),
    meet: () => false,
  },
  'table join': {
    define: ({ builder, input, name }) =>
      input.toTable({ as: name }).join(builder.table('rows', text), String),
    meet: (one, other) => inInput(one, other) || isPair('rows')(one, other),
  },
}

/** Returns a producer, which chooses the partition of each key. */
function producerOf(kind: (typeof PRODUCERS)[number], partitions: number) {
  let turn = 0
  return (key: string) => {
    if (kind === 'round-robin') return turn++ % partitions
    return kind === 'custom' ? key.length % partitions : partitionOfKey(key, partitions, kind)
  }
}

async function playHistory(random: Random, kind: keyof typeof JOBS) {
  const job = JOBS[kind]
  const partitions = 2 + randomBelow(random, 3)
  const stage = await virtualStage({ in: partitions, other: partitions, rows: partitions })
  const usual = pick(random, PRODUCERS)
  const isFiltered = randomBelow(random, 2) === 0
  const name = pick(random, [undefined, 'named'])
  const how = pick(random, ['one run', 'two runs', 'two instances'])
  const stateStoreCacheMaxBytes = pick(random, [0, 0, 1_000_000])

  const sent: Sent[] = []
  let time = stage.now() - HOUR_MS / 2
  const write = async (topic: string, keys: string[]) => {
    const producer = randomBelow(random, 5) === 0 ? pick(random, PRODUCERS) : usual
    const [partitionOf, spread] = [producer, 'round-robin' as const].map((one) =>
      producerOf(one, partitions),
    )
    const records = keys.map((key) => {
      // As in librdkafka, an empty key does not choose a partition.
      const partition = key === '' && isFiltered ? spread!(key) : partitionOf!(key)
      return { topic, key, partition, timestamp: (time += 1 + randomBelow(random, 1500)) }
    })
    sent.push(...records)
    const value = Buffer.from('x')
    const bytes = records.map((one) => ({ ...one, key: Buffer.from(one.key), value }))
    await stage.pass(produce(stage.admin, topic, bytes))
  }
  const writeEvents = async () => {
    for (const topic of ['in', 'other'])
      await write(
        topic,
        Array.from({ length: 1 + randomBelow(random, 7) }, () => pick(random, KEYS)),
      )
  }
  const define = (builder) => {
    const stream = (topic: string) => {
      const all = builder.stream(topic, text)
      return isFiltered ? all.filter((key) => key !== '') : all
    }
    job.define({ builder, stream, input: stream('in'), name })
  }
  const run = () => stage.run(define, { stateStoreCacheMaxBytes })

  await write('rows', KEYS.slice(randomBelow(random, 3)))
  await writeEvents()
  if (how !== 'one run') await run()
  if (how === 'two runs') await stage.close()
  if (how === 'two instances') await run()
  await writeEvents()
  await (how === 'two instances' ? stage.cluster.pass(20_000) : run())

  const entered = sent
    .filter(({ key }) => !(isFiltered && key === ''))
    .map((one) =>
      'movesInput' in job && one.topic === 'in'
        ? { ...one, partition: partitionOfKey(one.key, partitions) }
        : one,
    )
  const isSplit = entered.some((one) =>
    entered.some(
      (other) => one.key === other.key && one.partition !== other.partition && job.meet(one, other),
    ),
  )
  const codes = new Set(stage.failures.map((error) => (error as { code?: string }).code))
  const history = JSON.stringify({ kind, how, partitions, isFiltered, sent })
  expect([...codes], history).toEqual(isSplit ? ['NOT_COPARTITIONED'] : [])
}

const KINDS = Object.keys(JOBS) as (keyof typeof JOBS)[]

test.each(seedsOf(1, 192, 3))('a job stops exactly if its keys are split, with seed %i', (seed) =>
  playHistory(seededRandom(seed), KINDS[seed % KINDS.length]!),
)
