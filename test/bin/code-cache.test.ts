// The cache of compiled code of bin/samsa: it is used when it fits, and never in the way.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import vm from 'node:vm'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { loadWithCodeCache, type Loaded } from '../../bin/code-cache.cjs'
import { skipWithout } from '../support/platform.ts'

let home: string
let file: string
let cache: string

beforeEach(() => {
  home = mkdtempSync(path.join(tmpdir(), 'samsa-code-'))
  file = path.join(home, 'program.cjs')
  cache = path.join(home, 'cache', 'code')
  write(42)
})

afterEach(() => rmSync(home, { recursive: true, force: true }))

function write(answer: number): void {
  const source = `const path = require('node:path'); exports.answer = ${answer}; exports.name = path.basename(__filename)`
  writeFileSync(file, source)
}

function load(directory = cache, compiledBytes = () => 1000): Loaded {
  return loadWithCodeCache(file, directory, compiledBytes)
}

test('the second load takes what the first one kept', () => {
  const first = load()
  expect(first).toMatchObject({ exports: { answer: 42, name: 'program.cjs' }, isFromCache: false })
  first.keep()
  expect(load()).toMatchObject({ exports: { answer: 42 }, isFromCache: true })
})

test('what is not ASCII is read as UTF-8', () => {
  writeFileSync(file, "exports.answer = '\u00fc\u20ac'", 'utf8')
  expect(load().exports).toEqual({ answer: '\u00fc\u20ac' })
})

test('a file that changed is compiled again, also when its length is the same', () => {
  load().keep()
  write(43)
  utimesSync(file, 1, 1)
  expect(load()).toMatchObject({ exports: { answer: 43 }, isFromCache: false })
})

test('a run that has compiled more of the program keeps that too', () => {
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

test('a damaged cache is not used', () => {
  load().keep()
  const kept = path.join(cache, readdirSync(cache)[0]!)
  const bytes = readFileSync(kept)
  bytes[bytes.length >> 1]! ^= 1
  writeFileSync(kept, bytes)
  expect(load()).toMatchObject({ exports: { answer: 42 }, isFromCache: false })
})

test('where nothing can be written every load compiles', () => {
  const loaded = load(path.join(file, 'no directory'))
  loaded.keep()
  expect(load(path.join(file, 'no directory'))).toMatchObject({ isFromCache: false })
})

test('the cache keeps sixteen files, the newest', () => {
  for (let i = 0; i < 20; i++) {
    utimesSync(file, 1000 + i, 1000 + i)
    load().keep()
  }
  expect(readdirSync(cache)).toHaveLength(16)
  expect(load()).toMatchObject({ isFromCache: true })
})

test('a run that fails to keep its code leaves no file behind', () => {
  load().keep()
  const names = readdirSync(cache)
  // The rename fails here; on a full disk the write before it does.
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
