// A broker under the rules of NTFS, while files of its partitions are open.
import { describe, expect, test } from 'vitest'
import { AlterReplicaLogDirs } from '../../../protocol/api/34-alter-replica-log-dirs.ts'
import { errors } from '../../../protocol/errors.ts'
import { RECOVERY_POINT_CHECKPOINT } from '../../../storage/directory/checkpoint.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import type { WindowsFiles } from '../../support/memory-files.ts'
import { append, createTopic, deleteTopic, readAll } from '../../support/requests.ts'

const SEGMENT = '/data/t-0/00000000000000000000.log'

async function start(set: string[] = []) {
  const bench = await BrokerHarness.start({ set, isWindows: true })
  createTopic(bench.link(), 't', { partitions: 1 })
  append(bench.link(), 't', ['old'])
  return { bench, files: bench.memory as WindowsFiles }
}

function recreate(bench) {
  deleteTopic(bench.link(), 't')
  createTopic(bench.link(), 't', { partitions: 1 })
}

const onDisk = (bench, path = '/data') =>
  bench.memory.readdir(path).filter((name) => name.startsWith('t-'))
const problems = (bench) => bench.lines.filter((line) => /^(warn|error)/i.test(line))

describe('a topic is deleted and recreated', () => {
  test('while a fetch is being sent: the new topic is available at once', async () => {
    const { bench } = await start()
    const { lease, region } = bench
      .parts!.partitions.get('t', 0)!
      .log.segments()
      .at(0)!
      .region(0, 61, true)
    const before = Buffer.alloc(61)
    region.readInto(before, 0, 0, 61)
    recreate(bench)
    append(bench.link(), 't', ['new'])
    expect(readAll(bench.link(), 't')).toEqual(['new'])
    bench.advance(1000)
    const after = Buffer.alloc(61)
    region.readInto(after, 0, 0, 61)
    expect(after).toEqual(before)
    lease.release()
    bench.advance(1000)
    expect(onDisk(bench)).toEqual(['t-0'])
  })

  test('while another program has a file open: the rename is retried', async () => {
    const { bench, files } = await start()
    const other = files.openInOtherProgram(SEGMENT)
    files.sleptMs = 0
    recreate(bench)
    bench.advance(60_000)
    const { partitions } = bench.parts!
    expect(partitions.get('t', 0)).toBeUndefined()
    expect(partitions.errorForMissing('t', 0)).toBe(errors.KAFKA_STORAGE_ERROR)
    expect(partitions.mayForgetDeleted()).toBe(false)
    expect(files.sleptMs).toBeLessThan(1500)
    expect(problems(bench)).toEqual([
      expect.stringContaining('/data/t-0 is in use'),
      expect.stringContaining('t-0 is offline until'),
    ])
    other.close()
    bench.advance(1000)
    append(bench.link(), 't', ['new'])
    expect(readAll(bench.link(), 't')).toEqual(['new'])
    expect(onDisk(bench)).toEqual(['t-0'])
  })

  test('and deleted again before the rename succeeds: no partition is opened', async () => {
    const { bench, files } = await start()
    const other = files.openInOtherProgram(SEGMENT)
    recreate(bench)
    deleteTopic(bench.link(), 't')
    other.close()
    bench.advance(1000)
    expect(bench.parts!.partitions.get('t', 0)).toBeUndefined()
    expect(onDisk(bench)).toEqual([])
  })

  test('and the broker is killed before the rename: old records do not return', async () => {
    const { bench, files } = await start()
    bench.parts!.partitions.directories.write()
    files.openInOtherProgram(SEGMENT)
    recreate(bench)
    bench.advance(1000)
    bench.crash()
    await bench.start()
    append(bench.link(), 't', ['new'])
    expect(readAll(bench.link(), 't')).toEqual(['new'])
    expect(onDisk(bench)).toEqual(['t-0'])
  })
})

describe.each(['source', 'copy'])('a move while another program has the %s open', (held) => {
  function move(bench, path) {
    const dirs = [{ path, topics: [{ name: 't', partitions: [0] }] }]
    return bench.link().sendRequest(AlterReplicaLogDirs, 2, { dirs }).results[0].partitions[0]
      .errorCode
  }

  async function blocked() {
    const { bench, files } = await start(['log.dirs=/data,/b,/c'])
    expect(move(bench, '/b')).toBe(0)
    const directory = held === 'source' ? '/data/t-0' : `/b/${onDisk(bench, '/b')[0]}`
    const other = files.openInOtherProgram(`${directory}/partition.metadata`)
    bench.advance(1000)
    expect(onDisk(bench, '/b')).toEqual([expect.stringMatching(/-future$/)])
    return { bench, other }
  }

  test('completes when the file is closed', async () => {
    const { bench, other } = await blocked()
    expect(move(bench, '/c')).toBe(errors.KAFKA_STORAGE_ERROR)
    other.close()
    bench.advance(1000)
    append(bench.link(), 't', ['new'])
    expect(readAll(bench.link(), 't')).toEqual(['old', 'new'])
    expect([onDisk(bench), onDisk(bench, '/b')]).toEqual([[], ['t-0']])
    await bench.stop()
    expect(String(readFile(bench.memory, `/b/${RECOVERY_POINT_CHECKPOINT}`))).toBe('0\n1\nt 0 2\n')
  })

  test.each(['stop', 'power loss'])('loses no record in a %s', async (end) => {
    const { bench, other } = await blocked()
    if (end === 'stop') {
      await bench.stop()
      expect(bench.memory.stat('/data/.kafka_cleanshutdown')).toBeUndefined()
      other.close()
    } else bench.crash((path) => (path.startsWith('/b') ? 'synced' : 'written'))
    await bench.start()
    bench.advance(1000)
    expect(readAll(bench.link(), 't')).toEqual(['old'])
    expect([onDisk(bench), onDisk(bench, '/b')]).toEqual([[], ['t-0']])
  })

  test('leaves nothing behind when the topic is deleted', async () => {
    const { bench, other } = await blocked()
    deleteTopic(bench.link(), 't')
    other.close()
    bench.advance(1000)
    expect([onDisk(bench), onDisk(bench, '/b')]).toEqual([[], []])
  })

  test.runIf(held === 'source')('is cancelled if the file stays open', async () => {
    const { bench } = await blocked()
    bench.advance(10_000)
    append(bench.link(), 't', ['new'])
    expect(readAll(bench.link(), 't')).toEqual(['old', 'new'])
    expect([onDisk(bench), onDisk(bench, '/b')]).toEqual([['t-0'], []])
    expect(problems(bench).at(-1)).toContain('was not moved')
  })
})
