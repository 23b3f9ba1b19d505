// Tests state that outlives a task, on disk and in standby replicas, with both group protocols.
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import {
  KafkaStreams,
  keyValueStoreBuilder,
  Serdes,
  SessionWindows,
  StreamsBuilder,
  TimeWindows,
} from '../../../src/addons/streams/index.ts'
import { SURVEY_FETCH_BYTES } from '../../../src/addons/streams/runtime/key-survey.ts'
import { Replicas } from '../../../src/addons/streams/runtime/replicas.ts'
import { StateDirectory } from '../../../src/addons/streams/runtime/state-directory.ts'
import { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { PATIENT, SAMPLED_GUARANTEES, stage, text } from './stage.ts'
import { acceptanceIn } from './virtual-stage.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { fullTest } from '../../support/full-test.ts'
import { findGroup } from '../../../src/client/admin/groups.ts'
import { deleteTopics } from '../../../src/client/admin/topics.ts'

const PROTOCOLS = ['classic', 'streams'] as const
const CHANGELOG = 'app-counts-changelog'
const soon = (check) => vi.waitFor(check, { timeout: 60_000, interval: 10 })

function directory(): string {
  const made = mkdtempSync(path.join(tmpdir(), 'samsa-state-'))
  onTestFinished(() => rmSync(made, { recursive: true, force: true }))
  return made
}

function counting(peek = (_key, _value) => {}) {
  const builder = new StreamsBuilder()
  const counts = builder.stream('in', text).groupByKey().count({ as: 'counts' })
  counts.mapValues(String, Serdes.string).toStream().peek(peek).to('out')
  return builder
}

const countsOf = (streams) =>
  Object.fromEntries(streams.getKeyValueStore('counts', Serdes.string, Serdes.long).all())

async function count(kafka, keys: string) {
  await kafka.produce(
    'in',
    ...keys.split('').map((key) => ({ key, value: '', partition: key.charCodeAt(0) % 2 })),
  )
  await kafka.waitForNoLag('app', PATIENT)
}

/** Returns a function that gives the offsets at which the topic was fetched from now on. */
function watchFetches(kafka, topicId) {
  const before = new Set(kafka.requests('Fetch'))
  return () =>
    kafka
      .requests('Fetch')
      .slice(before.size)
      // The check of the last saved record reads uncommitted, unlike a restore.
      .filter(({ body }) => body.isolationLevel === 1)
      .flatMap(({ body }) => body.topics.filter((one) => one.topicId === topicId))
      .flatMap(({ partitions }) => partitions)
      // The check for split keys reads a limited number of records, and restores nothing.
      .filter(({ partitionMaxBytes }) => partitionMaxBytes !== SURVEY_FETCH_BYTES)
      .map(({ fetchOffset }) => fetchOffset)
}

test.each(SAMPLED_GUARANTEES)(
  'a restart resumes from disk, and reads only new changelog records (%s)',
  async (processingGuarantee) => {
    const { kafka, client, run } = await stage({ in: 2, out: 1 })
    const [stateDir, warn] = [directory(), vi.fn()]
    const first = await run(counting(), { stateDir, processingGuarantee })
    await count(kafka, 'aab')
    await first.close()
    const elsewhere = await run(counting(), { processingGuarantee })
    await count(kafka, 'a')
    await elsewhere.close()
    const fetches = watchFetches(kafka, (await client.topic(CHANGELOG)).topicId)
    const second = await run(counting(), { stateDir, processingGuarantee, warn })
    expect(countsOf(second)).toEqual({ a: 3, b: 1 })
    expect(fetches()).toEqual([processingGuarantee === 'at_least_once' ? 2 : 3])
    expect(warn).not.toHaveBeenCalled()
  },
)

fullTest('changes from an uncommitted transaction are not written to disk', async () => {
  const { kafka, run, results } = await stage({ in: 2, out: 1 })
  const options = { stateDir: directory(), processingGuarantee: 'exactly_once_v2' } as const
  const first = await run(counting(), options)
  await count(kafka, 'a')
  kafka.faults.add({ api: 'TxnOffsetCommit', then: { error: 'TRANSACTION_ABORTABLE' }, times: 1 })
  await count(kafka, 'a')
  await first.close()
  const failed = vi.fn()
  await run(
    counting(() => expect.unreachable()),
    { ...options, failed },
  )
  await kafka.produce('in', { key: 'a', value: '', partition: 1 })
  await soon(() => expect(failed).toHaveBeenCalled())
  await run(counting(), options)
  expect(await results(3)).toEqual(['a=1', 'a=2', 'a=3'])
})

fullTest('state that is corrupt or belongs to another changelog is restored again', async () => {
  const { kafka, client, run } = await stage({ in: 2, out: 1 })
  const [stateDir, warn] = [directory(), vi.fn()]
  const first = await run(counting(), { stateDir })
  await count(kafka, 'ab')
  await first.close()
  writeFileSync(path.join(stateDir, 'app/0/counts-0/1.run'), '')
  const second = await run(counting(), { stateDir, warn })
  expect(countsOf(second)).toEqual({ a: 1, b: 1 })
  expect(warn.mock.calls).toEqual([
    [
      'Restoring store counts-0 from the beginning, because its local state cannot be reused: it is corrupt (a file is too short)',
    ],
  ])
  await second.close()
  await deleteTopics(client, [CHANGELOG])
  const acceptChanges = ['store:counts']
  expect(countsOf(await run(counting(), { stateDir, warn, acceptChanges }))).toEqual({})
  expect(warn).toHaveBeenCalledWith(
    'Restoring store counts-1 from the beginning, because its local state cannot be reused: its topic was recreated',
  )
})

fullTest('a store whose type has changed is rejected until its changelog is deleted', async () => {
  // Without the layout in the commits, only the state directory shows the change.
  const config = { 'offset.metadata.max.bytes': 200 }
  const { kafka, client, run } = await stage({ in: 2, out: 1 }, { config })
  const stateDir = directory()
  const acceptChanges = ['store:counts']
  const windowed = (windows) => {
    const builder = new StreamsBuilder()
    builder.stream('in', text).groupByKey().windowedBy(windows).count({ as: 'counts' })
    return builder
  }
  const tumbling = windowed(TimeWindows.ofSizeWithNoGrace(1000))
  const rejectionOf = async (builder) => {
    const failed = vi.fn()
    expect((await run(builder, { stateDir, failed })).state).toBe('ERROR')
    await soon(() => expect(failed.mock.lastCall?.[0].code).toBe('STATE'))
    return failed.mock.lastCall![0].message
  }
  const countOnce = async (builder) => {
    const streams = await run(builder, { stateDir, acceptChanges })
    await count(kafka, 'a')
    await streams.close()
  }
  // An empty changelog cannot be misread.
  await (await run(tumbling, { stateDir })).close()
  await countOnce(counting())
  expect(await rejectionOf(tumbling)).toContain(
    'store counts has changed its kind from key-value to window',
  )
  await deleteTopics(client, [CHANGELOG])
  await countOnce(tumbling)
  const sessions = windowed(SessionWindows.ofInactivityGapAndGrace(1000, 0))
  expect(await rejectionOf(sessions)).toContain('has changed its kind from window to session')
})

test('the error for a changelog record that cannot be restored names the store', async () => {
  const { kafka, run } = await stage({ in: 1, [CHANGELOG]: 1 })
  await kafka.produce(CHANGELOG, { key: 'a', value: '1' })
  const builder = new StreamsBuilder()
  const windows = SessionWindows.ofInactivityGapAndGrace(1000, 0)
  builder.stream('in', text).groupByKey().windowedBy(windows).count({ as: 'counts' })
  const failed = vi.fn()
  const { message } = await run(builder).catch((error) => error)
  await run(builder, { failed, ...acceptanceIn(message) })
  await soon(() => expect(failed.mock.lastCall?.[0].message).toContain('changelog of store counts'))
})

fullTest(
  'global tables are stored on disk too, and serdes are prepared for the stored entries',
  async () => {
    const { kafka, client, run } = await stage({ in: 1, rows: 2 })
    const stateDir = directory()
    const prepare = vi.fn(() => undefined)
    const builder = new StreamsBuilder()
    builder.globalTable('rows', {
      key: Serdes.string,
      value: { ...Serdes.string, prepare },
      as: 'rows',
    })
    builder.stream('in', text).foreach(String)
    await kafka.produce(
      'rows',
      { key: 'a', value: '1', partition: 0 },
      { key: 'b', value: '2', partition: 1 },
    )
    await (await run(builder, { stateDir })).close()
    prepare.mockClear()
    const fetches = watchFetches(kafka, (await client.topic('rows')).topicId)
    const rows = (await run(builder, { stateDir })).getKeyValueStore('rows', text.key, text.value)
    expect([...rows.all()].join()).toBe('a,1,b,2')
    expect(fetches()).not.toContain(0)
    expect(prepare).toHaveBeenCalledTimes(2)
  },
)

fullTest('a custom store is restored from its whole changelog at each start', async () => {
  const { kafka, run } = await stage({ in: 2 })
  const stateDir = directory()
  const restore = vi.fn()
  const inner = keyValueStoreBuilder('own', text)
  const own = {
    ...inner,
    build: (context) => ({ name: 'own', inner: inner.build(context), restore }),
  }
  const builder = new StreamsBuilder()
  builder.stream('in', text).process(
    (context) =>
      ({ key }) =>
        context.getStateStore(own).inner.put(key, 'x'),
    { stores: [own] },
  )
  const first = await run(builder, { stateDir })
  await count(kafka, 'ab')
  await first.close()
  await run(builder, { stateDir })
  expect(restore).toHaveBeenCalledTimes(2)
})

function countingIn(store: typeof COUNTS) {
  const builder = new StreamsBuilder()
  builder.stream('in', text).process(
    (context) => {
      const counts = context.getStateStore(store)
      return ({ key }) => counts.put(key, (counts.get(key) ?? 0) + 1)
    },
    { stores: [store] },
  )
  return builder
}

const COUNTS = keyValueStoreBuilder('counts', { key: Serdes.string, value: Serdes.long })

fullTest(
  'a custom store that wraps a built-in one is restored from its whole changelog',
  async () => {
    const { kafka, run } = await stage({ in: 2 })
    const stateDir = directory()
    const bare = { ...COUNTS, build: ({ log, timestamp }) => COUNTS.build({ log, timestamp }) }
    for (const [i, store] of [COUNTS, bare, bare, COUNTS].entries()) {
      const streams = await run(countingIn(store), { stateDir })
      await count(kafka, 'a')
      expect(countsOf(streams)).toEqual({ a: i + 1 })
      await streams.close()
    }
  },
)

fullTest('a write from a timer after its task was closed does not reach the store', async () => {
  const { kafka, run } = await stage({ in: 1 })
  const options = { stateDir: directory(), processingGuarantee: 'exactly_once_v2' } as const
  const builder = new StreamsBuilder()
  const opened = vi.fn()
  builder.stream('in', text).process(
    (context) => {
      const counts = context.getStateStore(COUNTS)
      opened(counts)
      return ({ key }) => {
        if (key !== 'skip') counts.put(key, 1)
      }
    },
    { stores: [COUNTS] },
  )
  const first = await run(builder, options)
  // The task is reopened on a store that has no uncommitted changes.
  kafka.faults.add({ api: 'TxnOffsetCommit', then: { error: 'TRANSACTION_ABORTABLE' }, times: 1 })
  await kafka.produce('in', { key: 'skip', value: '' })
  await kafka.waitForNoLag('app', PATIENT)
  expect(opened).toHaveBeenCalledTimes(2)
  opened.mock.calls[0]![0].put('late', 1)
  await count(kafka, 'b')
  await first.close()
  expect(countsOf(await run(builder, options))).toEqual({ b: 1 })
})

fullTest('an in-memory store can still be queried after close', async () => {
  const { kafka, run } = await stage({ in: 2, out: 1 })
  const streams = await run(counting())
  const counts = streams.getKeyValueStore('counts', Serdes.string, Serdes.long)
  await count(kafka, 'aab')
  await streams.close()
  expect(Object.fromEntries(counts.all())).toEqual({ a: 2, b: 1 })
})

test('an unusable file in the state directory fails with STATE', async () => {
  const { run } = await stage({ in: 1 })
  const stateDir = directory()
  mkdirSync(path.join(stateDir, 'app/0/member'), { recursive: true })
  await expect(run(counting(), { stateDir })).rejects.toMatchObject({ code: 'STATE' })
})

test.each(sampleAt([0], PROTOCOLS))(
  'an instance removes its crashed predecessor from the group (%s)',
  async (groupProtocol) => {
    const { kafka, run } = await stage({ in: 2, out: 1 })
    const options = { stateDir: directory(), groupProtocol, sessionTimeoutMs: 600_000 }
    const first = await run(counting(), { ...options, closeTimeoutMs: 100 })
    await count(kafka, 'ab')
    const api = groupProtocol === 'classic' ? 'LeaveGroup' : 'StreamsGroupHeartbeat'
    kafka.faults.add({ api, then: 'hang' })
    await first.close()
    kafka.faults.clear()
    const second = await run(counting(), options)
    expect(second.tasks().active).toEqual(['0_0', '0_1'])
  },
)

fullTest.each(PROTOCOLS)(
  'a standby takes over without reading the changelog (%s)',
  async (groupProtocol) => {
    const config = { 'group.streams.num.standby.replicas': '1' }
    const { kafka, client, run, results } = await stage({ in: 2, out: 1 }, { config })
    const stateDir = directory()
    const options = {
      groupProtocol,
      processingGuarantee: 'exactly_once_v2',
      standbyReplicas: groupProtocol === 'classic' ? 1 : 0,
    } as const
    const first = await run(counting(), { ...options, stateDir })
    await count(kafka, 'ab')
    const second = await run(counting(), {
      ...options,
      ...(groupProtocol === 'classic' && { stateDir }),
    })
    const isShared = () => {
      const [one, other] = [first.tasks(), second.tasks()]
      expect([one.active.length, other.active.length]).toEqual([1, 1])
      expect([one.standby, other.standby]).toEqual(
        [other, one].map(({ active }) => [{ id: active[0], lag: 0 }]),
      )
    }
    await soon(isShared)
    expect((await findGroup(client, 'app'))!.groupType.toLowerCase()).toBe(groupProtocol)
    expect(readdirSync(path.join(stateDir, 'app'))).toHaveLength(
      groupProtocol === 'classic' ? 2 : 1,
    )
    await count(kafka, 'abab')
    const fetches = watchFetches(kafka, (await client.topic(CHANGELOG)).topicId)
    await first.close()
    await soon(() =>
      expect(second.tasks()).toEqual({
        active: expect.objectContaining({ length: 2 }),
        standby: [],
      }),
    )
    await count(kafka, 'ab')
    expect((await results(8)).sort().join()).toBe('a=1,a=2,a=3,a=4,b=1,b=2,b=3,b=4')
    expect(fetches()).not.toContain(0)
  },
)

fullTest(
  'an application with internal topics can switch group protocols while it is stopped',
  async () => {
    const { kafka, run, results } = await stage({ in: 2, rows: 3, out: 1 })
    const builder = new StreamsBuilder()
    const counts = builder
      .stream('in', text)
      .groupBy(() => 'all', text)
      .count()
    counts
      .leftJoin(builder.table('rows', text), (sum) => `${sum}`, Serdes.string)
      .toStream()
      .to('out')
    for (const [i, groupProtocol] of (['classic', 'streams', 'classic'] as const).entries()) {
      const streams = await run(builder, { groupProtocol })
      await count(kafka, 'a')
      expect((await results(i + 1)).at(-1)).toBe(`all=${i + 1}`)
      await streams.close()
    }
    await (await run(builder, { groupProtocol: 'streams' })).close()
    const failed = vi.fn()
    const acceptChanges = ['store:counts']
    await run(counting(), { groupProtocol: 'streams', failed, acceptChanges })
    await soon(() =>
      expect(failed.mock.lastCall?.[0].message).toContain('already has a different topology'),
    )
    await (await run(counting(), { acceptChanges })).close()
    expect((await run(counting(), { groupProtocol: 'streams' })).tasks().active).toHaveLength(2)
  },
)

test('rejects invalid options', async () => {
  const { run } = await stage({ in: 1 })
  const made =
    (options, builder = counting()) =>
    () =>
      new KafkaStreams(builder.build(), { applicationId: 'a', bootstrapServers: 'a:1', ...options })
  const patterned = new StreamsBuilder()
  patterned.stream(/in/, text)
  expect(made({ groupProtocol: 'consumer' })).toThrow("'classic' or 'streams', but got 'consumer'")
  expect(made({ groupProtocol: 'streams' }, patterned)).toThrow('does not support topic patterns')
  expect(made({ groupProtocol: 'streams', standbyReplicas: 1 })).toThrow(
    'streams.num.standby.replicas',
  )
  expect(made({ standbyReplicas: -1 })).toThrow(
    'standbyReplicas: expected an integer of 0 or more, but got -1',
  )
  expect(made({ standbyReplicas: '1' })).toThrow(
    "standbyReplicas: expected an integer of 0 or more, but got the string '1'",
  )
  expect(made({ stateDir: true })).toThrow('stateDir: expected the path of a directory')
  const stateDir = path.join(directory(), 'file')
  writeFileSync(stateDir, '')
  await expect(run(counting(), { stateDir })).rejects.toThrow(`stateDir ${stateDir} cannot be used`)
})

test('reports a misspelled option, and a store that is not in the topology', () => {
  const warn = vi.fn()
  const options = { applicationId: 'a', bootstrapServers: 'a:1', statedir: '/s', warn }
  const streams = new KafkaStreams(counting().build(), options)
  expect(warn.mock.calls).toEqual([
    ['Ignoring the unknown option statedir. Did you mean stateDir?'],
  ])
  expect(countsOf(streams)).toEqual({})
  expect(() => streams.getKeyValueStore('count', Serdes.string, Serdes.long)).toThrow(
    "there is no store named 'count'; the stores of the topology are: counts",
  )
})

test('discards state that may have missed records, and removes the state of moved tasks', async () => {
  const clock = new VirtualClock()
  const fs = new MemoryFileSystem({ defer: (run) => clock.endOfTurn(run), now: () => 0 })
  const warn = vi.fn()
  const replicas = new Replicas({
    directory: await StateDirectory.open(fs, '/s', 'app'),
    clock,
    warn,
  })
  const take = (start, end) =>
    replicas.take('store', 0, {
      topicId: 't',
      starts: new Map([[0, start]]),
      ends: new Map([[0, end]]),
    })
  const offsetAfter = (ms, start, end) => {
    take(0, 5).advance(0, 5)
    replicas.keepOnly([])
    clock.advance(ms)
    return take(start, end).offsets.get(0) ?? warn.mock.lastCall![0].split(': ')[1]
  }
  expect(offsetAfter(0, 5, 9)).toBe(5)
  expect(offsetAfter(0, 6, 9)).toBe('records that it had not read yet were deleted from its topic')
  expect(offsetAfter(0, 0, 3)).toBe('its topic was truncated')
  expect(offsetAfter(90_000_000, 0, 5)).toBe(5)
  expect(offsetAfter(90_000_000, 0, 6)).toBe('it is more than a day behind')
  replicas.keepOnly([])
  const after = (ms) => {
    clock.advance(ms)
    replicas.removeUnused()
    return fs.readdir('/s/app/0')
  }
  expect([after(0), after(599_000), after(1000)]).toEqual([['store-0'], ['store-0'], []])
})
