// Tests which disk operations a log runs on the event loop and which in the background. A test
// cannot observe a stall, but it can check that no blocking operation is called.
import { expect, test } from 'vitest'
import type { FileHandle, FileSystem } from '../../../storage/fs/fs.ts'
import { bases, CleanerKit, lines } from '../cleaner/cleaner-kit.ts'

const WAITS = ['read', 'write', 'sync'] as const

/** Records each event-loop operation that can block on the disk, as `kind suffix`. */
class Watched {
  readonly seen: string[] = []
  readonly #kit: CleanerKit

  constructor(kit: CleanerKit) {
    this.#kit = kit
    kit.fs = this.#fileSystem(kit.memory)
  }

  /** Returns the distinct operations that were recorded since the last call. */
  take(): string[] {
    this.#kit.clock.settle()
    return [...new Set(this.seen.splice(0))].sort()
  }

  #fileSystem(inner: FileSystem): FileSystem {
    const own: Partial<FileSystem> = {
      open: (path, mode) => this.#handle(inner.open(path, mode)),
      unlink: (path) => {
        this.#note('unlink', path)
        inner.unlink(path)
      },
      syncDirectory: (path) => {
        this.#note('syncDirectory', '')
        inner.syncDirectory(path)
      },
    }
    return new Proxy(inner, { get: (target, name) => bound(own, name) ?? bound(target, name) })
  }

  #handle(inner: FileHandle): FileHandle {
    const own: Record<string, unknown> = {}
    for (const kind of WAITS) {
      own[kind] = (...args: unknown[]): unknown => {
        this.#note(kind, inner.path)
        return (inner[kind] as (...args: unknown[]) => unknown)(...args)
      }
    }
    return new Proxy(inner, { get: (target, name) => bound(own, name) ?? bound(target, name) })
  }

  #note(kind: string, path: string): void {
    this.seen.push(`${kind} ${path.replace(/^.*\/\d{20}/, '').replace(/^.*\//, '')}`.trim())
  }
}

function bound(target: object, name: PropertyKey): unknown {
  const found: unknown = Reflect.get(target, name)
  return typeof found === 'function' ? (found.bind(target) as unknown) : found
}

function filled(): { kit: CleanerKit; watched: Watched } {
  const kit = new CleanerKit()
  const watched = new Watched(kit)
  kit.open({ cleanShutdown: false })
  const txn = { producerId: 5, producerEpoch: 0, transactional: true }
  kit.put([['a', '1']])
  kit.put([['b', 'aborted']], { ...txn, baseSequence: 0 })
  kit.finish(5, 'abort')
  for (const key of ['a', 'b', 'c', 'a']) {
    kit.seal()
    kit.put([[key, 'x'.repeat(300)]])
  }
  kit.sealAll()
  kit.clock.settle()
  return { kit, watched }
}

test('appends and rolls do not block on a sync', () => {
  const { watched } = filled()
  const seen = watched.take()
  expect(seen.filter((what) => /^(sync|unlink)/.test(what))).toEqual([])
  expect(seen).toContain('write .log')
})

test('cleaning reads, writes, syncs and swaps segments in the background', () => {
  const { kit, watched } = filled()
  expect(kit.log.sync()).toBeUndefined()
  watched.take()
  const before = bases(kit.log)
  kit.clean()
  expect(bases(kit.log).length).toBeLessThan(before.length)
  // These files are small enough to write synchronously, and must be up to date before the next
  // write.
  expect(watched.take().filter((what) => !what.startsWith('read'))).toEqual([
    'unlink .snapshot',
    'write .index.cleaned',
    'write .timeindex.cleaned',
    'write .txnindex.cleaned',
  ])
  expect(lines(kit.log).at(-1)).toContain('of the log')
})

test('deletes segment files in the background after both cleaning and retention', () => {
  const { kit, watched } = filled()
  kit.clean()
  kit.log.moveStartTo(kit.log.logEndOffset - 1)
  expect(kit.log.dropBelowStart(Infinity, true)).toBe('done')
  watched.take()
  kit.clock.advance(kit.limits.fileDeleteDelayMs + 1000)
  expect(watched.take()).toEqual([])
  const names = kit.memory.readdir('/logs/t-0')
  expect(names.filter((name) => name.endsWith('.deleted'))).toEqual([])
})
