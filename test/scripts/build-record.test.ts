// Tests when `prepare` may skip the build. A skipped build must never leave a stale dist/.
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { isUpToDate, startRecord } from '../../scripts/build-record.mjs'

const INPUTS = ['src/index.ts', 'node_modules/yaml/index.js', 'config/bundled.json']
const OTHERS = [
  'dist/pages/lab/page.js',
  'exercises/one/README.md',
  'node_modules/typescript/package.json',
  'package-lock.json',
  'package.json',
  'scripts/build.mjs',
  'src/only-types.ts',
  'tsconfig.build.json',
]

let root: string

beforeEach(() => {
  root = mkdtempSync(path.join(tmpdir(), 'samsa-build-'))
  for (const name of [...INPUTS, ...OTHERS]) write(name, 'old')
})

afterEach(() => rmSync(root, { recursive: true, force: true }))

function write(name: string, text: string): void {
  mkdirSync(path.dirname(path.join(root, name)), { recursive: true })
  writeFileSync(path.join(root, name), text)
}

test('skips only after a build, even if unrelated files have changed since', () => {
  expect(isUpToDate(root)).toBe(false)
  startRecord(root)(INPUTS)
  write('test/new.test.ts', 'new')
  write('src/index.ts', 'old')
  expect(isUpToDate(root)).toBe(true)
})

test.each([...INPUTS, ...OTHERS])('builds after %s is edited or deleted', (name) => {
  startRecord(root)(INPUTS)
  write(name, 'new')
  expect(isUpToDate(root)).toBe(false)
  startRecord(root)(INPUTS)
  rmSync(path.join(root, name))
  expect(isUpToDate(root)).toBe(false)
})

test('builds after a source file is added or renamed', () => {
  startRecord(root)(INPUTS)
  write('src/lessons/empty.md', '')
  expect(isUpToDate(root)).toBe(false)
  startRecord(root)(INPUTS)
  renameSync(path.join(root, 'src/lessons/empty.md'), path.join(root, 'src/lessons/other.md'))
  expect(isUpToDate(root)).toBe(false)
})

test('builds after a source file was edited during the last build', () => {
  const finish = startRecord(root)
  write('src/index.ts', 'new')
  finish(INPUTS)
  expect(isUpToDate(root)).toBe(false)
})

test('builds after a build that did not finish', () => {
  startRecord(root)(INPUTS)
  startRecord(root)
  expect(isUpToDate(root)).toBe(false)
})

test('builds if the record is truncated', () => {
  startRecord(root)(INPUTS)
  write('node_modules/.cache/samsa-build.json', '{"sources":')
  expect(isUpToDate(root)).toBe(false)
})
