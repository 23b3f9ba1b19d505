// The spool returns what it was given, from memory and from its temporary file.
import fs from 'node:fs'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { thisMachine } from '../../../src/cli/process/machine.ts'
import { Spool } from '../../../src/cli/produce/spool.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { skipWithout } from '../../support/platform.ts'
import { fakeContext } from '../fake-context.ts'

function contextOnDisk(folders: string[] = [], more = {}) {
  const machine = thisMachine()
  const temporary = () => {
    const folder = machine.temporary()
    folders.push(folder.path)
    return folder
  }
  return fakeContext({ fs: { ...nodeFileSystem(), ...more }, machine: { ...machine, temporary } })
}

const bytes = fc.option(
  fc.oneof(
    { weight: 9, arbitrary: fc.uint8Array().map((some) => Buffer.from(some)) },
    {
      weight: 1,
      arbitrary: fc
        .integer({ min: 300_000, max: 1_200_000 })
        .map((size) => Buffer.alloc(size, size)),
    },
  ),
)
const entry = fc.record({
  line: fc.nat(),
  marks: fc.nat(3),
  record: fc.record({
    timestamp: fc.integer({ min: 0, max: 2 ** 50 }),
    key: bytes,
    value: bytes,
    headers: fc.array(
      fc.record({ key: fc.string(), value: fc.option(fc.constant(Buffer.from('v'))) }),
      { maxLength: 2 },
    ),
    partition: fc.option(fc.nat()),
  }),
})
function textOf(line, marks, record) {
  const { timestamp, key, value, headers, partition } = record
  return JSON.stringify([
    line,
    marks,
    timestamp,
    partition,
    ...[key, value].map((part) => part?.toString('base64')),
    headers.map((header) => [header.key, header.value?.length]),
  ])
}

test('returns any records with their lines and marks, twice, at any memory limit', async () => {
  const limit = fc.constantFrom(0, 1_500_000, Infinity)
  await fc.assert(
    fc.property(fc.array(entry, { maxLength: 20 }), limit, (entries, maxMemoryBytes) => {
      using spool = new Spool(contextOnDisk(), maxMemoryBytes)
      for (const { line, record, marks } of entries) spool.add(line, record, marks)
      for (let pass = 0; pass < 2; pass++) {
        const read = [
          ...spool.batches((record, marks) => Object.assign(record, { tag: marks })),
        ].flatMap((batch) => [...batch])
        const actual = read.map(({ line, record }) => textOf(line, record['tag'] ?? 0, record))
        expect(
          actual.join() ===
            entries.map(({ line, marks, record }) => textOf(line, marks, record)).join(),
        ).toBe(true)
      }
    }),
  )
})

test('keeps the order of many small records, in a file that has no name', (context) => {
  skipWithout(context, 'POSIX paths')
  const folders: string[] = []
  using spool = new Spool(contextOnDisk(folders), 100_000)
  for (let line = 0; line < 50_000; line++)
    spool.add(line, { timestamp: 1, key: null, value: null }, 0)
  expect(folders.map((folder) => fs.existsSync(folder))).toEqual([false])
  const lines = [...spool.batches((record) => record)].flatMap((batch) =>
    Array.from(batch, ({ line }) => line),
  )
  expect([lines.length, lines.every((line, i) => line === i)]).toEqual([50_000, true])
})

test('names the remedy if the temporary folder is full', () => {
  const open = () => {
    throw Object.assign(new Error('full'), { code: 'ENOSPC' })
  }
  using spool = new Spool(contextOnDisk([], { open }), 0)
  const add = () => spool.add(1, { timestamp: 1, key: null, value: Buffer.alloc(600_000) }, 0)
  add()
  expect(add).toThrow(/ENOSPC. Set TMPDIR.*pipe the file/)
})
