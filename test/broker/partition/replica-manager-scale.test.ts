// Tests a broker with many partitions. It pins the number of file operations per partition, to
// catch regressions, and checks that no single tick processes all partitions.
import { expect, test, vi } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import type { Clock } from '../../../base/clock.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { Deadlines } from '../../../base/deadlines.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import type { MetadataImage, TopicImage } from '../../../src/broker/controller/image.ts'
import { MetadataLoader } from '../../../src/broker/controller/metadata-loader.ts'
import { ReplicaManager } from '../../../src/broker/partition/replica-manager.ts'
import { TickScheduler } from '../../../src/broker/partition/tick-scheduler.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { TailCache } from '../../../storage/segment/tail-cache.ts'
import { LIMITS, records } from '../../storage/log/log-kit.ts'
import { SETTINGS, topicOf } from './partition-kit.ts'
import { fullTest } from '../../support/full-test.ts'

const ID = 'AAAAAAAAAAAAAAAAAAAAAQ'
const OTHER_ID = 'AAAAAAAAAAAAAAAAAAAAAg'
const COUNT = 100

/** One broker's partitions, on a file system where each operation takes 0.1 ms. */
class Place {
  readonly virtual = new VirtualClock()
  /** Milliseconds that pass on each clock read, so that every step of sliced work takes time. */
  lookMs = 0
  #looked = 0
  readonly clock: Clock = {
    now: () => this.virtual.now(),
    monotonic: () => this.fs.operations.length / 10 + (this.#looked += this.lookMs),
    at: (deadline, run) => this.virtual.at(deadline, run),
    endOfTurn: (run) => this.virtual.endOfTurn(run),
  }
  readonly fs: FaultyFileSystem
  readonly notes: string[] = []
  partitions: ReplicaManager

  constructor() {
    const memory = new MemoryFileSystem({
      defer: (run) => this.virtual.endOfTurn(run),
      now: () => this.virtual.now(),
    })
    memory.mkdir('/data')
    this.fs = new FaultyFileSystem(memory)
    this.partitions = this.open(false)
  }

  open(cleanShutdown: boolean): ReplicaManager {
    this.partitions = new ReplicaManager({
      fs: this.fs,
      clock: this.clock,
      deadlines: new Deadlines(this.clock),
      random: seededRandom(3),
      codecs: new Codecs(),
      tail: new TailCache(1_048_576),
      producerIdExpirationMs: () => 86_400_000,
      directory: '/data',
      nodeId: 1,
      logDirectories: [{ path: '/data', id: 'ZGlyZWN0b3J5LW9mLXRlcw', cleanShutdown }],
      settingsOf: () => ({ partition: SETTINGS, log: LIMITS }),
      note: (_, line) => this.notes.push(line),
      onError: (error) => this.notes.push(String(error)),
      fenced: () => undefined,
      reopened: () => undefined,
      settleSoon: () => undefined,
    })
    return this.partitions
  }

  /**
   * Returns the count of each file operation per partition during `work`, ignoring operations
   * shared by all partitions.
   */
  perPartition(work: () => void): Record<string, number> {
    const from = this.fs.operations.length
    work()
    const counts: Record<string, number> = {}
    for (const { kind, path } of this.fs.operations.slice(from)) {
      if (!path.startsWith('/data/t-')) continue
      counts[kind] = (counts[kind] ?? 0) + 1 / COUNT
    }
    return Object.fromEntries(
      Object.entries(counts).map(([kind, count]) => [kind, Number(count.toFixed(3))]),
    )
  }

  /**
   * Runs until no tick or promise is pending, and returns the largest number of operations in one
   * tick.
   */
  async longestTurn(): Promise<number> {
    let longest = 0
    for (let idle = 0; idle < 5; idle++) {
      const from = this.fs.operations.length
      if (this.virtual.runTick()) idle = 0
      longest = Math.max(longest, this.fs.operations.length - from)
      await Promise.resolve()
    }
    return longest
  }
}

const IMAGE = new MetadataLoader('cluster').image()

function change(removed: TopicImage[], changed: TopicImage[]) {
  return { removed, changed, configured: new Set<string>() }
}

/** Appends one record to each partition, all in one tick. */
function appendAll(place: Place, turn: TickScheduler): void {
  for (const partition of place.partitions.all()) {
    const bytes = records(1, { baseOffset: 0 })
    expect(partition.append({ bytes, version: 9, origin: 'client' }).errorCode).toBe(0)
    turn.dirty(partition)
  }
}

function openAll(partitions: ReplicaManager): void {
  partitions.publish(IMAGE, change([], [topicOf(ID, COUNT)]))
  expect([...partitions.all()]).toHaveLength(COUNT)
}

function written(place: Place): TickScheduler {
  place.partitions.publish(IMAGE, change([], [topicOf(ID, COUNT)]))
  const turn = new TickScheduler(place.clock, (error) => place.notes.push(String(error)))
  appendAll(place, turn)
  place.virtual.settle()
  return turn
}

test('creating a partition needs no file operation, and its first write needs few', () => {
  const place = new Place()
  const create = () => place.partitions.publish(IMAGE, change([], [topicOf(ID, COUNT)]))
  expect(place.perPartition(create)).toEqual({})
  const turn = new TickScheduler(place.clock, (error) => place.notes.push(String(error)))
  appendAll(place, turn)
  const first = place.perPartition(() => place.virtual.settle())
  expect(first).toEqual({ mkdir: 1, open: 3, write: 3, truncate: 2, close: 2 })
  appendAll(place, turn)
  expect(place.perPartition(() => place.virtual.settle())).toEqual({ write: 1 })
})

fullTest('clean shutdown, clean startup and crash recovery need few file operations each', () => {
  const place = new Place()
  written(place)
  const stop = place.perPartition(() => expect(place.partitions.close()).toBe(true))
  expect(stop).toEqual({ open: 5, write: 3, truncate: 3, sync: 3, close: 6, syncDirectory: 1 })
  const start = () => openAll(place.open(true))
  const clean = { open: 6, close: 5, size: 5, read: 7, readdir: 1, stat: 1 }
  expect(place.perPartition(start)).toEqual(clean)
  expect([...place.partitions.all()].map(({ log }) => log.logEndOffset)).toEqual(
    Array(COUNT).fill(1),
  )
  const crashed = () => openAll(place.open(false))
  const unclean = { open: 3, close: 2, size: 2, read: 3, readdir: 1, stat: 1, unlink: 1 }
  expect(place.perPartition(crashed)).toEqual(unclean)
  expect(place.notes).toEqual([])
})

test("a sliced shutdown never blocks on a partition's sync and syncs nothing twice", async () => {
  const place = new Place()
  written(place)
  const waitedFor: string[] = []
  const syncDirectory = place.fs.syncDirectory.bind(place.fs)
  vi.spyOn(place.fs, 'syncDirectory').mockImplementation((path) => {
    waitedFor.push(path)
    syncDirectory(path)
  })
  const from = place.fs.operations.length
  const stopping = place.partitions.closeInSlices()
  await place.longestTurn()
  expect(await stopping).toBe(true)
  // These syncs run in the thread pool, several at a time.
  const synced = place.fs.operations.slice(from).filter(({ kind }) => kind.startsWith('sync'))
  const ofPartitions = synced.filter(({ path }) => path.startsWith('/data/t-'))
  expect(ofPartitions).toHaveLength(4 * COUNT)
  expect(new Set(ofPartitions.map(({ path }) => path)).size).toBe(4 * COUNT)
  // One sync covers the first checkpoint files, and one covers the log start offset checkpoint.
  expect(waitedFor).toEqual(['/data', '/data'])
})

test('a sliced shutdown is unclean if a log cannot be synced', async () => {
  for (const kind of ['sync', 'syncDirectory'] as const) {
    const place = new Place()
    written(place)
    place.fs.decide((one) =>
      one.kind === kind && one.path.startsWith('/data/t-7')
        ? { kind: 'fail', code: 'EIO' }
        : undefined,
    )
    const stopping = place.partitions.closeInSlices()
    await place.longestTurn()
    expect(await stopping).toBe(false)
    expect(place.notes.filter((line) => line.startsWith('failed to close t-7:'))).toHaveLength(1)
  }
})

test('shutdown syncs the data directory once for all partitions', () => {
  const place = new Place()
  written(place)
  const from = place.fs.operations.length
  place.partitions.close()
  const synced = place.fs.operations
    .slice(from)
    .filter(({ kind, path }) => kind === 'syncDirectory' && path === '/data')
  // There is also one sync per checkpoint file, including the topic IDs.
  expect(synced.length).toBeLessThanOrEqual(5)
})

test('startup, first writes, deletion and shutdown are spread over several ticks', async () => {
  const place = new Place()
  place.partitions.publish(IMAGE, change([], [topicOf(ID, COUNT)]))
  const turn = new TickScheduler(place.clock, (error) => place.notes.push(String(error)))
  appendAll(place, turn)
  let results = false
  turn.afterWrites(() => (results = true))
  expect(await place.longestTurn()).toBeLessThan(60)
  expect(results).toBe(true)
  const stopping = place.partitions.closeInSlices()
  expect(await place.longestTurn()).toBeLessThan(80)
  expect(await stopping).toBe(true)

  const again = place.open(true)
  again.publishInSlices(IMAGE, change([], [topicOf(ID, COUNT)]))
  expect([...again.opened()].length).toBeLessThan(COUNT)
  const opened = again.allApplied()
  expect(await place.longestTurn()).toBeLessThan(80)
  await opened
  expect([...again.all()].map(({ log }) => log.logEndOffset)).toEqual(Array(COUNT).fill(1))

  const from = place.fs.operations.length
  again.publish(IMAGE, change([topicOf(ID, COUNT)], []))
  expect(place.fs.operations.length - from).toBeLessThan(COUNT + 60)
  expect(await place.longestTurn()).toBeLessThan(80)
  expect(place.fs.readdir('/data').filter((name) => name.startsWith('t-'))).toEqual([])
  expect(place.notes).toEqual([])
})

fullTest('partitions of a large topic are opened and closed in time slices', () => {
  const place = new Place()
  const { partitions } = place
  place.lookMs = 0.5
  const topic = topicOf(ID, 1000)
  partitions.publish(IMAGE, change([], [topic]))
  expect([...partitions.opened()].length).toBeLessThan(20)
  // A partition that is requested is opened immediately.
  expect(partitions.get('t', 999)?.name).toBe('t-999')
  expect(partitions.get('t', 1000)).toBeUndefined()
  expect(partitions.errorForMissing('t', 999)).toBe(6)
  let most = 0
  for (let before = 0, more = true; more;) {
    before = [...partitions.opened()].length
    more = place.virtual.runTick()
    most = Math.max(most, [...partitions.opened()].length - before)
  }
  expect(most).toBeLessThan(20)
  expect([...partitions.opened()]).toHaveLength(1000)
  const all = [...partitions.all()]
  expect(all.map(({ index }) => index)).toEqual(Array.from({ length: 1000 }, (_, i) => i))

  const deleted = () => all.filter(({ state }) => state === 'deleted').length
  partitions.publish(IMAGE, change([topic], []))
  expect(partitions.get('t', 999)).toBeUndefined()
  expect(deleted()).toBeLessThan(20)
  most = 0
  for (let before = 0, more = true; more; most = Math.max(most, deleted() - before)) {
    before = deleted()
    more = place.virtual.runTick()
  }
  expect(most).toBeLessThan(20)
  expect(deleted()).toBe(1000)
  expect(place.notes).toEqual([])
})

test('changes reach partitions that are not open yet', () => {
  const place = new Place()
  const { partitions } = place
  place.lookMs = 5
  partitions.publish(IMAGE, change([], [topicOf(ID, 10)]))
  const { partitions: images, ...rest } = topicOf(ID, 12)
  const elected = images.map((image) => ({ ...image, leaderEpoch: 3 }))
  partitions.publish(IMAGE, change([], [{ ...rest, partitions: elected }]))
  expect([...partitions.opened()].length).toBeLessThan(5)
  expect([...partitions.all()].map(({ leaderEpoch }) => leaderEpoch)).toEqual(Array(12).fill(3))
})

test('deleting a topic before its partitions are open leaves nothing behind', () => {
  const place = new Place()
  const { partitions } = place
  place.lookMs = 5
  partitions.publish(IMAGE, change([], [topicOf(ID, 50)]))
  partitions.publish(IMAGE, change([topicOf(ID, 50)], []))
  expect(partitions.get('t', 40)).toBeUndefined()
  partitions.publish(IMAGE, change([], [topicOf(OTHER_ID, 3)]))
  place.virtual.settle()
  const found = [...partitions.all()].map(({ topicId, state }) => [topicId, state])
  expect(found).toEqual(Array(3).fill([OTHER_ID, 'leader']))
  expect(place.notes).toEqual([])
})

test('a topic recreated while the old partitions are still closing starts empty', () => {
  const place = new Place()
  written(place)
  place.lookMs = 5
  const [first] = place.partitions.all()
  place.partitions.publish(IMAGE, change([topicOf(ID, COUNT)], []))
  place.partitions.publish(IMAGE, change([], [topicOf(OTHER_ID, COUNT)]))
  expect(first!.log.state).toBe('closed')
  const turn = new TickScheduler(place.clock, (error) => place.notes.push(String(error)))
  place.lookMs = 0
  appendAll(place, turn)
  place.virtual.settle()
  const ends = [...place.partitions.all()].map(({ log }) => log.logEndOffset)
  expect(ends).toEqual(Array(COUNT).fill(1))
  expect(place.partitions.close()).toBe(true)
  openAgain(place)
  expect(place.notes).toEqual([])
})

function openAgain(place: Place): void {
  const again = place.open(true)
  again.publish(IMAGE, change([], [topicOf(OTHER_ID, COUNT)]))
  again.reconcileDirectories(publisherOf(topicOf(OTHER_ID, COUNT)))
  place.virtual.settle()
  const found = [...again.all()].map(({ topicId, log }) => [topicId, log.logEndOffset])
  expect(found).toEqual(Array(COUNT).fill([OTHER_ID, 1]))
}

/** Returns a metadata image with only the fields that the directories read. */
function publisherOf(topic: TopicImage): MetadataImage {
  return { ...IMAGE, topicsByName: new Map([[topic.name, topic]]) }
}

test('a shutdown before all partitions are open keeps all checkpoint entries', async () => {
  const place = new Place()
  const turn = written(place)
  appendAll(place, turn)
  place.virtual.settle()
  for (const partition of place.partitions.all()) partition.deleteRecordsBefore(1)
  expect(place.partitions.close()).toBe(true)
  const again = place.open(true)
  place.lookMs = 5
  again.publishInSlices(IMAGE, change([], [topicOf(ID, COUNT)]))
  expect([...again.opened()].length).toBeLessThan(5)
  again.close()
  place.lookMs = 0
  openAll(place.open(false))
  const starts = [...place.partitions.all()].map(({ log }) => log.logStartOffset)
  expect(starts).toEqual(Array(COUNT).fill(1))
})

test('a topic recreated while the old directories await removal starts empty', () => {
  const place = new Place()
  written(place)
  place.partitions.publish(IMAGE, change([topicOf(ID, COUNT)], []))
  const waiting = place.fs.readdir('/data').filter((name) => /^t-\d+$/.test(name))
  expect(waiting.length).toBeGreaterThan(0)
  place.partitions.publish(IMAGE, change([], [topicOf(OTHER_ID, COUNT)]))
  const turn = new TickScheduler(place.clock, (error) => place.notes.push(String(error)))
  appendAll(place, turn)
  place.virtual.settle()
  expect([...place.partitions.all()].map(({ log }) => log.logEndOffset)).toEqual(
    Array(COUNT).fill(1),
  )
  expect(place.partitions.close()).toBe(true)
  const again = place.open(true)
  again.publish(IMAGE, change([], [topicOf(OTHER_ID, COUNT)]))
  expect([...again.all()].map(({ log }) => log.logEndOffset)).toEqual(Array(COUNT).fill(1))
  expect(place.notes).toEqual([])
})

test('directories awaiting removal at shutdown are not treated as stray at the next start', () => {
  const place = new Place()
  written(place)
  place.partitions.publish(IMAGE, change([topicOf(ID, COUNT)], []))
  expect(place.partitions.close()).toBe(true)
  place.open(true).reconcileDirectories(IMAGE)
  place.virtual.settle()
  expect(place.fs.readdir('/data').filter((name) => name.startsWith('t-'))).toEqual([])
  expect(place.notes).toEqual([`removing /data/*-delete: ${COUNT} left by an earlier run`])
})

test('offset checkpoints are written only when an offset has changed', () => {
  const place = new Place()
  const turn = written(place)
  const checkpoint = vi.spyOn(place.partitions.directories.all[0]!.checkpoints, 'writeLater')
  const rounds = (): number => {
    place.partitions.directories.writeIfChanged()
    place.virtual.settle()
    return checkpoint.mock.calls.length
  }
  expect(rounds()).toBe(1)
  expect(rounds()).toBe(1)
  appendAll(place, turn)
  place.virtual.settle()
  expect(rounds()).toBe(2)
  expect(rounds()).toBe(2)
  place.partitions.publish(IMAGE, change([topicOf(ID, COUNT)], []))
  expect(rounds()).toBe(3)
  expect(rounds()).toBe(3)
  expect(place.fs.readdir('/data')).toContain('recovery-point-offset-checkpoint')
})

test('a failed checkpoint write is retried even if no offset has changed', () => {
  const place = new Place()
  written(place)
  place.fs.decide(({ kind, path }) =>
    kind === 'open' && path.includes('recovery-point') ? { kind: 'fail', code: 'EIO' } : undefined,
  )
  place.partitions.directories.writeIfChanged()
  place.virtual.settle()
  place.fs.decide(() => undefined)
  expect(place.fs.readdir('/data')).not.toContain('recovery-point-offset-checkpoint')
  place.partitions.directories.writeIfChanged()
  place.virtual.settle()
  expect(place.fs.readdir('/data')).toContain('recovery-point-offset-checkpoint')
})
