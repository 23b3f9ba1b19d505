// Runs a job, makes up to two random changes, and runs it again. Runs have one or two instances,
// old or future event times, and crashes. Either the results equal the model, or the job is
// rejected for a change that the model finds harmful. Its remedy then gives the right results.
import assert from 'node:assert/strict'
import { test } from 'vitest'
import { silentLogger } from '../../../../base/logger.ts'
import { type Random, randomBelow, seededRandom } from '../../../../base/random.ts'
import { ZERO_UUID } from '../../../../base/uuid.ts'
import { CreateTopics } from '../../../../protocol/api/19-create-topics.ts'
import { DeleteTopics } from '../../../../protocol/api/20-delete-topics.ts'
import { DeleteRecords } from '../../../../protocol/api/21-delete-records.ts'
import { applySeed } from '../../../../src/addons/seed/apply.ts'
import { StreamsBuilder } from '../../../../src/addons/streams/index.ts'
import {
  commitOffsets,
  committedOffsets,
  LATEST,
  produce,
  topicOffsets,
} from '../../../../src/client/index.ts'
import { partitionOfKey } from '../../../../src/client/partitioner.ts'
import { newTopic } from '../../../support/requests.ts'
import { seedsOf } from '../../../support/seeds.ts'
import { exportFiles, load } from '../../seed/harness.ts'
import { crashAtWrite, DAY_MS, HOUR_MS, type VirtualStage, virtualStage } from '../virtual-stage.ts'
import { deleteGroup } from '../../../../src/client/admin/groups.ts'
import { increasePartitions } from '../../../../src/client/admin/topics.ts'
import { define, EDITS, type Event, type Job, jobOf, modelOf, newKey, pick } from './changed-job.ts'

const KEYS = Array.from({ length: 8 }, (_, i) => `key-${i}`)
const RENAMED = /has no state|has missed records|unread record|seems to use|is gone/
const SWAP = 'swap the sides of a join'
const RELOAD = 'reload a recreated source'
const SKIP = 'skip a backlog'
/** The words with which a message names each change. */
const CHANGES: Record<string, RegExp> = {
  ...Object.fromEntries(Object.keys(EDITS).map((edit) => [edit, RENAMED])),
  'another window': /has changed from windows of/,
  'add partitions while stopped': /has \d partitions|Partitions were probably added|in has \d/,
  'add partitions while running': /has \d partitions|Partitions were probably added|in has \d/,
  'reset the input': /was reset to/,
  'reset all topics': /was reset to/,
  'reset a topic that has lost records': /was reset to/,
  'delete the group': /has no offsets/,
  [SWAP]: /has become the \w+ side/,
  [RELOAD]: /has no offsets/,
  [SKIP]: /was reset to/,
}

const RESETS = ['reset the input', 'reset all topics', 'delete the group', SKIP]

test.each(seedsOf(1, 128, 2))('a changed job is right or rejected, with seed %i', (seed) => {
  const random = seededRandom(seed)
  const changes = [Object.keys(CHANGES)[seed % Object.keys(CHANGES).length]!]
  if (!changes[0]!.startsWith('add partitions') && randomBelow(random, 2) === 0)
    changes.push(pick(random, Object.keys(EDITS)))
  return playHistory(random, changes)
})

// The input is in timestamp order, apart from a future event, so no window may lose a record.
test.each(seedsOf(1, 64, 1))(
  'an unchanged job without a grace period is right, with seed %i',
  (seed) => playHistory(seededRandom(seed), [], { graceMs: 0 }),
)

test.each(seedsOf(1, 32, 1))('a job on its exported seed is silent, with seed %i', (seed) =>
  playHistory(seededRandom(seed), [], { isSeeded: true }),
)

test.each(seedsOf(1, 32, 1))('a reset after seeding is rejected, with seed %i', (seed) =>
  playHistory(seededRandom(seed), [RESETS[seed % RESETS.length]!], { isSeeded: true }),
)

/** Exports all topics, deletes them and the group, and loads the export as a seed. */
async function replaceWithSeed({ admin, pass, remove, now }: VirtualStage) {
  const all = (await pass(admin.metadata(null))).topics
  const topics = all.filter(({ isInternal }) => !isInternal).map(({ name }) => name!)
  const options = { topics, maxRecords: 1000, registry: undefined }
  const exporting = exportFiles(admin, { ...options, warn() {}, exported() {} })
  // The export ends by loading a module, which takes real time and would outlast `pass`.
  await pass(admin.sleep(2000))
  const files = await exporting
  await pass(deleteGroup(admin, 'app'))
  for (const topic of topics) {
    await remove(topic)
    admin.invalidateTopic(topic)
  }
  const seed = await load(Object.fromEntries(files), {}, [], now())
  const how = { log: silentLogger, random: seededRandom(1), nowMs: now(), isDurable: false }
  await pass(applySeed(admin, seed, how))
}

async function playHistory(
  random: Random,
  changes: string[],
  { isSeeded = false, graceMs = HOUR_MS } = {},
) {
  const isEdit = changes.every((change) => change in EDITS)
  let job: Job = { ...jobOf(random), graceMs }
  if (changes.includes(SWAP)) for (const branch of job.branches) branch.side = 'left'
  let partitions = 2 + randomBelow(random, 2)
  const stage = await virtualStage({
    in: partitions,
    rows: partitions,
    partners: partitions,
    out0: 1,
    out1: 1,
  })
  const { admin, cluster, messages, pass } = stage
  const isDefault = randomBelow(random, 5) > 0
  const options = isDefault ? {} : ({ processingGuarantee: 'at_least_once' } as const)
  const events: Event[] = []
  const seen: [Event, Job][] = []
  const firstTime = stage.now() - pick(random, [60_000, 3 * DAY_MS])
  const isRecent = stage.now() - firstTime < HOUR_MS
  // Suppress holds the updates of a future event's row until the clock reaches it.
  const maySuppress =
    changes.includes('add or remove suppress') ||
    job.branches.some(({ suppress }) => suppress !== 'none')
  const futureId =
    isRecent && !maySuppress
      ? pick(random, [-1, randomBelow(random, 24), randomBelow(random, 48)])
      : -1
  const timeOf = (id: number) =>
    id === futureId ? stage.now() + HOUR_MS / 2 : firstTime + 300 * id
  const write = (topic: string, records, count: number) =>
    pass(
      produce(
        admin,
        topic,
        records.map(({ id, key, timestamp }) => {
          const partition = partitionOfKey(key, count)
          return { key: Buffer.from(key), value: Buffer.from(`${id}`), timestamp, partition }
        }),
      ),
    )
  const send = () => {
    const more = Array.from({ length: 24 }, (_, i) => {
      const id = events.length + i
      return { id, key: pick(random, KEYS), timestamp: timeOf(id) }
    })
    events.push(...more)
    return write('in', more, partitions)
  }
  /** With `isBusy`, closes the job during its first batch, so that repartition topics have lag. */
  const run = async ({ isBusy = false, during = null as (() => Promise<void>) | null } = {}) => {
    const version = job
    const seenNow = new Set<number>()
    const see = (id: number) => {
      // The results of a record that a crash repeats were aborted.
      if (!seenNow.has(id)) seen.push([events[id]!, version])
      seenNow.add(id)
      if (isBusy) queueMicrotask(() => void instances[0]!.streams.close())
    }
    // The stall monitor reports the wait for a crashed instance.
    const isExpected = (message: string) =>
      /^(Waiting|Resolved|Closing)/.test(message) ||
      (futureId >= 0 && message.includes('ahead of the clock'))
    const warn = (message: string) => isExpected(message) || messages.push(message)
    const start = () =>
      stage.startMortal((builder) => define(builder, version, see), {
        ...options,
        sessionTimeoutMs: 6000,
        warn,
      })
    const isPlain = isBusy || during !== null
    const instances = Array.from({ length: isPlain ? 1 : pick(random, [1, 2]) }, start)
    const mayCrash = isDefault && !isPlain && randomBelow(random, 2) === 0
    const stop = crashAtWrite(mayCrash ? 1 + randomBelow(random, 10) : 0, () => {
      instances[0]!.crash()
      instances[0] = start()
    })
    const isSettled = () => instances.every(({ streams }) => streams.state !== 'REBALANCING')
    do {
      await cluster.until(isSettled, 60_000)
      await cluster.pass(2500)
    } while (!isSettled())
    stop()
    await during?.()
    await stage.close()
  }
  const namesOf = (one: Job) => define(new StreamsBuilder(), one, String)
  const grow = async () => {
    await pass(increasePartitions(admin, ['in'], (partitions += 1 + randomBelow(random, 2))))
    admin.invalidateTopic('in')
  }

  const fillPartners = () =>
    write(
      'partners',
      KEYS.map((key) => ({ id: 0, key, timestamp: firstTime })),
      partitions,
    )
  const reload = async () => {
    for (const name of ['in', 'partners']) {
      await pass(
        admin.send(DeleteTopics, { topics: [{ name, topicId: ZERO_UUID }], timeoutMs: 1000 }),
      )
      const topic = newTopic(name, partitions)
      await pass(admin.send(CreateTopics, { topics: [topic], timeoutMs: 1000 }))
      admin.invalidateTopic(name)
    }
    await fillPartners()
    for (const [id, event] of events.entries())
      events[id] = { ...event, timestamp: event.timestamp + 7200 }
    await write('in', events, partitions)
  }

  await fillPartners()
  await write(
    'rows',
    KEYS.map((key) => ({ id: 0, key: newKey(key), timestamp: firstTime })),
    partitions,
  )
  await send()
  const isBusy = isEdit && randomBelow(random, 2) === 0
  await run({ isBusy })
  assert.deepEqual(messages, [], 'the first run prints nothing')
  if (isSeeded) await replaceWithSeed(stage)

  const first = job
  for (const change of changes) {
    if (change in EDITS) {
      job = structuredClone(job)
      EDITS[change]!(pick(random, job.branches), random, job)
    } else if (change === 'add partitions while stopped') await grow()
    else if (change === 'add partitions while running') {
      await run({
        during: () =>
          grow()
            .then(send)
            .then(() => cluster.pass(6000)),
      })
    } else if (change === 'delete the group') await pass(deleteGroup(admin, 'app'))
    else if (change === RELOAD) await reload()
    else if (change === SKIP) {
      await send()
      const ends = await pass(topicOffsets(admin, [await pass(admin.topic('in'))], LATEST))
      await pass(commitOffsets(admin, 'app', ends))
    } else {
      const offsets = await pass(committedOffsets(admin, 'app'))
      for (const [topic, committed] of offsets) {
        if (topic !== 'in' && change !== 'reset all topics') offsets.delete(topic)
        for (const [partition, end] of committed)
          committed.set(partition, change === 'reset all topics' ? 0 : randomBelow(random, end))
      }
      if (change === 'reset a topic that has lost records') {
        const lost = Array.from(offsets.get('in')!, ([partitionIndex, offset]) => {
          return { partitionIndex, offset }
        })
        const topics = [{ name: 'in', partitions: lost }]
        await pass(admin.send(DeleteRecords, { topics, timeoutMs: 1000 }))
      }
      await pass(commitOffsets(admin, 'app', offsets))
    }
  }
  const skipped = [0, 0]
  const forgetResults = async () => {
    seen.length = 0
    for (const id of [0, 1]) skipped[id] = (await stage.records(`out${id}`)).length
  }
  // A job that has neither offsets nor any of its old names starts again, as with a new ID.
  const oldNames = namesOf(first).flatMap(({ all }) => all)
  const keepsState = namesOf(job).some(({ all }) => all.some((name) => oldNames.includes(name)))
  if (!keepsState && [RELOAD, 'delete the group'].includes(changes[0]!)) await forgetResults()
  await send()
  const before = await stage.snapshot()
  await run()
  if (stage.failures.at(-1)?.message.startsWith('Cannot run'))
    assert.deepEqual(await stage.snapshot(), before, 'a rejected start changes nothing')

  const isRepeating = ['reset all topics', 'delete the group'].includes(changes[0]!)
  const isRight = async () => {
    for (const branch of job.branches) {
      const records = (await stage.records(`out${branch.id}`)).slice(skipped[branch.id])
      const rows = records.map(({ key, value }): [string, string] => [`${key}`, `${value}`])
      const found = Array.from(branch.isCount ? new Map(rows) : rows, (row) => row.join('='))
      // A job without state repeats the records of a repartition topic whose offsets were reset.
      const listOf = (all: string[]) => (isRepeating ? [...new Set(all)] : all).join()
      if (listOf(found.sort()) !== listOf(modelOf(branch, seen))) return false
    }
    return events.slice(-24).every((event) => seen.some(([one]) => one === event))
  }
  const about = () =>
    `${changes.join(' and ')}: ${JSON.stringify({ first, job, messages }, null, 1)}`
  if (messages.length > 0) assert.ok(isHarmful(), `rejected a harmless change, ${about()}`)

  // A remedy that keeps the state may rename something else, and is then followed by another one.
  let words = new RegExp(changes.map((change) => CHANGES[change]!.source).join('|') || '^\\b$')
  for (let remedies = 0, isReset = false; !(await isRight()); remedies++) {
    assert.match(messages.join('\n'), words, `wrong in silence, ${about()}`)
    assert.ok(!isReset, `wrong after starting again, ${about()}`)
    const printed = messages.splice(0).at(-1)!
    const pinned = /add repartition\(\{ partitions: (\d+)/.exec(printed)?.[1]
    const name = /pass \{ name: '(.+?)' \}/.exec(printed)?.[1]
    const [, store, as] = /Store (\S+) has no state.*pass \{ as: '(.+?)' \}/.exec(printed) ?? []
    const names = namesOf(job)
    job = structuredClone(job)
    const renamed = job.branches.find(({ id }) => store !== undefined && names[id]!.count === store)
    if (pinned !== undefined && job.pinned === undefined) {
      job.pinned = Number(pinned)
      for (const branch of job.branches) branch.storeName = names[branch.id]!.count
    } else if (renamed && remedies < 3 && !names.some(({ all }) => all.includes(as!))) {
      renamed.storeName = as
    } else if (name !== undefined && remedies < 3 && ownerOf(name)) {
      ownerOf(name)!.repartitionName = name
    } else {
      assert.match(printed, /streams\.reset\(\)/)
      if (/add repartition\(\) after|separates keys/.test(printed)) job.pinned ??= partitions
      await stage.reset((builder) => define(builder, job, String))
      isReset = true
      await forgetResults()
    }
    await run()
    words = new RegExp(`${words.source}|${RENAMED.source}`)
    if (await isRight()) assert.equal(messages.length, 0, `warned after the remedy, ${about()}`)
  }

  /** Returns true if a store would lose, misread or recount its state, or records would be lost. */
  function isHarmful(): boolean {
    if (changes.length === 0) return false
    if (changes[0]!.startsWith('add partitions')) return true
    const [oldNames, newNames] = [namesOf(first), namesOf(job)]
    return job.branches.some((branch) => {
      const old = first.branches.find(({ id }) => id === branch.id)!
      const [before, now] = [oldNames[branch.id]!, newNames[branch.id]!]
      if (!isEdit && (branch.isCount || branch.side)) return true
      if (branch.side !== old.side) return true
      if (branch.isCount && (before.count !== now.count || branch.windowMs !== old.windowMs))
        return true
      return isBusy && before.all.join() !== now.all.join()
    })
  }

  /** Returns the branch that wrote a repartition topic in the first run, if it still has one. */
  function ownerOf(name: string) {
    const owns = ({ id }) => namesOf(first)[id]!.all.includes(`${name}-repartition`)
    return job.branches.find(
      (one) => owns(one) && one.route !== 'direct' && one.repartitionName !== name,
    )
  }
}
