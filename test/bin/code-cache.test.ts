// Tests the V8 code cache of bin/samsa, which must be used when it is valid and must never prevent
// a start.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { chownSync, existsSync, renameSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import vm from 'node:vm'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import {
  cacheDirectory,
  loadWithCodeCache,
  prebuiltDirectory,
  type Loaded,
} from '../../bin/code-cache.cjs'
import { skipWithout } from '../support/platform.ts'
import { programOf } from '../../scripts/common-js.mjs'

let home: string
let file: string
let cache: string

beforeEach(() => {
  vi.stubEnv('NODE_DISABLE_COMPILE_CACHE', undefined)
  home = mkdtempSync(path.join(tmpdir(), 'samsa-code-'))
  file = path.join(home, 'program.cjs')
  cache = path.join(home, 'cache', 'code')
  write(42)
})

afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(home, { recursive: true, force: true })
})

function write(answer: number): void {
  const main = `module.exports = { answer: ${answer}, name: require('node:path').basename(__samsaFileUrl), require }`
  writeFileSync(file, programOf({ main, a: 'module.exports = {}', b: 'throw new Error("b")' }))
}

function load(directory = cache, compiledBytes = () => 1000): Loaded {
  return loadWithCodeCache(file, directory, { measure: compiledBytes })
}

test('the second load uses the cache that the first load saved', () => {
  const first = load()
  expect(first).toMatchObject({ exports: { answer: 42, name: 'program.cjs' }, isFromCache: false })
  first.keep()
  expect(load()).toMatchObject({ exports: { answer: 42 }, isFromCache: true })
})

test('the build rejects source that is not ASCII', () => {
  expect(() => programOf({ main: '/\u20ac/' })).toThrow('non-ASCII')
})

test('runs a chunk once, when it is required, even after a new build', () => {
  const { require } = load().exports as { require }
  const line =
    readFileSync(file, 'utf8')
      .split('\n')
      .findIndex((one) => one.includes('throw')) + 1
  rmSync(file)
  expect(require('a')).toBe(require('a'))
  expect(() => require('b')).toThrow(
    expect.objectContaining({ stack: expect.stringContaining(`program.cjs:${line}:`) }),
  )
})

test('runs and caches chunks after it has closed its files', () => {
  load().keep()
  const second = loadWithCodeCache(file, cache, { closesFiles: true })
  expect(second.exports['require']('a')).toEqual({})
  second.keep()
  expect(readFileSync(path.join(cache, readdirSync(cache)[0]!), 'latin1')).toContain('["a",')
})

/** Prebuilds the cache of chunks `main` and `a`, and moves the package as an installation does. */
function prebuildAndMove(): void {
  const built = load(prebuiltDirectory(file))
  built.exports['require']('a')
  built.keep()
  const moved = mkdtempSync(path.join(home, 'moved-'))
  for (const name of ['program.cjs', 'code-cache']) {
    renameSync(path.join(home, name), path.join(moved, name))
  }
  file = path.join(moved, 'program.cjs')
  utimesSync(file, 1, 1)
}

test('a first load uses the prebuilt cache, even without a home, and writes no copy', () => {
  prebuildAndMove()
  expect(loadWithCodeCache(file, undefined).isFromCache).toBe(true)
  const first = load()
  first.keep()
  expect(first.isFromCache).toBe(true)
  expect(existsSync(cache)).toBe(false)
})

test('cached code has the present path in its URL and its stack traces', () => {
  writeFileSync(
    file,
    programOf({
      main: 'module.exports = { require, url: __samsaFileUrl, stack: (() => new Error().stack)() }',
      a: '',
    }),
  )
  prebuildAndMove()
  expect(load()).toMatchObject({
    isFromCache: true,
    exports: { url: pathToFileURL(file).href, stack: expect.stringContaining(`${file}:2:`) },
  })
})

test("extends a prebuilt cache in the user's directory", () => {
  prebuildAndMove()
  load(cache, () => 2000).keep()
  rmSync(prebuiltDirectory(file), { recursive: true })
  expect(load().isFromCache).toBe(true)
  expect(readFileSync(path.join(cache, readdirSync(cache)[0]!), 'latin1')).toContain('["a",')
})

test.for(['prebuilt', 'saved'])('runs an edit after the build instead of %s code', (kind) => {
  if (kind === 'prebuilt') prebuildAndMove()
  else load().keep()
  writeFileSync(file, readFileSync(file, 'latin1').replace('answer: 42', 'answer: 43'))
  utimesSync(file, 1, 1)
  expect(load()).toMatchObject({ exports: { answer: 43 }, isFromCache: false })
})

test('NODE_DISABLE_COMPILE_CACHE also disables a prebuilt cache', () => {
  prebuildAndMove()
  vi.stubEnv('NODE_DISABLE_COMPILE_CACHE', '1')
  expect(load().isFromCache).toBe(false)
})

test('adds a new chunk to the cache, and keeps those that a run does not load', () => {
  load().keep()
  const second = load()
  second.exports['require']('a')
  second.keep()
  load(cache, () => 2000).keep()
  expect(readFileSync(path.join(cache, readdirSync(cache)[0]!), 'latin1')).toContain('["a",')
})

test('recompiles a changed file, even if its length and time are the same', () => {
  utimesSync(file, 1, 1)
  load().keep()
  write(43)
  utimesSync(file, 1, 1)
  expect(load()).toMatchObject({ exports: { answer: 43 }, isFromCache: false })
})

test('updates the cache after a run that compiled significantly more code', () => {
  const keptAt = (compiled: number): Buffer => {
    load(cache, () => compiled).keep()
    return readFileSync(path.join(cache, readdirSync(cache)[0]!))
  }
  const first = keptAt(1000)
  expect(keptAt(1000).equals(first)).toBe(true)
  expect(keptAt(1040).equals(first)).toBe(true)
  const more = keptAt(1100)
  expect(more.equals(first)).toBe(false)
  expect(keptAt(900).equals(more)).toBe(true)
  expect(load()).toMatchObject({ exports: { answer: 42 }, isFromCache: true })
})

test('ignores a corrupt cache', () => {
  load().keep()
  const kept = path.join(cache, readdirSync(cache)[0]!)
  const bytes = readFileSync(kept)
  bytes[bytes.length >> 1]! ^= 1
  writeFileSync(kept, bytes)
  expect(load()).toMatchObject({ exports: { answer: 42 }, isFromCache: false })
})

test('compiles on every load if the cache directory is not writable', () => {
  const loaded = load(path.join(file, 'no directory'))
  loaded.keep()
  expect(load(path.join(file, 'no directory'))).toMatchObject({ isFromCache: false })
})

test('keeps only the 16 newest cache files', () => {
  for (let i = 0; i < 20; i++) {
    write(i)
    load().keep()
  }
  expect(readdirSync(cache)).toHaveLength(16)
  expect(load()).toMatchObject({ isFromCache: true })
})

test('leaves no temporary file if saving the cache fails', () => {
  load().keep()
  const names = readdirSync(cache)
  // This test makes the rename fail. On a full disk, the preceding write would fail instead.
  rmSync(path.join(cache, names[0]!))
  mkdirSync(path.join(cache, names[0]!))
  load().keep()
  expect(readdirSync(cache)).toEqual(names)
})

test('the directory is private, because its content is executed', (context) => {
  skipWithout(context, 'file modes')
  load().keep()
  expect(statSync(cache).mode & 0o777).toBe(0o700)
})

test('writes nothing if the program is no longer where it was loaded from, as under mock-fs', () => {
  const loaded = load()
  rmSync(file)
  loaded.keep()
  expect(readdirSync(home)).toEqual([])
})

test("neither runs another user's cache nor writes to another user's home", (context) => {
  skipWithout(context, 'file modes')
  const giveAway = (entry: string): void => {
    // Only root can change an owner. Any other user pretends to be someone else.
    if (process.geteuid!() === 0) chownSync(entry, 54_321, 54_321)
    else vi.spyOn(process, 'geteuid').mockReturnValue(54_321)
  }
  load().keep()
  giveAway(path.join(cache, readdirSync(cache)[0]!))
  expect(load().isFromCache).toBe(false)

  const otherHome = mkdtempSync(path.join(home, 'other-'))
  giveAway(otherHome)
  load(path.join(otherHome, '.cache', 'samsa', 'code')).keep()
  expect(readdirSync(otherHome)).toEqual([])
})

test('ignores a relative XDG_CACHE_HOME, and in a test also a temporary home', () => {
  vi.stubEnv('HOME', home).stubEnv('USERPROFILE', home).stubEnv('XDG_CACHE_HOME', '~/.cache')
  expect(cacheDirectory()).toBe(path.join(home, '.cache', 'samsa', 'code'))
  expect(cacheDirectory({ isInTest: true })).toBeUndefined()
  vi.stubEnv('XDG_CACHE_HOME', home)
  expect(cacheDirectory({ isInTest: true })).toBe(path.join(home, 'samsa', 'code'))
})

test('writes the first cache file if the runtime reports absent data as accepted, as Deno does', () => {
  const { Script } = vm
  vi.spyOn(vm, 'Script').mockImplementation(function (code, options) {
    return Object.assign(new Script(code, options), { cachedDataRejected: false })
  })
  const first = load()
  expect(first.isFromCache).toBe(false)
  first.keep()
  expect(readdirSync(cache)).toHaveLength(1)
})

test('writes no cache file if the runtime reports no V8 bytecode, as Bun does', () => {
  load(cache, () => 0).keep()
  expect(readdirSync(home)).toEqual(['program.cjs'])
})
