// Runs a scenario's tasks, outboxes and at-least-once writer over topics that are arrays. Each
// record is a Produce request of its own, so a crash can separate any two records.
import { randomBelow, seededRandom } from '../../../../base/random.ts'
import { binaryString } from '../../../../protocol/records/binary.ts'
import { CacheBudget } from '../../../../src/addons/streams/cache-budget.ts'
import { Outbox } from '../../../../src/addons/streams/runtime/outbox.ts'
import { atLeastOnce } from '../../../../src/addons/streams/runtime/output-writers.ts'
import { RecordCounts } from '../../../../src/addons/streams/record-counts.ts'
import { Task } from '../../../../src/addons/streams/task.ts'
import { RecordBuffer } from '../../../../src/client/producer/record-buffer.ts'
import type { Scenario } from './scenario.ts'

const CRASH = new Error('crashed')

/** Returns the records of the topic `out`. */
export async function simulate(
  { builder, events }: Scenario,
  { seed, cacheBytes, crashes = 0, isExactlyOnce = false },
) {
  const random = seededRandom(seed)
  const topology = builder.build()
  const cache = cacheBytes === 0 ? undefined : new CacheBudget(cacheBytes, () => undefined)
  const topics = new Map()
  const logOf = (topic: string) => topics.get(topic) ?? topics.set(topic, []).get(topic)
  const append = (topic: string, record) =>
    logOf(topic).push({ headers: [], ...record, topic, partition: 0, offset: logOf(topic).length })
  for (const { topic, key, id, timestamp } of events)
    append(topic, { key: Buffer.from(key), value: Buffer.from(id), timestamp })

  function open(part, committed) {
    const outbox = new Outbox({
      names: { topic: (name) => name, changelog: (store) => `${store}-changelog` } as never,
      watch: { has: () => false } as never,
      partition: 0,
      stores: topology.storesDownstreamFirst(part),
      createBuffer: (topic) => new RecordBuffer(topic, null, { roundRobin: 0 }),
      changing: () => undefined,
    })
    const task = new Task({
      counts: new RecordCounts(topology),
      topology,
      part,
      partition: 0,
      now: () => 0,
      after: () => ({ cancel() {} }),
      send: (record) => outbox.add(record),
      log: (store, key, value, time) => outbox.changelog(store).put(binaryString(key), value, time),
      changelog: (store) => outbox.changelog(store),
      cache,
      isExactlyOnce,
      globalStores: new Map(),
      unreadable: 'fail',
      failed: 'fail',
    })
    for (const [name, store] of task.stores)
      for (const { key, value, timestamp } of logOf(`${name}-changelog`))
        store.restore(key, value, timestamp)
    for (const [name, ms] of committed.times) task.observedTime(name).ms = ms
    task.start()
    return { part, task, outbox, committed }
  }

  /** Writes `count` records. Buffers that are sent at the same time advance in random order. */
  async function deliver(output, count: number) {
    const sending = []
    const write = () => {
      while (sending.length > 0) {
        const i = randomBelow(random, sending.length)
        const { topic, records, done } = sending[i]
        if (records.length > 0 && count-- > 0) append(topic, records.shift().record)
        else {
          sending.splice(i, 1)
          done(records.length > 0 ? CRASH : null)
        }
      }
    }
    const sendAll = (buffer, done) => {
      sending.push({ topic: buffer.topic, records: [...buffer.records()], done })
      queueMicrotask(write)
    }
    const writer = atLeastOnce({ sendAll } as never, { commit() {} } as never)
    await writer
      .deliver({
        ...output,
        changes: [output.changes],
        deadLetters: async () => [],
        offsets: [],
        wrote() {},
      })
      .catch((error) => {
        if (error !== CRASH) throw error
      })
  }

  /** Processes some records, and then commits or crashes. */
  async function runBatch(running) {
    const { part, task, outbox, committed } = running
    const offsets = part.topics.map((topic: string, i: number) => {
      const from = committed.offsets[i]
      const records = logOf(topic).slice(from, from + randomBelow(random, 20))
      for (const record of records) task.queueOf(record.topic).add([record])
      return from + records.length
    })
    while (task.process())
      if (task.isWaiting() && randomBelow(random, 3) === 0) await task.release()
    while (task.isWaiting()) await task.release()
    while (task.emitCached());
    const output = outbox.take()
    if (crashes > 0 && randomBelow(random, 2) === 0) {
      crashes--
      const sizeOf = (buffers) => buffers.flatMap((buffer) => [...buffer.records()]).length
      const [results, changes] = [sizeOf(output.results), sizeOf(output.changes)]
      const counts = [
        randomBelow(random, results + 1),
        results + randomBelow(random, changes + 1),
        Infinity,
      ]
      // The records of an aborted transaction are never read.
      if (!isExactlyOnce) await deliver(output, counts[[0, 1, 1, 1, 2][randomBelow(random, 5)]])
      task.close()
      Object.assign(running, open(part, committed))
    } else {
      await deliver(output, Infinity)
      const times = [...task.observedTimes].map(([name, { ms }]) => [name, ms])
      running.committed = { offsets, times }
    }
  }

  const tasks = topology
    .subTopologies()
    .map((part) => open(part, { offsets: part.topics.map(() => 0), times: [] }))
  for (;;) {
    const behind = tasks.filter(({ part, committed }) =>
      part.topics.some((topic, i) => committed.offsets[i] < logOf(topic).length),
    )
    if (behind.length === 0) return logOf('out')
    await runBatch(behind[randomBelow(random, behind.length)])
  }
}
