// Tests a power loss during a segment swap on a file system that persists renames in any order. Any
// subset of the name changes since the last directory sync may be on disk. The test opens every
// such state.
import { expect, test } from 'vitest'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { CleanerKit, lines } from './cleaner-kit.ts'
import { STRIDE } from '../../support/sample.ts'
import { sampleAt } from '../../support/sample-at.ts'

const DIRECTORY = '/logs/t-0'

interface Change {
  readonly from: string
  readonly to: string
}

/** The name changes between two directory syncs, and the files as they were before. */
interface Stretch {
  before: ReadonlyMap<string, Buffer>
  readonly changes: Change[]
}

function contents(kit: CleanerKit): Map<string, Buffer> {
  const files = new Map<string, Buffer>()
  for (const name of kit.memory.readdir(DIRECTORY)) {
    const handle = kit.memory.open(`${DIRECTORY}/${name}`, 'read')
    const bytes = Buffer.alloc(handle.size())
    handle.read(bytes, 0, bytes.length, 0)
    handle.close()
    files.set(`${DIRECTORY}/${name}`, bytes)
  }
  return files
}

/** Wraps the file system and records the name changes between directory syncs. */
function watched(kit: CleanerKit, stretches: Stretch[]): FileSystem {
  const inner = kit.memory
  const synced = (path: string): void => {
    if (path === DIRECTORY) stretches.push({ before: contents(kit), changes: [] })
  }
  const noted: Pick<FileSystem, 'rename' | 'syncDirectory' | 'syncDirectoryLater'> = {
    rename: (from, to) => {
      const stretch = stretches.at(-1)
      // Assume that files created since the last sync exist. Renaming a file whose creation was
      // lost would add no new state.
      if (stretch?.changes.length === 0) stretch.before = contents(kit)
      inner.rename(from, to)
      stretch?.changes.push({ from, to })
    },
    syncDirectory: (path) => {
      inner.syncDirectory(path)
      synced(path)
    },
    syncDirectoryLater: (path, done) =>
      inner.syncDirectoryLater(path, (error) => {
        synced(path)
        done(error)
      }),
  }
  return new Proxy<FileSystem>(inner, {
    get(target, name) {
      const found: unknown = Reflect.get(noted, name) ?? Reflect.get(target, name)
      return typeof found === 'function' ? (found.bind(target) as unknown) : found
    },
  })
}

/**
 * Returns the directory with a subset of the changes applied. A rename of a missing file is
 * skipped.
 */
function withSome({ before, changes }: Stretch, chosen: number): Map<string, Buffer> {
  const files = new Map(before)
  for (const [i, { from, to }] of changes.entries()) {
    const bytes = before.get(from) ?? files.get(from)
    if ((chosen & (1 << i)) === 0 || bytes === undefined) continue
    files.delete(from)
    files.set(to, bytes)
  }
  return files
}

/**
 * Creates `segments` sealed segments that cleaning merges into one. They contain superseded
 * records and an aborted transaction.
 */
function prepare(segments: number): CleanerKit {
  const kit = new CleanerKit()
  const txn = { producerId: 5, producerEpoch: 0, transactional: true }
  kit.put([['a', 'old']])
  kit.put([['b', 'aborted']], { ...txn, baseSequence: 0 })
  kit.finish(5, 'abort')
  for (let i = 1; i < segments; i++) {
    kit.seal()
    kit.put([['a', `${i}`]])
    kit.put([[null, 'goes']])
  }
  kit.sealAll()
  expect(kit.log.sync()).toBeUndefined()
  kit.clock.settle()
  return kit
}

function values(found: readonly string[]): string[] {
  return found.flatMap((line) => line.split(' ').filter((word) => /^\d+:/.test(word)))
}

test.each(sampleAt([1], [1, 2, 3]))(
  'opens every state that a power loss can leave in a swap of %i segments',
  (segments) => {
    const kit = prepare(segments)
    const before = values(lines(kit.log))
    const stretches: Stretch[] = []
    expect(kit.log.close()).toBeUndefined()
    kit.fs = watched(kit, stretches)
    kit.open({ recoveryPoint: kit.log.logEndOffset })
    stretches.push({ before: contents(kit), changes: [] })
    const cleaning = kit.begin()!
    kit.drive(cleaning)
    const after = values(lines(kit.log))
    const end = kit.log.logEndOffset
    let states = 0
    for (const stretch of stretches) {
      // The contents of the new files are synced, so only the names are uncertain.
      const { changes } = stretch
      expect(changes.length).toBeLessThan(16)
      for (let chosen = 0; chosen < 1 << changes.length; chosen += STRIDE) {
        states++
        const files = withSome(stretch, chosen)
        const opened = new CleanerKit()
        opened.log.abandon()
        opened.memory.mkdir(DIRECTORY)
        for (const name of opened.memory.readdir(DIRECTORY)) {
          opened.memory.unlink(`${DIRECTORY}/${name}`)
        }
        for (const [path, bytes] of files) writeFile(opened.memory, path, bytes)
        const log = opened.open({ cleanShutdown: false, recoveryPoint: end })
        const found = values(lines(log))
        const state = [...files.keys()].map((path) => path.slice(DIRECTORY.length + 1)).join(' ')
        const wrong = [
          ...found.filter((value) => !before.includes(value)),
          ...after.filter((value) => !found.includes(value)),
          ...found.filter((value, i) => found.indexOf(value) !== i),
        ]
        expect({ state, wrong, end: log.logEndOffset }).toEqual({ state, wrong: [], end })
      }
    }
    expect(states).toBeGreaterThan(30 / STRIDE)
  },
)
