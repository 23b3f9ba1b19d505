// Verifies a whole data directory. Corrupts its checkpoints, names and identity files in turn, and
// checks the checkpoints against the log end offsets.
import { expect, test } from 'vitest'
import { writeOffsetCheckpoint } from '../../../storage/directory/checkpoint.ts'
import { writeCleanShutdown, writeMetaProperties } from '../../../storage/directory/identity.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { checkDataDirectory, verifyLog } from '../../../storage/inspect/verify.ts'
import { FIRST, Planted, THIRD } from './planted.ts'

const LOGS = '/logs'
const PARTITION = { topic: 'a', partition: 0 }

function sound(): Planted {
  const planted = new Planted()
  const { memory } = planted.kit
  const directoryId = '3kzuA8PSSpW0MMXnMvXbYQ'
  writeMetaProperties(memory, LOGS, { clusterId: 'c', nodeId: 1, directoryId })
  writeCleanShutdown(memory, LOGS, 4)
  for (const name of ['recovery-point', 'replication', 'cleaner']) {
    writeOffsetCheckpoint(memory, `${LOGS}/${name}-offset-checkpoint`, [
      { ...PARTITION, offset: 366 },
    ])
  }
  const start = [{ ...PARTITION, offset: 0 }]
  writeOffsetCheckpoint(memory, `${LOGS}/log-start-offset-checkpoint`, start)
  return planted
}

function shown(planted: Planted): string[] {
  return verifyLog(planted.kit.memory, LOGS).map(
    ({ severity, file, position, what }) => `${severity} ${file}:${position} ${what}`,
  )
}

function put(planted: Planted, name: string, text: string): void {
  writeFile(planted.kit.memory, `${LOGS}/${name}`, Buffer.from(text))
}

test('reports nothing for a valid directory', () => {
  expect(shown(sound())).toEqual([])
})

test.each([
  ['recovery-point-offset-checkpoint', 'error', 'was synced up to'],
  ['replication-offset-checkpoint', 'warning', 'was committed up to'],
  ['log-start-offset-checkpoint', 'warning', 'starts at'],
  ['cleaner-offset-checkpoint', 'warning', 'was compacted up to'],
])('reports a %s entry beyond the end of the log', (name, severity, what) => {
  const planted = sound()
  put(planted, name, '0\n1\na 0 400\n')
  const line = `${severity} /logs/${name}:4 a-0 ${what} offset 400, but its log ends at 366`
  expect(shown(planted)).toContain(line)
})

test('reports missing records below the recovery point as an error', () => {
  const planted = sound()
  const position = planted.batches(`${THIRD}.log`).at(-1)!
  planted.change(`${THIRD}.log`, (bytes) => bytes.subarray(0, position))
  const found = shown(planted)
  const lost = 'a-0 was synced up to offset 366, but its log ends at 365'
  expect(found).toContain(`error /logs/recovery-point-offset-checkpoint:4 ${lost}`)
})

test.each([
  ['\n', 0, 'the version is "", not 0'],
  ['\0\0\0\0', 0, 'the version is "\\u0000\\u0000\\u0000\\u0000", not 0'],
  ['0\nmany\na 0 366\n', 2, 'invalid entry count "many"'],
  ['0\n2\na 0 366\n', 2, 'the header declares 2 entries, but the file has 1'],
  ['0\n1\na 0 -1\n', 4, 'invalid entry "a 0 -1"'],
  ['0\n1\na 0\n', 4, 'invalid entry "a 0"'],
  ['0\n2\na 0 366\na 0 366\n', 12, 'a-0 is listed twice'],
])('reports the corrupt checkpoint %j at byte %i', (text, position, what) => {
  const planted = sound()
  put(planted, 'recovery-point-offset-checkpoint', text)
  const line = `error /logs/recovery-point-offset-checkpoint:${position} ${what}`
  expect(shown(planted)).toEqual([line])
})

test('reports a non-partition directory, which prevents Apache Kafka from starting', () => {
  const planted = sound()
  planted.kit.memory.mkdir(`${LOGS}/lost+found`)
  expect(shown(planted)).toEqual([
    'error /logs/lost+found:0 not a valid partition directory name; Apache Kafka will not start while it exists',
  ])
})

test('reports stray directories and those scheduled for deletion as notes', () => {
  const planted = sound()
  const id = '0123456789abcdef0123456789abcdef'
  for (const mark of ['delete', 'stray']) planted.kit.memory.mkdir(`${LOGS}/b-1.${id}-${mark}`)
  expect(shown(planted)).toEqual([
    `note /logs/b-1.${id}-delete:0 the directory is scheduled for deletion`,
    `note /logs/b-1.${id}-stray:0 a stray directory, renamed because it did not belong to any topic`,
  ])
})

test('reports a checkpoint entry for a missing partition as a note', () => {
  const planted = sound()
  put(planted, 'replication-offset-checkpoint', '0\n2\na 0 366\ngone 3 7\n')
  const note =
    'note /logs/replication-offset-checkpoint:12 has an entry for gone-3, which does not exist'
  expect(shown(planted)).toEqual([note])
})

test.each([
  ['meta.properties', 'version=1\n', 'error', 'version=1, cluster.id or node.id is missing'],
  ['.kafka_cleanshutdown', '{"version":0', 'warning', 'expected a JSON object with brokerEpoch'],
  [
    'bootstrap.checkpoint',
    'x'.repeat(80),
    'error',
    'no valid batch starts here (invalid magic 120)',
  ],
])('reports a corrupt %s', (name, text, severity, what) => {
  const planted = sound()
  put(planted, name, text)
  const found = shown(planted)
  expect(found).toHaveLength(1)
  expect(found[0]).toContain(`${severity} /logs/${name}:0 ${what}`)
})

test('a missing index of the newest segment is a warning only after a clean shutdown', () => {
  const planted = sound()
  planted.remove(`${THIRD}.index`)
  expect(shown(planted)).toEqual([`warning /logs/a-0/${THIRD}.index:0 the file is missing`])
  planted.kit.memory.unlink(`${LOGS}/.kafka_cleanshutdown`)
  expect(shown(planted)).toEqual([`note /logs/a-0/${THIRD}.index:0 the file is missing`])
})

test('can check a single partition', () => {
  const planted = sound()
  planted.change(`${FIRST}.log`, (bytes) => void (bytes[100]! ^= 1))
  const parts = (isWanted: (topic: string, partition: number) => boolean) =>
    [...checkDataDirectory(planted.kit.memory, LOGS, { isWanted })].flatMap((part) =>
      part.kind === 'partition' ? [part.name] : part.findings.map(({ what }) => what),
    )
  expect(parts((topic) => topic === 'a')).toEqual(['a-0'])
  expect(parts((topic) => topic === 'b')).toEqual([])
})

test('accepts the empty checkpoints that Apache Kafka creates', () => {
  const planted = sound()
  for (const name of ['recovery-point', 'replication', 'log-start', 'cleaner']) {
    put(planted, `${name}-offset-checkpoint`, '')
  }
  expect(shown(planted)).toEqual([])
})

test('accepts an unwritten time index after a clean shutdown only in the metadata log', () => {
  const planted = sound()
  const problems = () => shown(planted).filter((line) => !line.startsWith('note'))
  planted.change(`${THIRD}.timeindex`, () => Buffer.alloc(12_000))
  expect(problems()).toEqual([expect.stringContaining('the index is empty')])
  planted.kit.memory.rename(`${LOGS}/a-0`, `${LOGS}/__cluster_metadata-0`)
  planted.kit.memory.unlink(`${LOGS}/recovery-point-offset-checkpoint`)
  expect(problems()).toEqual([])
})

test.each([1, 511, 512, 513, 1_310_720])('counts %i preallocated index entries', (count) => {
  const planted = sound()
  planted.change(`${THIRD}.index`, (bytes) => Buffer.concat([bytes, Buffer.alloc(count * 8)]))
  expect(shown(planted)).toEqual([expect.stringContaining(` ${count} empty entries at the end`)])
})
