// Looks up a table whose rows several partitioners have written, changed and deleted. A global table
// must give the newest row. A table must stop if it has used an outdated row, apart from the cases
// that the docs list, and may stop only if a result is wrong.
import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { type Random, randomBelow, seededRandom } from '../../../../base/random.ts'
import { partitionOfKey, produce } from '../../../../src/client/index.ts'
import { scratchDirectory } from '../../../support/samsa-process.ts'
import { seedsOf } from '../../../support/seeds.ts'
import { text } from '../stage.ts'
import { virtualStage } from '../virtual-stage.ts'
import { pick } from './changed-job.ts'

interface Sent {
  readonly key: string
  readonly value: string | null
  readonly partition: number
  readonly timestamp: number
}

const KEYS = ['a', 'bb', 'ccc', 'd', 'ee']
const HASHES = ['murmur2', 'crc32'] as const
const KINDS = ['table', 'global table', 'table without times'] as const

/** Plays three rounds of rows and then events, and returns the lookups with their results. */
async function play(random: Random, kind: (typeof KINDS)[number]) {
  const isGlobal = kind === 'global table'
  const partitions = 2 + randomBelow(random, 4)
  const stage = await virtualStage({ in: partitions, rows: partitions })
  // The other kinds give their latest rows to a backlog.
  const ways = ['running', 'restarts', 'two instances', ...(kind === 'table' ? ['backlog'] : [])]
  const how = pick(random, ways)
  const options = {
    stateStoreCacheMaxBytes: pick(random, [0, 1_000_000]),
    ...(isGlobal && how === 'restarts' && { stateDir: scratchDirectory() }),
  }
  const results = new Map<string, string | null>()
  const define = (builder) => {
    const input = builder.stream('in', text)
    const joiner = (event, row) => void results.set(event, row)
    if (isGlobal) return input.leftJoin(builder.globalTable('rows', text), String, joiner)
    const times = kind === 'table' ? {} : { timestamp: () => 0 }
    return input.leftJoin(builder.table('rows', { ...text, ...times }), joiner)
  }
  const write = async (topic: string, records: Sent[]) => {
    const bytes = (one: string | null) => (one === null ? null : Buffer.from(one))
    const encoded = records.map((one) => ({ ...one, key: bytes(one.key), value: bytes(one.value) }))
    await stage.pass(produce(stage.admin, topic, encoded))
  }
  const runOnce = async () => {
    const streams = stage.start(define, options)
    // The lock of a state directory takes real time.
    while (streams.state !== 'RUNNING' && stage.failures.length === 0) {
      await setImmediate()
      await stage.cluster.pass(10)
    }
    await stage.cluster.pass(10_000)
    await stage.close()
  }
  const stamp = async () => (await stage.cluster.pass(5), stage.now())
  const someKeys = () => KEYS.filter(() => randomBelow(random, 3) > 0)
  const all = Array.from({ length: partitions }, (_, partition) => partition)

  const rows: Sent[] = []
  const events: Sent[] = []
  const hasCopies = randomBelow(random, 6) === 0
  const isRunning = how === 'running' || how === 'two instances'
  if (isRunning) await stage.run(define, options)
  if (how === 'two instances') await stage.run(define, options)
  for (const round of [0, 1, 2]) {
    const written: Sent[] = []
    let hash = pick(random, HASHES)
    for (let turn = round === 0 ? 1 : randomBelow(random, 3); turn > 0; turn--) {
      hash = pick(random, HASHES)
      for (const key of round === 0 ? KEYS : someKeys()) {
        const value = pick(random, round === 0 ? ['x'] : ['x', 'y', 'y', 'z', 'z', null])
        const timestamp = await stamp()
        for (const partition of hasCopies ? all : [partitionOfKey(key, partitions, hash)])
          written.push({ key, value, partition, timestamp })
      }
    }
    rows.push(...written)
    // The partitions get their rows one after another, so an older row can arrive last.
    for (const partition of all) {
      const own = written.filter((one) => one.partition === partition)
      if (own.length > 0) await write('rows', own)
      await stage.cluster.pass(pick(random, [0, 1000]))
      // As the docs say, a restart forgets the times of tombstones.
      const mayRestart = 'stateDir' in options && written.every(({ value }) => value !== null)
      if (mayRestart && randomBelow(random, 3) === 0) await runOnce()
    }
    await stage.cluster.pass(1000)
    if (round > 0 && randomBelow(random, 3) === 0) hash = pick(random, HASHES)
    for (const key of someKeys()) {
      const partition = partitionOfKey(key, partitions, hash)
      events.push({ key, value: `${events.length}`, partition, timestamp: await stamp() })
      await write('in', events.slice(-1))
    }
    if (isRunning) await stage.cluster.pass(10_000)
    else if (how === 'restarts' || round === 2) await runOnce()
  }

  const lookups = events.map(({ key, value, partition, timestamp }) => {
    const ofKey = rows.filter((row) => row.key === key)
    const before = ofKey.filter((row) => row.timestamp < timestamp)
    return {
      result: results.get(value!),
      newest: before.at(-1)?.value ?? null,
      own: before.findLast((row) => row.partition === partition)?.value ?? null,
      isEverywhere: new Set(ofKey.map((row) => row.partition)).size === partitions,
    }
  })
  const history = JSON.stringify({ kind, how, partitions, options, rows, events })
  return { lookups, failures: stage.failures, history }
}

test.each(seedsOf(1, 120, 2))('a lookup uses the newest row, with seed %i', async (seed) => {
  const kind = KINDS[seed % KINDS.length]!
  const { lookups, failures, history } = await play(seededRandom(seed), kind)
  const results = lookups.map(({ result }) => result)
  if (kind === 'global table')
    return expect([results, failures], history).toEqual([lookups.map((one) => one.newest), []])

  const wrong = lookups.filter(({ own, newest }) => own !== newest)
  const proven = wrong.filter((one) => one.own && one.newest && !one.isEverywhere)
  for (const failure of failures) {
    expect(failure, history).toMatchObject({ code: 'NOT_COPARTITIONED' })
    const causes = failure.message.includes('has a newer one')
      ? wrong.filter((one) => one.own)
      : wrong
    expect(causes, `${failure.message} ${history}`).not.toEqual([])
  }
  if (failures.length > 0) return
  expect([results, proven], history).toEqual([lookups.map(({ own }) => own), []])
})
