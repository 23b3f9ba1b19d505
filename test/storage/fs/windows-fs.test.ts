import { describe, expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { isFileInUse } from '../../../storage/fs/fs-error.ts'
import { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { WindowsFiles } from '../../support/memory-files.ts'

const clock = new VirtualClock()

function options(scanProbability = 0) {
  const windows = { random: seededRandom(1), scanProbability }
  return { defer: (run) => clock.endOfTurn(run), now: () => 0, windows }
}

function filled<Files extends MemoryFileSystem>(fs: Files): Files {
  fs.mkdir('/d')
  for (const name of ['a', 'b']) writeFile(fs, `/d/${name}`, Buffer.from(name))
  return fs
}

describe('the Windows mode of the in-memory file system', () => {
  test('renames an open file, but neither replaces it nor renames its directory', () => {
    const fs = filled(new MemoryFileSystem(options()))
    const file = fs.open('/D/A', 'read')
    expect(() => fs.rename('/d/b', '/d/a')).toThrow('EPERM')
    expect(() => fs.rename('/d', '/e')).toThrow('EPERM')
    fs.rename('/d/a', '/d/c')
    file.close()
    fs.rename('/d/b', '/d/c')
    fs.rename('/d', '/e')
    expect(fs.readdir('/e')).toEqual(['c'])
  })

  test('keeps the name of an unlinked file until it is closed', () => {
    const fs = filled(new MemoryFileSystem(options()))
    const file = fs.open('/d/a', 'read')
    fs.unlink('/d/a')
    expect(() => fs.open('/d/a', 'create')).toThrow('EPERM')
    file.close()
    expect(fs.readdir('/d')).toEqual(['b'])
  })

  test('fails a rename during a virus scan', () => {
    const fs = filled(new MemoryFileSystem(options(1)))
    expect(() => fs.rename('/d/a', '/d/c')).toThrow('EBUSY')
  })
})

describe('the Windows adapter', () => {
  test('retries a rename until the virus scan is over', () => {
    const fs = filled(new WindowsFiles(options(1)))
    fs.rename('/d/a', '/d/b')
    expect(readFile(fs, '/d/b')?.toString()).toBe('a')
    expect(fs.sleptMs).toBeGreaterThan(0)
  })

  test('renames a directory with an open file after its background operation', () => {
    const fs = filled(new WindowsFiles(options()))
    const file = fs.open('/d/a', 'read-write')
    file.syncLater((error) => expect(error).toBeNull())
    expect(() => fs.rename('/d', '/e')).toThrow(expect.toSatisfy(isFileInUse))
    clock.settle()
    fs.rename('/d/a', '/d/c')
    fs.rename('/d', '/e')
    file.write(Buffer.from('x'), 0, 1, 1)
    expect(readFile(fs, '/e/c')?.toString()).toBe('ax')
    expect(fs.sleptMs).toBe(0)
  })

  test('does not wait for an unlinked file that this process has open', () => {
    const fs = filled(new WindowsFiles(options()))
    const file = fs.open('/d/a', 'read')
    fs.unlink('/d/a')
    for (const name of fs.readdir('/d')) fs.unlink(`/d/${name}`)
    expect(() => fs.rmdir('/d')).toThrow(expect.toSatisfy(isFileInUse))
    expect(fs.sleptMs).toBe(0)
    file.close()
    fs.rmdir('/d')
  })

  test('replaces a deleted segment that is still being read', () => {
    const fs = filled(new WindowsFiles(options()))
    const file = fs.open('/d/a', 'read')
    fs.rename('/d/a', '/d/a.deleted')
    fs.rename('/d/b', '/d/a.deleted')
    const bytes = Buffer.alloc(1)
    file.read(bytes, 0, 1, 0)
    expect(bytes.toString()).toBe('a')
    file.close()
    expect(fs.readdir('/d')).toEqual(['a.deleted'])
  })
})
