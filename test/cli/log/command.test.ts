// Tests `samsa log` on in-memory files: its output for valid and corrupt directories, its exit
// codes, and how it detects a running broker. The directory is the fixture of the storage tests.
import { describe, expect, test } from 'vitest'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { OffsetCommitKey, OffsetCommitValue } from '../../../protocol/state/offsets.ts'
import { encodePrefixed, encodeVersioned } from '../../../protocol/state/prefixed.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile, removeFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { writeCleanShutdown, writeMetaProperties } from '../../../storage/directory/identity.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import { FIRST, Planted, SECOND, THIRD } from '../../storage/inspect/planted.ts'
import { type FakeContext, fakeContext } from '../fake-context.ts'
import { sampledTest } from '../../support/full-test.ts'

const PARTITION = '/logs/a-0'

interface Ran {
  readonly code: number
  readonly out: string
  readonly error: string
  readonly context: FakeContext
}

async function run(words: string, plant: (planted: Planted) => void = () => {}): Promise<Ran> {
  const planted = new Planted()
  const identity = { clusterId: 'c', nodeId: 1, directoryId: undefined }
  writeMetaProperties(planted.kit.memory, '/logs', identity)
  plant(planted)
  const context = fakeContext({ fs: planted.kit.memory })
  const code = await runCommand(context, ['log', ...words.split(' ')])
  return { code, context, ...context.printed }
}

function objects(out: string): Record<string, unknown>[] {
  return out
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as Record<string, unknown>)
}

describe.each(['/logs', PARTITION])('verify --segments-only %s', (path) => {
  const verify = (flags: string, plant?: (planted: Planted) => void): Promise<Ran> =>
    run(`verify ${path} ${flags}`, (planted) => {
      removeFile(planted.kit.memory, '/logs/meta.properties')
      for (const name of planted.kit.memory.readdir(PARTITION)) {
        if (!/\.(log|index)$/.test(name)) planted.remove(name)
      }
      plant?.(planted)
    })

  test('accepts segments and offset indexes alone, which fail without the option', async () => {
    const { code, out } = await verify('--segments-only --deep')
    expect(out).toMatch(/3 segments, .* 366 records .*: no problems found\n$/)
    expect(code).toBe(0)
    expect((await verify('--deep')).code).toBe(1)
  })

  test('ignores other files and repeated sequence numbers', async () => {
    const { code } = await verify('--segments-only', (planted) => {
      planted.kit.memory.mkdir('/logs/groups')
      writeFile(planted.kit.memory, '/logs/replication-offset-checkpoint', Buffer.from('{}'))
      for (const name of ['leader-epoch-checkpoint', 'epochs.tmp']) planted.write(name, '[]')
      const baseSequenceAt = 53
      for (const [i, position] of planted.batches(`${FIRST}.log`).entries()) {
        planted.change(
          `${FIRST}.log`,
          (bytes) => void bytes.writeInt32BE(0, position + baseSequenceAt),
        )
        // Recomputes the checksum.
        planted.batch(`${FIRST}.log`, i, () => {})
      }
    })
    expect(code).toBe(0)
  })

  sampledTest(3).each<[string, string, (bytes: Buffer) => Buffer | void]>([
    ['torn-tail', `${THIRD}.log`, (bytes) => bytes.subarray(0, -10)],
    ['invalid-batch', `${FIRST}.log`, (bytes) => bytes.subarray(0, -10)],
    ['bad-crc', `${FIRST}.log`, (bytes) => void (bytes[100]! ^= 1)],
    ['wrong-offset', `${SECOND}.log`, (bytes) => bytes.fill(0, 0, 8)],
    ['wrong-leader-epoch', `${SECOND}.log`, (bytes) => void bytes.writeInt32BE(-2, 12)],
    ['wrong-index-entry', `${FIRST}.index`, (bytes) => void (bytes[7]! ^= 1)],
    ['invalid-index', `${FIRST}.index`, (bytes) => bytes.subarray(0, -1)],
    ['unknown-file', '366.log', () => Buffer.from('records')],
  ])('reports %s in %s', async (code, name, change) => {
    const ran = await verify('--segments-only --json', (planted) => planted.change(name, change))
    const finding = { code, file: `${PARTITION}/${name}` }
    expect(objects(ran.out)).toMatchObject([finding, { kind: 'summary' }])
    expect(ran.code).toBe(1)
  })

  test('reports a missing index, and does not promise that the broker repairs it', async () => {
    const { out } = await verify('--segments-only', (planted) => planted.remove(`${FIRST}.index`))
    expect(out).toMatch(/\.index\n +the file is missing\n.*0 errors, 1 warning\n$/s)
  })

  test('rejects the option for a repair', async () => {
    expect((await run(`repair ${path} --segments-only`)).code).toBe(2)
  })
})

describe('verify with transactional offset commits', () => {
  /** Writes two partitions, each with one batch per sequence, all from the same producer epoch. */
  const commits = (topic: string, sequences: number[]) => (planted: Planted) => {
    const producer = { producerId: 2, producerEpoch: 0, transactional: true }
    const batches = sequences.map((baseSequence, baseOffset) =>
      buildBatch([{ timestamp: 1, key: null, value: null }], {
        ...producer,
        baseSequence,
        baseOffset,
      }),
    )
    const { memory } = planted.kit
    for (const directory of [`/logs/${topic}-0`, `/logs/${topic}-1`]) {
      memory.mkdir(directory)
      writeFile(memory, `${directory}/${FIRST}.log`, Buffer.concat(batches))
      const identity = readFile(memory, `${PARTITION}/partition.metadata`)!
      writeFile(memory, `${directory}/partition.metadata`, identity)
    }
  }

  test.each([
    [[0, 0], 0],
    [[-1, -1], 1],
    [[-1, 0, -1, 0], 1],
  ])('accepts the sequences %j only from the group coordinator', async (sequences, mentions) => {
    for (const path of ['/logs', '/logs/__consumer_offsets-1']) {
      const { code, out } = await run(`verify ${path}`, commits('__consumer_offsets', sequences))
      expect(code, out).toBe(0)
      expect(out.match(/sequence -1/g) ?? []).toHaveLength(mentions)
    }
    expect((await run('verify /logs', commits('orders', sequences))).code).toBe(1)
  })
})

describe('verify', () => {
  test('blames a malformed checkpoint on the data directory, not on a partition', async () => {
    const garble = ({ kit }: Planted) =>
      writeFile(kit.memory, '/logs/replication-offset-checkpoint', Buffer.from('junk'))
    expect((await run('verify /logs', garble)).code).toBe(1)
    expect((await run(`verify ${PARTITION}`, garble)).code).toBe(0)
  })

  test.each([
    { offset: 10, isClean: true, isNamed: true },
    { offset: 0, isClean: true, isNamed: false },
    { offset: 10, isClean: false, isNamed: false },
  ])('fails for a missing partition that had records: %j', async (each) => {
    const { code, out } = await run('verify /logs', ({ kit }) => {
      const text = `0\n1\norders 0 ${each.offset}\n`
      writeFile(kit.memory, '/logs/recovery-point-offset-checkpoint', Buffer.from(text))
      if (each.isClean) writeCleanShutdown(kit.memory, '/logs', 4)
    })
    expect(/orders-0\n +the directory is missing/.test(out)).toBe(each.isNamed)
    expect(out.includes('no problems found')).toBe(!each.isNamed)
    expect(code).toBe(each.isNamed ? 1 : 0)
  })

  test('prints one line and exits with 0 for a valid data directory', async () => {
    const { code, out, error } = await run('verify /logs --deep')
    expect(out).toMatch(
      /^\/logs: 1 partition, 3 segments, 116\.\d KB, 126 batches, 366 records in [\d.]+ s: no problems found\n$/,
    )
    expect([code, error]).toEqual([0, ''])
  })

  test('rejects a directory without logs and lists the log directories inside it', async () => {
    const plant = ({ kit: { memory } }: Planted): void => {
      for (const path of ['/disks/disk-1', '/disks/disk-2']) {
        memory.mkdir(path)
        writeMetaProperties(memory, path, { clusterId: 'c', nodeId: 1, directoryId: undefined })
      }
      memory.mkdir('/other/empty')
    }
    for (const action of ['verify', 'dump', 'repair']) {
      expect(await run(`${action} /disks`, plant)).toMatchObject({
        code: 2,
        out: '',
        error:
          'samsa: /disks is not a data directory, but contains some. Pass one of: /disks/disk-1, /disks/disk-2.\n',
      })
    }
    expect((await run('verify /', plant)).error).toContain('Pass one of: /logs.')
    expect(await run('verify /other', plant)).toMatchObject({
      code: 2,
      error:
        'samsa: /other contains no logs. Expected a data directory or a partition directory.\n',
    })
  })

  test('reports the file, byte position and remedy, and exits with 1', async () => {
    const { code, out } = await run('verify /logs', (planted) => {
      planted.change(`${FIRST}.log`, (bytes) => void (bytes[100]! ^= 1))
      planted.change(`${SECOND}.index`, (bytes) => void (bytes[3]! ^= 1))
    })
    expect(code).toBe(1)
    const [first, second] = out.split('\n')
    expect(first).toBe(`error    a-0/${FIRST}.log, byte 0`)
    expect(second).toMatch(/^ {9}the checksum of the batch \(offsets 0 to 2\) does not match; /)
    expect(out).toContain(`error    a-0/${SECOND}.index, byte 0\n         entry 0 has offset 138`)
    expect(out).toContain('2 errors, 0 warnings')
    expect(out).toContain('samsa log repair')
    expect(out).toContain('The broker rebuilds it from the log at the next start.')
  })

  test('advises moving a directory that is not a partition, not deleting it', async () => {
    const { code, out } = await run('verify /logs', ({ kit }) => kit.memory.mkdir('/logs/backup'))
    expect(code).toBe(1)
    expect(out).toContain('move it out of the data directory')
    expect(out).not.toContain('delete')
  })

  test('prints notes only with --notes', async () => {
    const plant = (planted: Planted) => planted.write(`${FIRST}.log.deleted`, '')
    const quiet = await run(`verify ${PARTITION}`, plant)
    expect(quiet.out).toMatch(/: no problems found \(use --notes to see 1 note\)\n$/)
    const shown = await run(`verify ${PARTITION} --notes`, plant)
    expect(shown.out).toContain(
      `note     ${FIRST}.log.deleted\n         the file is scheduled for deletion\n`,
    )
    expect([quiet.code, shown.code]).toEqual([0, 0])
  })

  test('--json prints one line per finding and a summary line', async () => {
    const { code, out } = await run(`verify ${PARTITION} --json`, (planted) => {
      planted.change(`${FIRST}.log`, (bytes) => void (bytes[100]! ^= 1))
    })
    const [finding, sum] = objects(out)
    expect(code).toBe(1)
    expect(finding).toMatchObject({
      file: `${PARTITION}/${FIRST}.log`,
      position: 0,
      code: 'bad-crc',
      severity: 'error',
      remedy: 'restore',
    })
    expect(sum).toMatchObject({ kind: 'summary', partitions: 1, segments: 3, errors: 1 })
  })

  test('reports a running broker and treats a torn tail as a write in progress', async () => {
    const planted = new Planted()
    writeMetaProperties(planted.kit.memory, '/logs', {
      clusterId: 'c',
      nodeId: 1,
      directoryId: undefined,
    })
    planted.change(`${THIRD}.log`, (bytes) => bytes.subarray(0, -10))
    const lock = await planted.kit.memory.lock('/logs')
    for (const path of ['/logs', PARTITION]) {
      const context = fakeContext({ fs: planted.kit.memory })
      expect(await runCommand(context, ['log', 'verify', path])).toBe(0)
      expect(context.printed.error).toBe(
        'samsa: A running broker is using /logs. Data that it is still writing is not checked.\n',
      )
    }
    lock?.release()
    const context = fakeContext({ fs: planted.kit.memory })
    expect(await runCommand(context, ['log', 'verify', '/logs'])).toBe(1)
  })
})

describe('dump', () => {
  test('lists the partitions of a data directory', async () => {
    const { code, out } = await run('dump /logs')
    expect(out).toMatch(/^\s+3\s+116\.\d KB\s+0\s+366 {2}a-0$/m)
    expect(code).toBe(0)
  })

  test('shows batches in columns, and transaction markers with their type', async () => {
    const { out } = await run('dump /logs --topic a --max 21')
    expect(out.split('\n')[0]).toMatch(/^\/logs\/a-0\/0{20}\.log {2}\d+\.\d KB$/)
    expect(out).toMatch(/^ +0-2 +0 +991 +3 {2}2023-11-14T22:13:20.002Z +0 {2}none +1000\/0 seq 0$/m)
    expect(out).toMatch(/^ +3-5 .* 1001\/0 seq 0 {2}transaction$/m)
    expect(out).toMatch(/^ +60 .* 1001\/0 {2}abort$/m)
    expect(out.trimEnd().split('\n')).toHaveLength(23)
  })

  test('starts at the batch that contains --from and shows its records', async () => {
    const { out } = await run(`dump ${PARTITION} --from 244 --max 2 --json --records`)
    const [batch, record] = objects(out)
    expect(batch).toMatchObject({ kind: 'batch', baseOffset: 244, codec: 'none', records: 3 })
    expect(record).toMatchObject({ kind: 'record', offset: 244, key: 'k', sequence: 120 })
  })

  test('reports corruption and continues after it', async () => {
    const { code, out } = await run(`dump ${PARTITION}/${FIRST}.log`, (planted) => {
      planted.change(`${FIRST}.log`, (bytes) => void (bytes[1100]! ^= 1))
    })
    expect(out).toContain('DAMAGE at byte 991, up to byte 1982: the checksum of the batch')
    expect(out).toMatch(/^ +6-8 +1982 /m)
    expect(code).toBe(1)
  })

  test('decodes offset commit records', async () => {
    const key = encodePrefixed(
      OffsetCommitKey,
      { prefix: 1, version: 0 },
      { group: 'g', topic: 't', partition: 2 },
    )
    const value = encodeVersioned(OffsetCommitValue, 3, {
      offset: 17,
      leaderEpoch: 4,
      metadata: 'm',
      commitTimestamp: 5,
    })
    const batch = buildBatch([
      { timestamp: 1, key, value },
      { timestamp: 1, key, value: null },
      { timestamp: 1, key: Buffer.from([0, 99]), value: null },
    ])
    const plant = (planted: Planted) => {
      planted.kit.memory.mkdir('/logs/__consumer_offsets-3')
      writeFile(planted.kit.memory, `/logs/__consumer_offsets-3/${FIRST}.log`, batch)
    }
    const { out } = await run('dump /logs/__consumer_offsets-3 --records', plant)
    const commit = 'OffsetCommit v3 {"group":"g","topic":"t","partition":2} = {"offset":17,'
    expect(out).toContain(commit)
    expect(out).toContain('OffsetCommit {"group":"g","topic":"t","partition":2} = null')
    expect(out).toContain('unknown type 99 null')
  })

  test('shows producer snapshots and text files', async () => {
    const snapshot = await run(`dump ${PARTITION}/${SECOND}.snapshot`)
    expect(snapshot.out).toMatch(/^ +1000\/0 +59 +117 {2}2023-11-14T22:13:20.382Z +-1$/m)
    const epochs = await run(`dump ${PARTITION}/leader-epoch-checkpoint`)
    expect(epochs.out).toBe(
      '       0  0\n       2  3\n       4  0 0\n       8  1 152\n      14  2 305\n',
    )
    const damaged = await run(`dump ${PARTITION}/${SECOND}.snapshot`, (planted) => {
      planted.change(`${SECOND}.snapshot`, (bytes) => void (bytes[20]! ^= 1))
    })
    expect(damaged.out).toBe('DAMAGE at byte 2: the checksum does not match\n')
    expect([snapshot.code, epochs.code, damaged.code]).toEqual([0, 0, 1])
  })
})

describe('index', () => {
  test('shows each entry with the batch that it points to', async () => {
    const { code, out } = await run(`index ${PARTITION}`)
    expect(out).toMatch(/^ +0 +0 +17 +4955 {2}15-17 at byte 4955$/m)
    expect(out).toMatch(/^ +0 +0 {2}2023-11-14T22:13:20.052Z +17 {2}15-17 at byte 4955$/m)
    expect(out).toMatch(/^ +0 +0 +1001 +3 +60 +61 {2}60 at byte \d+$/m)
    expect(code).toBe(0)
  })

  test('reports an entry that does not point to a batch', async () => {
    const { code, out } = await run(`index ${PARTITION}/${FIRST}.index --json`, (planted) => {
      planted.change(`${FIRST}.index`, (bytes) => void (bytes[7]! ^= 1))
    })
    expect(objects(out)[0]).toMatchObject({ position: 4954, fault: 'no batch begins there' })
    expect(code).toBe(1)
  })
})

test.each([
  ['verify /nowhere', '/nowhere does not exist.'],
  [
    'look /logs',
    "Unknown action 'look' for bin/samsa log. Expected dump, verify, index or repair.",
  ],
  ['verify', "Missing argument PATH. Run 'bin/samsa log --help' for usage."],
  ['dump /logs --topic nothing', '/logs has no partition of topic nothing.'],
  ['dump /logs/a-0 --topic a', '--topic and --partition require a data directory, '],
  ['dump /logs --max many', "Invalid value 'many' for --max: expected a non-negative integer."],
  [
    `index ${PARTITION}/${FIRST}.log`,
    'is not an index file. Expected a .index, .timeindex or .txnindex file.',
  ],
  [`verify ${PARTITION}/${FIRST}.log`, 'Pass the partition directory.'],
])('samsa log %s prints an error and exits with 2', async (words, sentence) => {
  const { code, error } = await run(words)
  expect(error).toContain(sentence)
  expect(code).toBe(2)
})

test('dump, index and verify do not modify the directory', async () => {
  const { context } = await run('verify /logs')
  const names = context.fs.readdir(PARTITION)
  const content = names.map((name) => readFile(context.fs, join(PARTITION, name)))
  for (const words of ['dump /logs -t a -r', 'index /logs', 'verify /logs --deep', 'dump /logs']) {
    await runCommand(context, ['log', ...words.split(' ')])
  }
  expect(context.fs.readdir(PARTITION)).toEqual(names)
  expect(names.map((name) => readFile(context.fs, join(PARTITION, name)))).toEqual(content)
})
