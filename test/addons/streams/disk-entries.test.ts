// Compares in-memory and on-disk store entries with a Map, through process crashes and power
// failures.
import assert from 'node:assert'
import { expect, onTestFinished, test, vi } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { binaryString, bytesOf } from '../../../protocol/records/binary.ts'
import { DiskEntries } from '../../../src/addons/streams/state/disk/disk-entries.ts'
import { Page, PageCache } from '../../../src/addons/streams/state/disk/page.ts'
import { Run } from '../../../src/addons/streams/state/disk/run.ts'
import { type Entries, MemoryEntries } from '../../../src/addons/streams/state/entries.ts'
import { keyHash } from '../../../src/addons/streams/state/key-hash.ts'
import { TimedEntries, type TimedEntry } from '../../../src/addons/streams/state/timed-entries.ts'
import { Replicas } from '../../../src/addons/streams/runtime/replicas.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { memoryFiles } from '../../support/memory-files.ts'
import { seedsOf } from '../../support/seeds.ts'
import { sampleSize } from '../../support/sample.ts'
import { sampleAt } from '../../support/sample-at.ts'

const DIRECTORY = '/state'
const entry = (number: number, bytes = 8) => ({
  value: new Uint8Array(bytes).fill(number),
  timestamp: number,
})
const placeAt = (offset: number) => ({ topicId: 't', offsets: [[0, offset]] as const, savedAt: 0 })

function machine() {
  const clock = new VirtualClock()
  const memory = memoryFiles({
    defer: (run) => clock.endOfTurn(run),
    now: () => 0,
    crashable: true,
  })
  memory.mkdir(DIRECTORY)
  memory.syncDirectory('/')
  const open = (fs = new FaultyFileSystem(memory)) =>
    new DiskEntries({ fs, clock, cache: new PageCache(30_000) }, DIRECTORY)
  return { clock, memory, open }
}

/** Applies the same random changes to the entries and the model, and compares a few reads. */
function play(entries: Entries, model: Map<string, number>, random, steps: number): void {
  const anyKey = () =>
    ['', '\0', '\xff'][randomBelow(random, 3)]! +
    String(randomBelow(random, 400)).slice(randomBelow(random, 2))
  for (let step = 0; step < steps; step++) {
    const [key, number] = [anyKey(), randomBelow(random, 250)]
    if (randomBelow(random, 3) === 0) model.delete(key)
    else model.set(key, number)
    const stored = entry(number, number === 0 ? 100_000 : number)
    // Short values are normally binary strings, which are stored differently.
    const value = number % 2 === 1 ? binaryString(stored.value) : stored.value
    entries.set(key, model.has(key) ? { ...stored, value } : null)
    const other = anyKey()
    assert.equal(entries.get(other)?.timestamp, model.get(other))
  }
  const [from, before] = [anyKey(), randomBelow(random, 2) === 0 ? null : anyKey()]
  // A store that is never scanned keeps its saved entries in memory.
  if (randomBelow(random, 3) === 0) assertSame(entries, model, from, before)
}

function assertSame(
  entries: Entries,
  model: Map<string, number>,
  from = '',
  before: string | null = null,
): void {
  const keys = [...model.keys()].filter((key) => key >= from && (before === null || key < before))
  const found = Array.from(
    entries.range(from, before),
    ([key, { value, timestamp }]) => `${key} ${bytesOf(value).at(-1)} ${timestamp}`,
  )
  assert.deepEqual(
    found,
    keys.sort().map((key) => `${key} ${model.get(key)} ${model.get(key)}`),
  )
  assert.equal(entries.size, model.size)
}

test('in-memory entries behave like a sorted map', () => {
  const [entries, model, random] = [new MemoryEntries(), new Map(), seededRandom(1)]
  for (let round = 0; round < 40; round++) play(entries, model, random, 100)
  expect(model.size).toBeGreaterThan(300)
})

test.each(seedsOf(1, 3))(
  'after any crash the entries match the position in their checkpoint (seed %i)',
  (seed) => {
    const { clock, memory, open } = machine()
    const random = seededRandom(seed)
    const saved = [new Map<string, number>()]
    let [sure, mostRuns] = [0, 0]
    for (let life = 0; life < sampleSize(40, 10); life++) {
      const fs = new FaultyFileSystem(memory)
      const entries = open(fs)
      const offset = entries.place?.offsets[0]![1] ?? 0
      assert.ok(offset >= sure, 'a save that has returned is kept')
      const model = new Map(saved[offset])
      assertSame(entries, model)
      let left = randomBelow(random, 60)
      fs.decide(({ kind }) =>
        kind !== 'read' && left-- === 0 ? { kind: 'die', bytes: 9 } : undefined,
      )
      expect(() => {
        for (;;) {
          play(entries, model, random, 40)
          entries.save(placeAt(saved.push(new Map(model)) - 1))
          sure = saved.length - 1
          if (randomBelow(random, 2) === 0) entries.release()
          for (let turns = randomBelow(random, 3); turns > 0; turns--) clock.runTick()
        }
      }).toThrow(`cannot read or write the state in ${DIRECTORY}`)
      clock.settle()
      memory.crash(() => (['synced', 'written', 'torn'] as const)[randomBelow(random, 3)]!)
      mostRuns = Math.max(mostRuns, memory.readdir(DIRECTORY).length)
    }
    expect(saved.length).toBeGreaterThan(sampleSize(50, 12))
    expect(mostRuns).toBeLessThan(16)
  },
)

test.each(['memory', 'disk'])(
  'an iteration over %s entries skips those deleted or added in the meantime',
  (kind) => {
    const entries = kind === 'disk' ? machine().open() : new MemoryEntries()
    for (const key of 'ace') entries.set(key, entry(1))
    if (entries instanceof DiskEntries) entries.save(placeAt(1))
    for (const key of 'bd') entries.set(key, entry(1))
    const seen: string[] = []
    for (const [key, { timestamp }] of entries.range('', null)) {
      seen.push(key + String(timestamp))
      for (const gone of 'bc') entries.set(gone, null)
      entries.set('e', entry(2))
      entries.set(`${key}+`, entry(1))
    }
    expect(seen).toEqual(['a1', 'd1', 'e2'])
  },
)

test.each(['memory', 'disk'])('an update does not change an entry that was read (%s)', (kind) => {
  const entries = kind === 'memory' ? new MemoryEntries() : machine().open()
  const first = entry(1)
  entries.set('key', first)
  const read = entries.get('key')
  entries.set('key', entry(2))
  expect([first, read, entries.get('key')]).toEqual([entry(1), entry(1), entry(2)])
})

test('a key that was looked up before a save has its saved value afterwards', () => {
  const entries = machine().open()
  for (const version of [1, 2]) {
    entries.get('key')
    entries.set('key', entry(version))
    entries.save(placeAt(version))
    expect([entries.get('key')?.timestamp, entries.size]).toEqual([entry(version).timestamp, 1])
  }
  entries.set('key', null)
  entries.save(placeAt(3))
  expect([entries.get('key'), entries.size]).toEqual([null, 0])
})

test('an empty value is not mistaken for a tombstone, before or after a save', () => {
  const entries = machine().open()
  entries.set('deleted', entry(1))
  entries.save(placeAt(1))
  entries.set('deleted', null)
  entries.set('empty', entry(0, 0))
  const keys = () => Array.from(entries.range('', null), ([key]) => key)
  expect([keys(), entries.get('deleted')]).toEqual([['empty'], null])
  entries.save(placeAt(2))
  expect([keys(), entries.get('deleted')]).toEqual([['empty'], null])
})

test('an iteration continues after its runs are merged, and deleted entries leave the disk', () => {
  const { clock, memory, open } = machine()
  const entries = open()
  const keys = Array.from({ length: 300 }, (_, i) => `${1000 + i}`)
  for (const key of keys) entries.set(key, entry(1, 1000))
  entries.save(placeAt(1))
  const iteration = entries.range('', null)
  iteration.next()
  for (const part of [1, 2, 3]) {
    for (const key of keys.slice(100 * part - 99, 100 * part - 1)) entries.set(key, null)
    entries.save(placeAt(1 + part))
  }
  clock.settle()
  expect(Array.from(iteration, ([key]) => key)).toEqual(['1099', '1100', '1199', '1200', '1299'])
  expect(memory.readdir(DIRECTORY)).toEqual(['5.run', 'checkpoint'])
  expect(memory.stat(`${DIRECTORY}/5.run`)!.size).toBeLessThan(7000)
})

test('corruption is an error rather than a missing entry, and the next start begins empty', () => {
  const { memory, open } = machine()
  const first = open()
  first.set('a', entry(1))
  first.save(placeAt(1))
  first.close()
  memory.open(`${DIRECTORY}/1.run`, 'read-write').write(Buffer.from('b'), 0, 1, 16)
  expect(() => open().get('a')).toThrow('is corrupt: a page has the wrong checksum; the next start')
  memory.kill()
  expect([open().place, memory.readdir(DIRECTORY)]).toEqual([null, []])
})

test('state whose directory was emptied while it was open is rebuilt', () => {
  const { memory, open } = machine()
  const first = open()
  first.set('a', entry(1))
  first.save(placeAt(1))
  for (const name of memory.readdir(DIRECTORY)) memory.unlink(`${DIRECTORY}/${name}`)
  first.set('b', entry(2))
  first.save(placeAt(2))
  first.close()
  expect(open).toThrow('is corrupt: the file 1.run is missing; the next start')
  expect([open().place, memory.readdir(DIRECTORY)]).toEqual([null, []])
})

test('deletes old windows, and keeps keys with a common prefix separate', () => {
  const entries = new MemoryEntries()
  const timed = new TimedEntries(entries, 10)
  const ids = ['a', 'a\0', 'a\0\0', 'a\x01']
  for (let time = -20; time <= 1000; time++) {
    for (const id of ids) timed.set({ id, time, tie: 0 }, entry(1))
    timed.removeBefore(time - 10, () => undefined)
  }
  expect(entries.size).toBeLessThan(2 * ids.length * 14)
  expect(Array.from(timed.ofKey('a', -Infinity, 991.5), ({ time }) => time)).toEqual([990, 991])
  expect([...new Set(Array.from(timed.byKey(), ({ id }) => id))]).toEqual(ids)
})

test('entries that were removed from the front are not scanned repeatedly', () => {
  const entries = machine().open()
  const keys = Array.from({ length: 100 }, (_, i) => `${1000 + i}`)
  for (const key of keys) entries.set(key, entry(1))
  entries.save(placeAt(1))
  const looks = vi.spyOn(Page.prototype, 'key')
  onTestFinished(() => looks.mockRestore())
  const take = () => {
    const [first] = entries.range('', null)
    entries.set(first![0], null)
    return first![0]
  }
  expect(keys.slice(1).map(take)).toEqual(keys.slice(0, -1))
  expect(looks.mock.calls.length).toBeLessThan(10 * keys.length)
  entries.set('0', entry(1))
  expect([take(), take()]).toEqual(['0', '1099'])
})

test.each(
  sampleAt(
    [0, 1],
    [
      ['memory', 20, 40],
      ['disk', 20, 40],
      // These values do not all fit into memory, so lookups combine memory and disk.
      ['disk', 100_000, 150],
    ],
  ),
)('windows in %s with %i bytes each behave like a sorted map', (kind, bytes, retentionMs) => {
  const { clock, open } = machine()
  const random = seededRandom(bytes)
  let entries = kind === 'disk' ? open() : new MemoryEntries()
  const model = new Map<string, { id: string; time: number; tie: number; number: number }>()
  const values = [0, 1, 2].map((number) => entry(number, bytes))
  const show = ({ id, time, tie }, number) => `${id} ${time} ${tie} ${number}`
  const shown = (found) => Array.from(found, (one: TimedEntry) => show(one, one.stored.timestamp))
  let newest = -Infinity
  for (let step = 0; step < 900; step++) {
    const timed = entries.timed(retentionMs)
    const anyTime = () =>
      Math.floor(step / 3) - randomBelow(random, randomBelow(random, 3) === 0 ? 170 : 4)
    const key = {
      id: ['a', 'a\0', 'b'][randomBelow(random, 3)]!,
      time: anyTime(),
      tie: randomBelow(random, 2),
    }
    const number = randomBelow(random, 4)
    timed.set(key, values[number] ?? null)
    if (number < 3) newest = Math.max(newest, key.time)
    if (number < 3) model.set(show(key, ''), { ...key, number })
    else model.delete(show(key, ''))
    const from = anyTime()
    const expected = (isWanted) =>
      [...model.values()]
        .filter((one) => one.time >= newest - retentionMs && isWanted(one))
        .sort(
          (one, other) =>
            one.time - other.time ||
            Number(one.id > other.id) - Number(one.id < other.id) ||
            one.tie - other.tie,
        )
        .map((one) => show(one, one.number))
    const ofKey = expected(({ id, time }) => id === key.id && time >= from && time <= from + 9)
    assert.deepEqual(shown(timed.listOfKey(key.id, from, from + 9)), ofKey)
    assert.deepEqual(shown(timed.ofKey(key.id, from, from + 9)), ofKey)
    assert.equal(
      timed.get(key)?.timestamp,
      key.time < newest - retentionMs ? undefined : values[number]?.timestamp,
    )
    if (step % 100 !== 99) continue
    const all = timed.byTime(-Infinity, Infinity)
    const first = all.next().value
    if (entries instanceof DiskEntries) entries.save(placeAt(step))
    assert.deepEqual(
      shown([first, ...all]),
      expected(() => true),
    )
    assert.deepEqual(shown(timed.byKey()).sort(), expected(() => true).sort())
    clock.settle()
    if (!(entries instanceof DiskEntries) || step % 400 !== 399) continue
    entries.close()
    expect(() => [...timed.byTime(0, Infinity)]).toThrow('the store is closed')
    entries = open()
  }
  expect(newest).toBeGreaterThan(290)
})

test('windows that expire before a save never reach the disk, and the numbering continues', () => {
  const { open } = machine()
  const entries = open()
  const timed = entries.timed(10)
  for (let time = 0; time < 5000; time++) {
    timed.set({ id: 'a', time, tie: ++timed.lastTie }, entry(1))
    timed.noteLogged(time)
    timed.removeExpired(() => undefined)
  }
  expect(entries.bufferedBytes).toBeLessThan(3000)
  entries.save(placeAt(1))
  expect(entries.size).toBe(2 * 11 + 2)
  entries.close()
  expect(open().timed(10).lastTie).toBe(5000)
})

test('an iteration over windows ends although each step adds a window', () => {
  const timed = new MemoryEntries().timed(Infinity)
  for (let time = 999; time >= 0; time--) timed.set({ id: 'a', time, tie: 0 }, entry(1))
  const times: number[] = []
  for (const { time } of timed.ofKey('a', 0, Infinity)) {
    times.push(time)
    timed.set({ id: 'a', time: time + 1, tie: 0 }, null)
    timed.set({ id: 'a', time: time + 1000, tie: 0 }, entry(1))
  }
  expect(times).toEqual(Array.from({ length: 500 }, (_, i) => 2 * i))
})

test('an update of a saved key does not search the runs, and a save writes only the changes', () => {
  const { memory, open } = machine()
  const entries = open()
  const keys = Array.from({ length: 2000 }, (_, i) => `key-${i}`)
  for (const key of keys) entries.set(key, { value: 'one', timestamp: 1 })
  entries.save(placeAt(1))
  const lookups = vi.spyOn(Run.prototype, 'get')
  onTestFinished(() => lookups.mockRestore())
  for (const key of keys.slice(0, 10)) entries.set(key, { ...entries.get(key)!, value: 'two' })
  entries.release()
  entries.save(placeAt(2))
  expect(lookups).not.toHaveBeenCalled()
  expect(memory.stat(`${DIRECTORY}/2.run`)!.size).toBeLessThan(500)
  entries.release()
  expect(entries.bufferedBytes).toBeLessThan(1000)
  const values = keys.map((key) => Buffer.from(entries.get(key)!.value as Uint8Array).toString())
  expect(values).toEqual(keys.map((_, i) => (i < 10 ? 'two' : 'one')))
})

test('the Bloom filter of a run has the bits that earlier releases read', () => {
  const { memory, open } = machine()
  const entries = open()
  const keys = Array.from({ length: 100 }, (_, i) => `\xff${i}`)
  const filter = Buffer.alloc(125)
  for (const key of keys) {
    entries.set(key, { value: '', timestamp: 0 })
    for (let probe = 0; probe < 7; probe++) {
      const bit = (keyHash(key, 0) + probe * keyHash(key, 1)) % 1000
      filter[bit >>> 3]! |= 1 << (bit & 7)
    }
  }
  entries.save(placeAt(1))
  expect(readFile(memory, `${DIRECTORY}/1.run`)!.includes(filter)).toBe(true)
})

test.each(
  sampleAt(
    [1],
    [
      ['short', 256, 60, 72],
      ['long', 257, 3, 10],
    ],
  ),
)('the write buffers of all stores are limited (%s values)', (_kind, bytes, minMb, maxMb) => {
  const { clock, memory } = machine()
  const directory = { fs: memory, pathOf: (name) => `${DIRECTORY}/${name}` }
  const replicas = new Replicas({ directory: directory as never, clock, warn: expect.unreachable })
  const extent = { topicId: 't', starts: new Map(), ends: new Map() }
  const both = [0, 1].map((partition) => replicas.take('store', partition, extent))
  const stored = { value: 'x'.repeat(bytes), timestamp: 0 }
  let peak = 0
  for (let key = 0; key < 2500 * maxMb;) {
    for (const [partition, replica] of both.entries()) {
      for (let i = key; i < key + 1000; i++) replica.entries().add(`${i}`, stored)
      replica.advance(partition, key + 1000)
    }
    key += 1000
    peak = Math.max(peak, (both[0]!.bufferedBytes + both[1]!.bufferedBytes) / 2 ** 20)
  }
  replicas.close()
  expect(peak).toBeGreaterThan(minMb)
  expect(peak).toBeLessThan(maxMb)
})
