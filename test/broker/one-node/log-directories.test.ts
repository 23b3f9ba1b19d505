// Tests a broker with several log directories: partition placement, moves between directories, and
// directory failures.
import { describe, expect, test, vi } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { AlterReplicaLogDirs } from '../../../protocol/api/34-alter-replica-log-dirs.ts'
import { DescribeLogDirs } from '../../../protocol/api/35-describe-log-dirs.ts'
import { ElectLeaders } from '../../../protocol/api/43-elect-leaders.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { errorName } from '../../../protocol/errors.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { batchOf } from '../../support/batches.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { sampledTest } from '../../support/full-test.ts'
import {
  append,
  createTopic,
  deleteTopic,
  offsetAt,
  produced,
  produceDraft,
  read,
  readAll,
} from '../../support/requests.ts'
import { STRIDE } from '../../support/sample.ts'

const THREE = ['log.dirs=/data,/b,/c']
const THROTTLE = 'replica.alter.log.dirs.io.max.bytes.per.second'

const start = (set = THREE) => BrokerHarness.start({ set })

function described(bench) {
  return bench.link().sendRequest(DescribeLogDirs, 5, { topics: null }).results
}

/** Returns the partitions or the error of each directory. */
function layout(bench) {
  const rows = described(bench).map(({ logDir, errorCode, topics }) => {
    const names = topics.flatMap(({ name, partitions }) =>
      partitions.map((one) => `${name}-${one.partitionIndex}${one.isFutureKey ? ' future' : ''}`),
    )
    return [logDir, errorCode === 0 ? names : errorName(errorCode)]
  })
  return Object.fromEntries(rows)
}

function move(bench, path, name = 't', index = 0) {
  const dirs = [{ path, topics: [{ name, partitions: [index] }] }]
  const { results } = bench.link().sendRequest(AlterReplicaLogDirs, 2, { dirs })
  return errorName(results[0].partitions[0].errorCode)
}

function configure(bench, name, value) {
  const configs = [{ name, value, configOperation: 0 }]
  const resources = [{ resourceType: 4, resourceName: '1', configs }]
  const draft = { resources, validateOnly: false }
  expect(bench.link().sendRequest(IncrementalAlterConfigs, 1, draft).responses[0].errorCode).toBe(0)
}

function write(bench, partition, value = 'x') {
  const draft = produceDraft('t', batchOf([value]), { partition })
  return errorName(produced(bench.link().sendRequest(Produce, 9, draft)).errorCode)
}

const partitionsOf = (bench) =>
  bench.link().sendRequest(Metadata, 12, { topics: [{ name: 't' }] }).topics[0].partitions
const leaders = (bench) => partitionsOf(bench).map(({ leaderId }) => leaderId)
const onDisk = (bench, path) => bench.memory.readdir(path).filter((name) => name.startsWith('t-'))

function breakDisk(bench, directory, code = 'EIO') {
  bench.files.decide(({ path, kind }) => {
    const isHit = `${path}/`.startsWith(`${directory}/`) && (code === 'EIO' || kind === 'write')
    return isHit ? { kind: 'fail', code } : undefined
  })
}

/** The directory that the metadata names for a partition of t. */
function assigned(bench, index = 0) {
  const [id] = bench.parts.metadata.image().topicsByName.get('t').partitions[index].directories
  return bench.parts.partitions.directories.all.find((each) => each.id === id)?.path
}

/** t-0 in /data, t-1 in /b and t-2 in /c, each with a record. */
async function filled() {
  const bench = await start()
  createTopic(bench.link(), 't', { partitions: 3 })
  for (const index of [0, 1, 2]) append(bench.link(), 't', [`v${index}`], index)
  return bench
}

describe('partition placement', () => {
  test('picks the emptiest directory, reports it to the controller and survives restarts', async () => {
    const bench = await filled()
    createTopic(bench.link(), 'u', { partitions: 2 })
    const expected = { '/data': ['t-0', 'u-0'], '/b': ['t-1', 'u-1'], '/c': ['t-2'] }
    expect(layout(bench)).toEqual(expected)
    expect([0, 1, 2].map((index) => assigned(bench, index))).toEqual(['/data', '/b', '/c'])
    await bench.stop()
    expect(bench.memory.stat('/c/.kafka_cleanshutdown')).toBeDefined()
    await bench.start()
    expect(bench.memory.stat('/c/.kafka_cleanshutdown')).toBeUndefined()
    bench.crash()
    // The metadata log is also found when its directory is listed last.
    await bench.start(['log.dirs=/c,/b,/data'])
    expect(layout(bench)).toEqual(expected)
    expect(readAll(bench.link(), 't', 2)).toEqual(['v2'])
    deleteTopic(bench.link(), 't')
    bench.settle()
    expect(['/data', '/b', '/c'].flatMap((path) => onDisk(bench, path))).toEqual([])
  })

  test('a directory that is added later gets the new partitions', async () => {
    const bench = await start([])
    createTopic(bench.link(), 't', { partitions: 2 })
    append(bench.link(), 't', ['a'])
    await bench.stop()
    await bench.start(['log.dirs=/data,/b'])
    createTopic(bench.link(), 'u', { partitions: 2 })
    expect(layout(bench)).toEqual({ '/data': ['t-0', 't-1'], '/b': ['u-0', 'u-1'] })
  })

  test('a cordoned directory gets no partitions and can be removed once empty', async () => {
    const bench = await filled()
    configure(bench, 'cordoned.log.dirs', '/b')
    expect(described(bench).map(({ isCordoned }) => isCordoned)).toEqual([false, true, false])
    createTopic(bench.link(), 'u', { partitions: 2 })
    expect(move(bench, '/b')).toBe('INVALID_REPLICA_ASSIGNMENT')
    expect(move(bench, '/c', 't', 1)).toBe('NONE')
    bench.advance(1000)
    expect(layout(bench)['/b']).toEqual([])
    await bench.stop()
    await bench.start(['log.dirs=/data,/c'])
    expect(readAll(bench.link(), 't', 1)).toEqual(['v1'])
    configure(bench, THROTTLE, '100000')
  })

  test('recognizes a directory by any spelling of its path', async () => {
    const bench = await start(['log.dirs=/data/,/b//,/c', 'cordoned.log.dirs=/c/'])
    createTopic(bench.link(), 't')
    expect([move(bench, '/c'), move(bench, '/b')]).toEqual(['INVALID_REPLICA_ASSIGNMENT', 'NONE'])
    bench.advance(1000)
    expect(layout(bench)).toEqual({ '/data': [], '/b': ['t-0'], '/c': [] })
  })

  test('describes relative directories by absolute path and accepts both forms', async () => {
    const bench = await start(['log.dirs=./data,b,c/'])
    createTopic(bench.link(), 't', { partitions: 2 })
    expect([move(bench, '/c'), move(bench, './c', 't', 1)]).toEqual(['NONE', 'NONE'])
    bench.advance(1000)
    expect(layout(bench)).toEqual({ '/data': [], '/b': [], '/c': ['t-0', 't-1'] })
    configure(bench, 'cordoned.log.dirs', 'b')
    expect(move(bench, '/b')).toBe('INVALID_REPLICA_ASSIGNMENT')
  })

  test.each(['/x/./data', '/x', '/x/data/meta-1'])(
    'a node with one directory starts with metadata.log.dir=%s',
    async (path) => {
      const bench = await start(['log.dirs=/x/data', `metadata.log.dir=${path}`])
      createTopic(bench.link(), 't')
      append(bench.link(), 't', ['a'])
      await bench.stop()
      await bench.start()
      expect(readAll(bench.link(), 't')).toEqual(['a'])
    },
  )

  test('metadata.log.dir holds the metadata log and no other partition', async () => {
    const bench = await start(['metadata.log.dir=/meta'])
    createTopic(bench.link(), 't')
    append(bench.link(), 't', ['a'])
    await bench.stop()
    await bench.start()
    expect(layout(bench)).toEqual({ '/data': ['t-0'] })
    expect(assigned(bench)).toBe('/data')
    expect(bench.memory.readdir('/meta')).toContain('__cluster_metadata-0')
    expect(bench.memory.readdir('/data')).not.toContain('__cluster_metadata-0')
  })

  test('a metadata log stays where it is when metadata.log.dir is set later', async () => {
    const bench = await start([])
    createTopic(bench.link(), 't')
    append(bench.link(), 't', ['a'])
    await bench.stop()
    await bench.start(['metadata.log.dir=/meta'])
    expect(readAll(bench.link(), 't')).toEqual(['a'])
    expect(bench.memory.stat('/meta')).toBeUndefined()
  })
})

describe('startup fails', () => {
  const changed = (bench, path, change) => {
    const file = `${path}/meta.properties`
    writeFile(bench.memory, file, Buffer.from(change(readFile(bench.memory, file)!.toString())))
  }

  test("for another node's directory and for a copied directory", async () => {
    const bench = await filled()
    await bench.stop()
    changed(bench, '/c', (text) => text.replace('node.id=1', 'node.id=2'))
    await expect(bench.start()).rejects.toThrow('The log directory /c belongs to node 2')
    changed(bench, '/c', () => readFile(bench.memory, '/b/meta.properties')!.toString())
    await expect(bench.start()).rejects.toThrow('/b and /c have the same directory ID')
  })

  test('for nested directories and for a directory listed twice', async () => {
    await expect(start(['log.dirs=/b/disk-2,/b'])).rejects.toThrow('must not be nested')
    await expect(start(['log.dirs=/b,/b/'])).rejects.toThrow('the same directory twice')
  })

  test("if the metadata log's directory is missing, or is the only one left", async () => {
    const bench = await filled()
    await bench.stop()
    await expect(bench.start(['log.dirs=/b,/c'])).rejects.toThrow('but no __cluster_metadata-0')
    await expect(bench.start(['log.dirs=/new,/b'])).rejects.toThrow('has no metadata log. Find')
    await expect(bench.start(['log.dirs=/data'])).rejects.toThrow('not the only log directory')
    await bench.start()
    expect(readAll(bench.link(), 't', 1)).toEqual(['v1'])
  })
})

describe('a move between directories', () => {
  const LARGE = Array.from({ length: 12 }, (_, i) => `${i}`.padEnd(100_000, '.'))

  /** Starts moving t-0 from /data to /b, which takes twelve seconds. */
  async function underWay() {
    const bench = await start()
    createTopic(bench.link(), 't', { configs: { 'segment.bytes': '1048576' } })
    for (const value of LARGE) append(bench.link(), 't', [value])
    configure(bench, THROTTLE, '100000')
    expect(move(bench, '/b')).toBe('NONE')
    bench.advance(1000)
    return bench
  }
  const isWhole = (bench, more: string[] = []) =>
    readAll(bench.link(), 't').join() === [...LARGE, ...more].join()

  test('respects its throttle, reports its lag and includes concurrent writes', async () => {
    const bench = await underWay()
    append(bench.link(), 't', ['late'])
    bench.advance(5000)
    expect(layout(bench)).toEqual({ '/data': ['t-0'], '/b': ['t-0 future'], '/c': [] })
    const [{ offsetLag }] = described(bench)[1].topics[0].partitions
    expect([offsetLag > 0, offsetLag < 9, assigned(bench)]).toEqual([true, true, '/data'])
    bench.advance(10_000)
    expect(layout(bench)).toEqual({ '/data': [], '/b': ['t-0'], '/c': [] })
    expect(assigned(bench)).toBe('/b')
    expect([onDisk(bench, '/data'), onDisk(bench, '/b')]).toEqual([[], ['t-0']])
    append(bench.link(), 't', ['later'])
    expect(isWhole(bench, ['late', 'later'])).toBe(true)
  })

  test('is canceled by a move back, by a move elsewhere and by topic deletion', async () => {
    const bench = await underWay()
    expect(move(bench, '/c')).toBe('NONE')
    expect(layout(bench)).toEqual({ '/data': ['t-0'], '/b': [], '/c': ['t-0 future'] })
    expect(move(bench, '/data')).toBe('NONE')
    expect(layout(bench)).toEqual({ '/data': ['t-0'], '/b': [], '/c': [] })
    expect(move(bench, '/b')).toBe('NONE')
    deleteTopic(bench.link(), 't')
    bench.advance(2000)
    expect(['/data', '/b', '/c'].flatMap((path) => onDisk(bench, path))).toEqual([])
  })

  test('keeps its copy if it is requested again', async () => {
    const bench = await underWay()
    const copies = () => bench.files.readdir('/b').filter((name) => name.endsWith('-future'))
    const before = copies()
    expect(move(bench, '/b')).toBe('NONE')
    expect([before.length, copies()]).toEqual([1, before])
  })

  test('resumes after a restart', async () => {
    const bench = await underWay()
    await bench.stop()
    await bench.start()
    expect(layout(bench)['/b']).toEqual(['t-0 future'])
    bench.advance(15_000)
    expect([onDisk(bench, '/data'), onDisk(bench, '/b')]).toEqual([[], ['t-0']])
    expect(isWhole(bench)).toBe(true)
  })

  test('keeps the log start offset and the producer state', async () => {
    const bench = await start()
    createTopic(bench.link(), 't')
    const producer = { producerId: 7, producerEpoch: 0, baseSequence: 0 }
    const send = () =>
      produced(
        bench.link().sendRequest(Produce, 9, produceDraft('t', batchOf(['a', 'b'], producer))),
      )
    send()
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset: 1 }] }]
    bench.link().sendRequest(DeleteRecords, 2, { topics, timeoutMs: 1000 })
    move(bench, '/b')
    bench.advance(1000)
    expect(send()).toMatchObject({ errorCode: 0, baseOffset: 0 })
    bench.crash(() => 'synced')
    await bench.start()
    expect(layout(bench)['/b']).toEqual(['t-0'])
    expect([-2, -1].map((end) => offsetAt(bench.link(), 't', end).offset)).toEqual([1, 2])
    expect(read(bench.link(), 't', { offset: 1 }).at(-1)).toBe('b')
  })

  test('works for an empty partition and for one that does not exist yet', async () => {
    const bench = await start()
    createTopic(bench.link(), 't')
    expect([move(bench, '/c'), move(bench, '/c', 'u'), move(bench, '/d')]).toEqual([
      'NONE',
      'UNKNOWN_TOPIC_OR_PARTITION',
      'LOG_DIR_NOT_FOUND',
    ])
    bench.advance(1000)
    createTopic(bench.link(), 'u')
    expect(layout(bench)['/c']).toEqual(['t-0', 'u-0'])
    append(bench.link(), 't', ['a'])
    expect(readAll(bench.link(), 't')).toEqual(['a'])
  })

  sampledTest(2).each(['synced', 'written'] as const)(
    'loses nothing in a power loss at any operation (%s bytes survive)',
    async (survival) => {
      let ended = 0
      for (let at = 0; ended === 0; at += STRIDE) {
        const bench = await start(['log.dirs=/data,/b'])
        createTopic(bench.link(), 't', { configs: { 'flush.messages': '1' } })
        append(bench.link(), 't', ['a', 'b'])
        let left = at
        bench.files.decide(({ kind }) => {
          const changes = !['open', 'close', 'stat', 'read', 'readdir', 'size'].includes(kind)
          return changes && left-- === 0 ? { kind: 'die', bytes: 0 } : undefined
        })
        move(bench, '/b')
        bench.advance(300)
        if (left >= 0) ended = at
        bench.crash(() => survival)
        await bench.start()
        bench.advance(300)
        const places = ['/data', '/b'].filter((path) => onDisk(bench, path).length > 0)
        expect([at, readAll(bench.link(), 't'), places]).toEqual([
          at,
          ['a', 'b'],
          [assigned(bench)],
        ])
      }
      expect(ended).toBeGreaterThan(20)
    },
  )

  test('to a disk that is full or fails leaves the partition where it is', async () => {
    const bench = await underWay()
    breakDisk(bench, '/b', 'ENOSPC')
    bench.advance(5000)
    expect(layout(bench)).toEqual({ '/data': ['t-0'], '/b': [], '/c': [] })
    move(bench, '/c')
    breakDisk(bench, '/c')
    bench.advance(5000)
    expect(layout(bench)).toEqual({ '/data': ['t-0'], '/b': [], '/c': 'KAFKA_STORAGE_ERROR' })
    expect([isWhole(bench), assigned(bench)]).toEqual([true, '/data'])
  })

  test('keeps a leader if the target fails after the metadata already names it', async () => {
    const bench = await filled()
    move(bench, '/b')
    while (assigned(bench) !== '/b') bench.advance(1)
    breakDisk(bench, '/b')
    expect(write(bench, 1)).toBe('KAFKA_STORAGE_ERROR')
    bench.advance(60_000)
    expect([leaders(bench), assigned(bench), write(bench, 0)]).toEqual([
      [1, -1, 1],
      '/data',
      'NONE',
    ])
    expect(bench.failures).toEqual([])
  })

  /**
   * Sets up t-1 so that the metadata names /c, but the copy there lacks the last record. /b is not
   * mounted.
   */
  async function withoutSource(end: string, starts: number) {
    const bench = await filled()
    move(bench, '/c', 't', 1)
    while (assigned(bench, 1) !== '/c') bench.advance(1)
    append(bench.link(), 't', ['last'], 1)
    if (end === 'crash') bench.crash()
    else await bench.stop()
    for (let count = 0; count < starts; count++) {
      if (count > 0) await bench.stop()
      await bench.start(['log.dirs=/data,/empty,/c'])
      bench.advance(1000)
      expect(leaders(bench)).toEqual([1, -1, 1])
    }
    return bench
  }

  test.each([
    ['crash', 1],
    ['crash', 2],
    ['stop', 1],
  ])(
    'keeps a possibly incomplete copy offline until the source returns: %s, %i starts',
    async (end, starts) => {
      const bench = await withoutSource(end, starts)
      await bench.stop()
      await bench.start()
      bench.advance(1000)
      expect(leaders(bench)).toEqual([1, 1, 1])
      expect(readAll(bench.link(), 't', 1)).toEqual(['v1', 'last'])
    },
  )

  test('serves a possibly incomplete copy after the logged recovery steps are followed', async () => {
    const bench = await withoutSource('crash', 1)
    await bench.stop()
    bench.memory.unlink(/t-1 is offline: .* remove (\S+),/.exec(bench.lines.join('\n'))![1]!)
    await bench.start(['log.dirs=/data,/empty,/c'])
    const topicPartitions = [{ topic: 't', partitions: [1] }]
    bench.link().sendRequest(ElectLeaders, 2, { electionType: 1, topicPartitions, timeoutMs: 1000 })
    bench.advance(1000)
    expect(readAll(bench.link(), 't', 1)).toEqual(['v1'])
  })

  test('of a partition without files resumes after a crash', async () => {
    const bench = await start()
    createTopic(bench.link(), 't')
    move(bench, '/b')
    while (assigned(bench) !== '/b') bench.advance(1)
    bench.crash()
    await bench.start()
    bench.advance(1000)
    expect([write(bench, 0), layout(bench)['/b']]).toEqual(['NONE', ['t-0']])
  })

  test('off a full disk makes the partition writable again', async () => {
    const bench = await filled()
    breakDisk(bench, '/b', 'ENOSPC')
    expect([write(bench, 1), move(bench, '/c', 't', 1)]).toEqual(['KAFKA_STORAGE_ERROR', 'NONE'])
    bench.advance(5000)
    expect([layout(bench)['/c'], write(bench, 1, 'y')]).toEqual([['t-1', 't-2'], 'NONE'])
    expect(readAll(bench.link(), 't', 1)).toEqual(['v1', 'y'])
  })
})

describe('a failed directory', () => {
  test('takes only its own partitions offline, until a restart finds it healthy', async () => {
    const bench = await filled()
    createTopic(bench.link(), 'idle', { partitions: 3 })
    breakDisk(bench, '/b')
    expect([0, 1, 2].map((index) => write(bench, index))).toEqual([
      'NONE',
      'KAFKA_STORAGE_ERROR',
      'NONE',
    ])
    expect(partitionsOf(bench)[1]).toMatchObject({ leaderId: -1, offlineReplicas: [1] })
    expect(bench.parts!.metadata.image().topicsByName.get('idle')!.partitions[1]!.leader).toBe(-1)
    expect([move(bench, '/b'), move(bench, '/c', 't', 1)]).toEqual(
      Array(2).fill('KAFKA_STORAGE_ERROR'),
    )
    createTopic(bench.link(), 'u', { partitions: 2 })
    bench.advance(60_000)
    expect(layout(bench)).toEqual({
      '/data': ['t-0', 'idle-0', 'u-0'],
      '/b': 'KAFKA_STORAGE_ERROR',
      '/c': ['t-2', 'idle-2', 'u-1'],
    })
    expect(bench.failures).toEqual([])
    expect(bench.lines.filter((line) => line.startsWith('ERROR'))).toEqual([
      expect.stringContaining('/b is offline until the broker restarts (2 partitions affected)'),
    ])
    await bench.stop()

    await bench.start()
    expect([leaders(bench), write(bench, 0)]).toEqual([[1, -1, 1], 'NONE'])
    expect(onDisk(bench, '/data').concat(onDisk(bench, '/c'))).toEqual(['t-0', 't-2'])
    bench.crash()

    await bench.start()
    expect(leaders(bench)).toEqual([1, 1, 1])
    expect(readAll(bench.link(), 't', 1)).toEqual(['v1'])
  })

  test('is detected by checkpoint writes even if no client writes to it', async () => {
    const bench = await filled()
    breakDisk(bench, '/c')
    bench.advance(120_000)
    expect(leaders(bench)).toEqual([1, 1, -1])
  })

  test('is offline after its removal, even if a new partition recreates it', async () => {
    const bench = await start()
    createTopic(bench.link(), 't', { partitions: 3 })
    for (const name of bench.memory.readdir('/b')) bench.memory.unlink(`/b/${name}`)
    bench.memory.rmdir('/b')
    write(bench, 1)
    bench.advance(6000)
    expect(leaders(bench)).toEqual([1, -1, 1])
  })

  test('stays online if it is only full, and recovers when there is space', async () => {
    const bench = await filled()
    breakDisk(bench, '/b', 'ENOSPC')
    expect([write(bench, 1), write(bench, 2)]).toEqual(['KAFKA_STORAGE_ERROR', 'NONE'])
    bench.advance(5000)
    expect(write(bench, 1)).toBe('KAFKA_STORAGE_ERROR')
    bench.files.decide(() => undefined)
    bench.advance(5000)
    expect(write(bench, 1)).toBe('NONE')
  })

  test('replaced by an empty one leaves its partitions leaderless until it returns', async () => {
    const bench = await filled()
    await bench.stop()
    await bench.start(['log.dirs=/data,/new,/c'])
    expect(leaders(bench)).toEqual([1, -1, 1])
    expect(bench.lines.join()).toContain('which held t-1, is not in log.dirs')
    await bench.stop()
    await bench.start(['log.dirs=/data,/new,/b,/c'])
    expect(readAll(bench.link(), 't', 1)).toEqual(['v1'])
  })
})

test('a completed move logs no error', async () => {
  const harness = await filled()
  move(harness, '/b')
  harness.advance(5000)
  expect(layout(harness)['/b']).toEqual(['t-0', 't-1'])
  expect(harness.lines.filter((line) => line.startsWith('ERROR'))).toEqual([])
})

test('a write error in the copy of a move takes the target directory offline', async () => {
  const harness = await filled()
  harness.files.decide(({ kind, path }) =>
    kind === 'write' && /-future\/.*\.log$/.test(path) ? { kind: 'fail', code: 'EIO' } : undefined,
  )
  const failed = vi.spyOn(harness.parts.partitions.directories, 'failed')
  move(harness, '/b')
  harness.advance(1000)
  expect(failed.mock.calls[0]![0].path).toBe('/b')
  expect(layout(harness)).toMatchObject({ '/data': ['t-0'], '/b': 'KAFKA_STORAGE_ERROR' })
})

test.each([
  [true, ['t-0', 't-1']],
  [false, ['t-0 future', 't-1']],
])('a move waits for a gap in the log only on a follower (leads: %s)', async (leads, expected) => {
  const harness = await filled()
  const partition = harness.parts.partitions.localReplica('t', 0)!
  vi.spyOn(partition, 'leads', 'get').mockReturnValue(leads)
  vi.spyOn(partition.log, 'gapFrom', 'get').mockReturnValue(0)
  move(harness, '/b')
  harness.advance(5000)
  expect(layout(harness)['/b'].toSorted()).toEqual(expected)
})

test('a move does not copy a partition whose log can no longer be trusted', async () => {
  const harness = await filled()
  move(harness, '/b')
  harness.parts.partitions.localReplica('t', 0)!.fence()
  harness.advance(5000)
  expect(onDisk(harness, '/data')).toEqual(['t-0'])
})

test('a move is cancelled, and its copy removed, if the source directory fails', async () => {
  const harness = await filled()
  move(harness, '/c', 't', 1)
  breakDisk(harness, '/b')
  expect(write(harness, 1)).toBe('KAFKA_STORAGE_ERROR')
  harness.advance(5000)
  expect([layout(harness)['/c'], onDisk(harness, '/c')]).toEqual([['t-2'], ['t-2']])
})
