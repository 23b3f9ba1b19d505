// Tests a broker that runs out of disk space or file descriptors and then gets them back. It must
// lose no acknowledged record, duplicate none, and recover without a restart.
import { beforeEach, describe, expect, test } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { CreatePartitions } from '../../../protocol/api/37-create-partitions.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { errors } from '../../../protocol/errors.ts'
import { batchOf } from '../../support/batches.ts'
import { BrokerHarness, DATA } from '../../support/broker-harness.ts'
import { fullTest } from '../../support/full-test.ts'
import type { RawLink } from '../../support/raw-link.ts'
import { append, createTopic, fetched, newTopic, produceDraft } from '../../support/requests.ts'
import { produced, read, readAll, sendFetch } from '../../support/requests.ts'
import { seedsOf } from '../../support/seeds.ts'
import { STRIDE } from '../../support/sample.ts'

let bench: BrokerHarness
let link: RawLink

beforeEach(async () => {
  bench = await BrokerHarness.start()
  link = bench.link()
  createTopic(link, 'letters', { partitions: 2 })
  append(link, 'letters', ['a'])
})

/** Fills the disk, leaving `spare` bytes free. */
function fill(spare = 0): void {
  const plenty = 2 ** 40
  bench.files.limit(DATA, plenty)
  const used = plenty - bench.files.space(DATA).usableBytes
  bench.files.limit(DATA, used + spare)
}

/** Like `fill`, but also uses up the space reserved for metadata. */
function fillAll(): void {
  fill()
  expect(create('never')).toBe(errors.KAFKA_STORAGE_ERROR)
  fill()
}

function makeRoom(): void {
  bench.files.limit(DATA, Infinity)
}

function write(value: string, partition = 0): number {
  const draft = produceDraft('letters', batchOf([value]), { partition, acks: -1 })
  return produced(link.sendRequest(Produce, 9, draft)).errorCode
}

function commit(offset: number): number {
  const partition = { partitionIndex: 0, committedOffset: offset, committedMetadata: '' }
  const topics = [{ name: 'letters', partitions: [partition] }]
  const response = link.sendRequest(OffsetCommit, 8, { groupId: 'g', memberId: '', topics })
  return response.topics[0]!.partitions[0]!.errorCode
}

function committed(): number {
  const groups = [{ groupId: 'g', topics: [{ name: 'letters', partitionIndexes: [0] }] }]
  const { groups: found } = link.sendRequest(OffsetFetch, 8, { groups, requireStable: false })
  return found[0]!.topics[0]!.partitions[0]!.committedOffset
}

function create(name: string): number | undefined {
  const draft = { topics: [newTopic(name, 1)], timeoutMs: 1000 }
  return link.sendRequest(CreateTopics, 7, draft).topics[0]!.errorCode
}

function topicNames(): string[] {
  const { topics } = link.sendRequest(Metadata, 12, { topics: null })
  return topics.map(({ name }) => name!).toSorted()
}

function sendFetchAndSettle(topic: string, offset: number) {
  const sent = sendFetch(link, topic, { offset })
  bench.settle()
  return sent
}

function linesWith(text: string): string[] {
  return bench.lines.filter((line) => line.includes(text))
}

describe('records', () => {
  test('are rejected while the disk is full and accepted again without a restart', () => {
    fill()
    expect([write('b'), write('c', 1)]).toEqual([56, 56])
    bench.advance(60_000)
    expect(write('d')).toBe(errors.KAFKA_STORAGE_ERROR)
    makeRoom()
    bench.advance(1000)
    expect([write('e'), write('f', 1)]).toEqual([errors.NONE, errors.NONE])
    expect([readAll(link, 'letters'), readAll(link, 'letters', 1)]).toEqual([['a', 'e'], ['f']])
    expect(bench.failures).toEqual([])
  })

  test('can be fetched again once the disk has space', () => {
    const poll = sendFetch(bench.link(), 'letters', { offset: 1, maxWaitMs: 60_000 })
    fill()
    write('b')
    expect(fetched(poll.response).errorCode).toBe(errors.KAFKA_STORAGE_ERROR)
    makeRoom()
    bench.advance(1000)
    const again = sendFetch(bench.link(), 'letters', { offset: 1, maxWaitMs: 60_000 })
    bench.settle()
    write('c')
    expect(fetched(again.response).errorCode).toBe(errors.NONE)
    expect(read(link, 'letters')).toEqual(['a', 'c'])
  })

  test('are accepted again after deleting a topic frees space', () => {
    createTopic(link, 'ballast')
    append(link, 'ballast', ['x'.repeat(1_000_000)])
    append(link, 'ballast', ['x'.repeat(1_000_000)])
    fill(2000)
    expect(write('y'.repeat(3000))).toBe(errors.KAFKA_STORAGE_ERROR)
    const gone = link.sendRequest(DeleteTopics, 5, { topicNames: ['ballast'], timeoutMs: 1000 })
    expect(gone.responses[0]!.errorCode).toBe(errors.NONE)
    bench.advance(1000)
    expect(write('b')).toBe(errors.NONE)
    expect(readAll(link, 'letters')).toEqual(['a', 'b'])
  })

  test('are accepted again after retention frees space in the fenced partition', async () => {
    const configs = {
      'internal.segment.bytes': '300000',
      'retention.bytes': '1000',
      'file.delete.delay.ms': '0',
    }
    createTopic(link, 'old', { configs })
    for (let i = 0; i < 8; i++) append(link, 'old', [`${i}`.repeat(200_000)])
    const more = (): number =>
      produced(link.sendRequest(Produce, 9, produceDraft('old', batchOf(['x'.repeat(5000)]))))
        .errorCode
    fill()
    expect(more()).toBe(errors.KAFKA_STORAGE_ERROR)
    const round = await bench.settled(bench.broker().logs.retain('old'))
    expect(round.segments).toBeGreaterThan(5)
    bench.advance(2000)
    expect(more()).toBe(errors.NONE)
    expect(bench.failures).toEqual([])
  })

  test('are deleted when all have expired, even if the active segment cannot be rolled', async () => {
    const configs = {
      'internal.segment.bytes': '300000',
      'retention.ms': '1000',
      'file.delete.delay.ms': '0',
    }
    createTopic(link, 'old', { configs })
    for (let i = 0; i < 8; i++) append(link, 'old', [`${i}`.repeat(200_000)])
    bench.advance(5000)
    fill()
    await bench.settled(bench.broker().logs.retain('old'))
    bench.advance(100)
    expect(bench.files.space(DATA).usableBytes).toBeGreaterThan(1_000_000)
    await bench.settled(bench.broker().logs.retain('old'))
    expect(readAll(link, 'letters')).toEqual(['a'])
    const found = fetched(sendFetchAndSettle('old', 8).response)
    expect([found.errorCode, found.logStartOffset]).toEqual([errors.NONE, 8])
    expect([linesWith('is fenced'), bench.failures]).toEqual([[], []])
  })

  test.each([
    ['its only segment', {}, /./],
    ['a roll', { 'internal.segment.bytes': '100' }, /index|snapshot|probe/],
  ])('expire in a partition that filled the disk in %s', async (_, sizes, unwritable) => {
    const configs = { ...sizes, 'retention.ms': '1000', 'file.delete.delay.ms': '0' }
    createTopic(link, 'old', { configs })
    append(link, 'old', ['a'])
    bench.files.decide(({ kind, path }) =>
      kind === 'write' && unwritable.test(path) ? { kind: 'fail', code: 'ENOSPC' } : undefined,
    )
    const more = () => produced(link.sendRequest(Produce, 9, produceDraft('old', batchOf(['b']))))
    expect(more().errorCode).toBe(errors.KAFKA_STORAGE_ERROR)
    bench.advance(5000)
    await bench.settled(bench.broker().logs.retain('old'))
    bench.advance(100)
    expect(bench.memory.readdir(`${DATA}/old-0`).join()).not.toContain('00000.log')
    bench.crash()
    await bench.start()
    link = bench.link()
    expect(more().baseOffset).toBeGreaterThan(0)
  })

  test('survive a kill while the disk is full', async () => {
    fill()
    write('b')
    bench.crash()
    await bench.start()
    link = bench.link()
    expect(readAll(link, 'letters')).toEqual(['a'])
    expect(write('c')).toBe(errors.NONE)
  })

  test('are accepted again when file descriptors become available', () => {
    bench.files.decide(({ kind, path }) =>
      kind === 'open' && (path.includes('letters-1/') || path.includes('probe'))
        ? { kind: 'fail', code: 'EMFILE' }
        : undefined,
    )
    expect([write('b', 1), write('b')]).toEqual([errors.KAFKA_STORAGE_ERROR, errors.NONE])
    bench.advance(5000)
    expect(write('c', 1)).toBe(errors.KAFKA_STORAGE_ERROR)
    expect(linesWith('ulimit -n')).toHaveLength(1)
    bench.files.decide(() => undefined)
    bench.advance(1000)
    expect(write('d', 1)).toBe(errors.NONE)
    expect(readAll(link, 'letters', 1)).toEqual(['d'])
  })

  test('of a topic deleted while fenced do not reappear when it is recreated', () => {
    fill()
    write('b')
    makeRoom()
    link.sendRequest(DeleteTopics, 5, { topicNames: ['letters'], timeoutMs: 1000 })
    createTopic(link, 'letters', { partitions: 2 })
    bench.advance(2000)
    expect(readAll(link, 'letters')).toEqual([])
    expect(write('c')).toBe(errors.NONE)
    expect(linesWith('resumed writing to')).toEqual([])
  })
})

test('logs the full disk once, with its path and advice, and logs the recovery once', () => {
  fill()
  write('b')
  write('c', 1)
  bench.advance(30_000)
  const told = linesWith('the disk of')
  expect(told).toHaveLength(1)
  expect(told[0]).toMatch(/^ERROR.*\/data is full \(\d+ bytes left\)\. Free some space, delete/)
  expect(linesWith('is fenced')).toHaveLength(2)
  expect(linesWith('failed to write the offset checkpoints').length).toBeLessThanOrEqual(1)
  makeRoom()
  bench.advance(6000)
  expect(linesWith('resumed writing to')).toEqual([
    'INFO  resumed writing to letters-0, letters-1: disk space and file descriptors are available again',
  ])
  const after = bench.lines.length
  bench.advance(120_000)
  expect(bench.lines.slice(after)).toEqual([])
})

test('backs off probing a disk that keeps filling up again', () => {
  const looks = (): number =>
    bench.files.operations.filter(({ kind, path }) => kind === 'unlink' && path.includes('probe'))
      .length
  for (let round = 0; round < 8; round++) {
    fill()
    write('b')
    makeRoom()
    bench.advance(1)
    while (write('c') !== errors.NONE) bench.advance(100)
  }
  const before = looks()
  fill()
  write('b')
  bench.advance(120_000)
  expect(looks() - before).toBeLessThanOrEqual(4)
})

describe('committed offsets', () => {
  beforeEach(() => {
    link.sendRequest(FindCoordinator, 4, { coordinatorKeys: ['g'] })
    expect(commit(1)).toBe(errors.NONE)
  })

  test('are rejected on a full disk, and the coordinator then reloads its log', () => {
    fill()
    expect([commit(2), commit(3)]).toEqual([errors.NOT_COORDINATOR, errors.NOT_COORDINATOR])
    makeRoom()
    bench.advance(1000)
    expect(committed()).toBe(1)
    expect(commit(4)).toBe(errors.NONE)
    expect(committed()).toBe(4)
  })
})

describe('metadata', () => {
  test('is read-only while the disk is full', () => {
    fillAll()
    expect([create('x'), create('y')]).toEqual([56, 56])
    const more = { topics: [{ name: 'letters', count: 5, assignments: null }], timeoutMs: 1000 }
    const grown = link.sendRequest(CreatePartitions, 3, { ...more, validateOnly: false })
    expect(grown.results[0]).toMatchObject({ name: 'letters', errorCode: 56 })
    const configs = [{ name: 'retention.ms', configOperation: 0, value: '1' }]
    const resources = [{ resourceType: 2, resourceName: 'letters', configs }]
    const altered = link.sendRequest(IncrementalAlterConfigs, 1, { resources, validateOnly: false })
    expect(altered.responses[0]).toMatchObject({ resourceName: 'letters', errorCode: 56 })
    const gone = link.sendRequest(DeleteTopics, 6, {
      topics: [{ name: 'letters', topicId: 'AAAAAAAAAAAAAAAAAAAAAA' }],
      timeoutMs: 1000,
    })
    expect(gone.responses[0]).toMatchObject({ name: 'letters', errorCode: 56 })
    expect(gone.responses[0]!.errorMessage).toContain('Free some space')
    expect(topicNames()).toEqual(['letters'])
    expect(read(link, 'letters')).toEqual(['a'])
    expect(bench.failures).toEqual([])
  })

  test('can be deleted on a full disk using reserved space, which is then restored', () => {
    createTopic(link, 'ballast')
    append(link, 'ballast', ['x'.repeat(1_000_000)])
    append(link, 'ballast', ['x'.repeat(1_000_000)])
    fill()
    expect([write('b'), create('x')]).toEqual([56, 56])
    const gone = link.sendRequest(DeleteTopics, 5, { topicNames: ['ballast'], timeoutMs: 1000 })
    expect(gone.responses[0]!.errorCode).toBe(errors.NONE)
    bench.advance(1000)
    expect([write('c'), create('x')]).toEqual([errors.NONE, errors.NONE])
    expect(bench.memory.stat(`${DATA}/.samsa-reserve`)?.size).toBe(65_536)
    expect(bench.failures).toEqual([])
  })

  test('can be changed again once there is space, and the changes survive a restart', async () => {
    fillAll()
    create('lost')
    makeRoom()
    bench.advance(1000)
    expect(topicNames()).toEqual(['letters'])
    expect([create('found'), create('lost')]).toEqual([errors.NONE, errors.NONE])
    expect(topicNames()).toEqual(['found', 'letters', 'lost'])
    append(link, 'found', ['b'])
    await bench.stop()
    await bench.start()
    link = bench.link()
    expect(topicNames()).toEqual(['found', 'letters', 'lost'])
    expect(read(link, 'found')).toEqual(['b'])
  })

  test('stays consistent if the disk fills while a change is in flight', () => {
    const other = bench.link()
    const first = other.send(CreateTopics, 7, { topics: [newTopic('x', 1)], timeoutMs: 1000 })
    bench.clock.runTick()
    fill()
    bench.settle()
    makeRoom()
    bench.advance(1000)
    const isThere = topicNames().includes('x')
    if (first.response?.topics[0]!.errorCode === errors.NONE) expect(isThere).toBe(true)
    expect(create('x')).toBe(isThere ? errors.TOPIC_ALREADY_EXISTS : errors.NONE)
    append(link, 'x', ['b'])
  })

  test('matches the log wherever in a change the disk fills', async () => {
    let wasReached = true
    for (let after = 0; wasReached; after += STRIDE) {
      bench = await BrokerHarness.start()
      link = bench.link()
      createTopic(link, 'letters')
      const from = bench.files.operations.length + after
      bench.files.decide(({ index, kind }) =>
        index >= from && (kind === 'write' || kind === 'mkdir')
          ? { kind: 'fail', code: 'ENOSPC' }
          : undefined,
      )
      const made = [create('x'), create('y')]
      wasReached = bench.files.operations.length > from
      bench.files.decide(() => undefined)
      bench.advance(2000)
      const names = topicNames()
      for (const [i, name] of ['x', 'y'].entries()) {
        if (made[i] === errors.NONE) expect(names).toContain(name)
        const wanted = names.includes(name) ? errors.TOPIC_ALREADY_EXISTS : errors.NONE
        expect([after, create(name)]).toEqual([after, wanted])
        append(link, name, [name])
      }
      expect(bench.failures).toEqual([])
      bench.crash()
      await bench.start()
      link = bench.link()
      expect(topicNames()).toEqual(['letters', 'x', 'y'])
      expect([read(link, 'x'), read(link, 'y')]).toEqual([['x'], ['y']])
    }
  })
})

test('a metadata snapshot that fails for lack of space is written later', async () => {
  bench = await BrokerHarness.start({
    set: ['metadata.log.max.record.bytes.between.snapshots=2000'],
  })
  link = bench.link()
  const snapshots = (): string[] =>
    bench.memory.readdir(`${DATA}/__cluster_metadata-0`).filter((name) => /checkpoint/.test(name))
  const before = snapshots()
  bench.files.decide(({ kind, path }) =>
    kind === 'write' && path.endsWith('.part') ? { kind: 'fail', code: 'ENOSPC' } : undefined,
  )
  for (let i = 0; i < 12; i++) createTopic(link, `t${i}`)
  expect(snapshots()).toEqual(before)
  expect(linesWith('snapshot not written')).toHaveLength(1)
  bench.files.decide(() => undefined)
  bench.advance(15_000)
  createTopic(link, 'more')
  expect(snapshots().length).toBeGreaterThan(before.length)
  expect(bench.failures).toEqual([])
})

describe('shutdown and startup', () => {
  test('shutdown on a full disk completes uncleanly and loses nothing', async () => {
    fill()
    write('b')
    create('x')
    await bench.stop()
    expect(bench.files.openPaths()).toEqual([])
    makeRoom()
    await bench.start()
    link = bench.link()
    expect([readAll(link, 'letters'), topicNames()]).toEqual([['a'], ['letters']])
  })

  test('startup on a full disk uses the reserved space and serves existing records', async () => {
    fill()
    write('b')
    bench.crash()
    fill()
    await bench.start()
    link = bench.link()
    expect(readAll(link, 'letters')).toEqual(['a'])
    expect(write('c'.repeat(70_000))).toBe(errors.KAFKA_STORAGE_ERROR)
    makeRoom()
    bench.advance(1000)
    expect(write('d')).toBe(errors.NONE)
    expect(readAll(link, 'letters')).toEqual(['a', 'd'])
  })

  fullTest('startup reports a full disk clearly, at whichever operation it occurs', async () => {
    let wasReached = true
    for (let after = 0; wasReached; after += STRIDE) {
      bench = await BrokerHarness.start()
      link = bench.link()
      createTopic(link, 'letters')
      append(link, 'letters', ['a'])
      bench.crash()
      const from = bench.files.operations.length + after
      bench.files.decide(({ index, kind }) =>
        index >= from && kind === 'write' ? { kind: 'fail', code: 'ENOSPC' } : undefined,
      )
      const [outcome] = await Promise.allSettled([bench.start()])
      wasReached = bench.files.operations.length > from
      if (outcome.status === 'rejected') {
        expect(outcome.reason).toHaveProperty('name', 'StartFailure')
        expect(String(outcome.reason)).toMatch(/\/data.* (is )?full/)
      } else await bench.stop()
      expect(bench.files.openPaths()).toEqual([])
      bench.files.decide(() => undefined)
      await bench.start()
      expect(readAll(bench.link(), 'letters')).toEqual(['a'])
    }
  })
})

/** A producer's view of one partition. */
interface Ledger {
  readonly acknowledged: string[]
  /** The in-flight batch, which is retried until it is acknowledged. */
  open: { readonly value: string; readonly sequence: number } | undefined
  sent: number
}

test.each(seedsOf(1, 6))(
  'seed %i: acknowledged records are stored exactly once while the disk fills and empties',
  async (seed) => {
    const random = seededRandom(seed)
    bench = await BrokerHarness.start({ seed })
    link = bench.link()
    const configs = { 'internal.segment.bytes': '900' }
    createTopic(link, 'letters')
    createTopic(link, 'ledger', { partitions: 3, configs })
    link.sendRequest(FindCoordinator, 4, { coordinatorKeys: ['g'] })
    const init = { transactionalId: null, transactionTimeoutMs: 1000 }
    const { producerId } = link.sendRequest(InitProducerId, 4, init)
    const ledgers = [0, 1, 2].map((): Ledger => ({ acknowledged: [], open: undefined, sent: 0 }))
    let rejected = 0
    let offset = 0
    const produce = (partition: number): void => {
      const ledger = ledgers[partition]!
      if (ledger.open === undefined) {
        const padding = 'x'.repeat(randomBelow(random, 400))
        ledger.open = { value: `${partition}:${ledger.sent}${padding}`, sequence: ledger.sent++ }
      }
      const { value, sequence } = ledger.open
      const batch = batchOf([value], { producerId, producerEpoch: 0, baseSequence: sequence })
      const draft = produceDraft('ledger', batch, {
        partition,
        acks: randomBelow(random, 2) * 2 - 1,
      })
      const response = produced(link.sendRequest(Produce, 9, draft))
      if (response.errorCode === errors.KAFKA_STORAGE_ERROR) rejected++
      else {
        expect([seed, response.errorCode, response.baseOffset]).toEqual([
          seed,
          errors.NONE,
          sequence,
        ])
        ledger.acknowledged.push(value)
        ledger.open = undefined
      }
    }
    for (let step = 0; step < 300; step++) {
      const dice = randomBelow(random, 12)
      if (dice < 8) produce(randomBelow(random, 3))
      else if (dice === 8) {
        const code = commit(offset + 1)
        if (code === errors.NONE) offset++
        else expect(code).toBe(errors.NOT_COORDINATOR)
      } else if (dice === 9) {
        fill(randomBelow(random, 1500))
      } else if (dice === 10) makeRoom()
      else bench.advance(randomBelow(random, 8000))
    }
    makeRoom()
    bench.advance(60_000)
    for (const [partition, ledger] of ledgers.entries()) {
      if (ledger.open !== undefined) produce(partition)
      expect(readAll(link, 'ledger', partition)).toEqual(ledger.acknowledged)
    }
    expect(committed()).toBeGreaterThanOrEqual(offset)
    expect(rejected).toBeGreaterThan(5)
    expect(bench.failures).toEqual([])
    bench.crash()
    await bench.start()
    link = bench.link()
    for (const [partition, ledger] of ledgers.entries()) {
      expect(readAll(link, 'ledger', partition)).toEqual(ledger.acknowledged)
    }
  },
)
