// Tests what `samsa log verify` says about missing segments of a compacted topic.
import { expect, test } from 'vitest'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import { writeOffsetCheckpoint } from '../../../storage/directory/checkpoint.ts'
import { writeMetaProperties } from '../../../storage/directory/identity.ts'
import { removeFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { CleanerKit } from '../../storage/cleaner/cleaner-kit.ts'
import { fakeContext } from '../fake-context.ts'

/** Appends batches at the given offsets, as a follower does. Each list becomes one segment. */
function logOf(...segments: number[][]): CleanerKit {
  const kit = new CleanerKit()
  for (const offsets of segments) {
    kit.seal()
    for (const baseOffset of offsets) {
      const record = { key: Buffer.from(`k${baseOffset}`), value: null, timestamp: kit.clock.now() }
      kit.take(buildBatch([record], { baseOffset, partitionLeaderEpoch: 0 }))
    }
  }
  expect(kit.log.close()).toBeUndefined()
  return kit
}

/** Returns a log with one record in each of four segments, of which the third is lost. */
function damagedLog(): CleanerKit {
  const kit = logOf([0], [1], [2], [3])
  for (const name of kit.memory.readdir('/logs/t-0')) {
    if (name.startsWith('00000000000000000002.')) removeFile(kit.memory, `/logs/t-0/${name}`)
  }
  return kit
}

async function verify({ memory }: CleanerKit, cleaned: { partition: number; offset: number }) {
  writeMetaProperties(memory, '/logs', { clusterId: 'c', nodeId: 1, directoryId: undefined })
  writeOffsetCheckpoint(memory, '/logs/cleaner-offset-checkpoint', [{ topic: 't', ...cleaned }])
  const context = fakeContext({ fs: memory })
  expect(await runCommand(context, ['log', 'verify', '/logs'])).toBe(0)
  return context.printed.out
}

test.each([
  ['only below the gap', { partition: 0, offset: 2 }],
  ['in another partition', { partition: 1, offset: 9 }],
])('names the missing offsets if the topic was compacted %s', async (_, cleaned) => {
  const out = await verify(damagedLog(), cleaned)
  expect(out).not.toContain('no problems found')
  expect(out).toContain('t-0 has no records at offsets 2 to 2,')
})

test('names a gap after the last one that compaction has left inside a segment', async () => {
  const out = await verify(logOf([0, 2], [3], [6]), { partition: 0, offset: 3 })
  expect(out).toContain('t-0 has no records at offsets 4 to 5,')
})

test('does not claim a loss, because the checkpoint omits a topic that is no longer compacted', async () => {
  const out = await verify(logOf([0, 2], [3], [6]), { partition: 1, offset: 9 })
  expect(out.replaceAll('\n', ' ')).toMatch(/normal if .*no longer compacted.*probably lost/)
})

test('finds no problem in a gap that the checkpoint covers', async () => {
  const out = await verify(logOf([0], [1], [3]), { partition: 0, offset: 3 })
  expect(out).toMatch(/: no problems found .*\n$/)
})

test('finds no problem in a copy whose later gap inside a segment proves compaction', async () => {
  const out = await verify(logOf([0], [2, 4], [5]), { partition: 1, offset: 9 })
  expect(out).toMatch(/: no problems found .*\n$/)
})

test("finds no problem in a mirror's copy of a compacted log", async () => {
  const kit = logOf([0], [1], [3])
  writeFile(kit.memory, '/logs/samsa.mirror.json', Buffer.from('{}'))
  expect(await verify(kit, { partition: 0, offset: 1 })).toMatch(/: no problems found .*\n$/)
})

test("a follower's healthy copy can have the same files as a damaged log", () => {
  const [healthy, damaged] = [logOf([0], [1], [3]), damagedLog()].map(({ memory }) =>
    memory.readdir('/logs/t-0').sort(),
  )
  expect(healthy).toEqual(damaged)
})
