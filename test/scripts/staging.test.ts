// Tests that a failure or a kill leaves a complete dist/, or one that the next set-up completes.
import { spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { beforeEach, expect, test } from 'vitest'
import { isReplacing, recover } from '../../scripts/staging.mjs'
import { fullTest, sampledTest } from '../support/full-test.ts'
import { skipWithout } from '../support/platform.ts'
import { scratchDirectory } from '../support/samsa-process.ts'
import { localEnvironment } from '../support/subprocess.ts'

const OLD = { 'cli.cjs': 'old', 'same.node': 'same', 'gone/a.js': 'old', kind: 'file' }
const NEW = { 'cli.cjs': 'new', 'same.node': 'same', 'pages/a.js': 'new', 'kind/a.js': 'folder' }
const REFUSE = "throw Object.assign(new Error('in use'), { code: 'EPERM' })"
const KILL = "process.kill(process.pid, 'SIGKILL')"

let root: string

beforeEach(() => {
  root = scratchDirectory()
  writeAll(path.join(root, 'dist'), OLD)
})

function writeAll(folder: string, files: Record<string, string>): void {
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true })
    fs.writeFileSync(path.join(folder, name), text)
  }
}

function filesIn(name: string): Record<string, string> {
  const folder = path.join(root, name)
  const entries = fs
    .readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => fs.statSync(path.join(folder, file)).isFile())
    .map((file) => [
      file.replaceAll(path.sep, '/'),
      fs.readFileSync(path.join(folder, file), 'utf8'),
    ])
  return Object.fromEntries(entries)
}

/** Replaces dist/ in a process of its own, which runs `beforeRename` before each rename. */
function replace(beforeRename = '', beforeReplace = '') {
  writeAll(path.join(root, 'source'), NEW)
  const program = `import fs from 'node:fs'
    import { syncBuiltinESMExports } from 'node:module'
    import { stage } from ${JSON.stringify(pathToFileURL('scripts/staging.mjs'))}
    const rename = fs.renameSync
    let count = 0
    fs.renameSync = (from, to) => {
      count++
      const isFolder = fs.statSync(from).isDirectory()
      ${beforeRename}
      rename(from, to)
    }
    syncBuiltinESMExports()
    const { folder, replace } = stage(process.cwd(), 'dist')
    fs.cpSync('source', folder, { recursive: true })
    ${beforeReplace}
    replace()`
  const words = ['--input-type=module', '--eval', program]
  return spawnSync(process.execPath, words, { cwd: root, encoding: 'utf8' })
}

sampledTest(2).each([
  ['renames work', ''],
  ['dist/ cannot be renamed', `if (count === 1) ${REFUSE}`],
  ['the new folder cannot be renamed', `if (count === 2) ${REFUSE}`],
  ['an unchanged file is in use', `if (isFolder || to.endsWith('same.node')) ${REFUSE}`],
])('replaces dist/ if %s', (_, beforeRename) => {
  expect(replace(beforeRename)).toMatchObject({ status: 0, stderr: '' })
  expect(filesIn('dist')).toEqual(NEW)
  expect(filesIn('.cache')).toEqual({})
})

sampledTest(2).each([
  ['an error', 'process.exit(1)'],
  ['a kill', KILL],
])('keeps dist/ after %s during the build', (_, beforeReplace) => {
  replace('', beforeReplace)
  expect(isReplacing(root)).toBe(false)
  recover(root)
  expect(filesIn('dist')).toEqual(OLD)
  expect(filesIn('.cache')).toEqual({})
})

test.each([
  ['between the renames', `if (count === 2) ${KILL}`],
  ['while it copies', `if (isFolder) ${REFUSE}; if (count === 3) ${KILL}`],
])('finishes the replacement of a process that was killed %s', (_, beforeRename) => {
  replace(beforeRename)
  expect(isReplacing(root)).toBe(true)
  recover(root)
  expect(filesIn('dist')).toEqual(NEW)
  expect(filesIn('.cache')).toEqual({})
})

test('says what to do if no file can be replaced', () => {
  expect(replace(REFUSE).stderr).toMatch(/Cannot replace .*dist: in use\. Stop the programs/)
  expect(filesIn('dist')).toMatchObject({ 'cli.cjs': 'old' })
  recover(root)
  expect(filesIn('dist')).toEqual(NEW)
})

test('copies links as links, and does not write through an old link', (context) => {
  skipWithout(context, 'symbolic links')
  writeAll(path.join(root, 'store'), { 'a.js': 'shared' })
  fs.symlinkSync('../store', path.join(root, 'dist', 'pages'))
  replace(`if (count === 1) ${REFUSE}`, "fs.symlinkSync('cli.cjs', folder + '/link')")
  expect(fs.readlinkSync(path.join(root, 'dist', 'link'))).toBe('cli.cjs')
  expect(filesIn('store')).toEqual({ 'a.js': 'shared' })
})

test('leaves the folder of a running process alone', () => {
  writeAll(path.join(root, '.cache', 'staging', String(process.ppid)), { 'dist/a.js': '' })
  recover(root)
  expect(Object.keys(filesIn('.cache'))).toHaveLength(1)
})

fullTest('the real build keeps dist/ if it fails', () => {
  for (const name of ['bin', 'scripts']) fs.cpSync(name, path.join(root, name), { recursive: true })
  const wat = 'protocol/records/compression/blocks.wat'
  writeAll(root, { 'package.json': '{}', 'src/index.ts': '', [wat]: fs.readFileSync(wat, 'utf8') })
  for (const name of ['esbuild', 'polywasm', 'watr', 'zstddec']) {
    fs.mkdirSync(path.join(root, 'node_modules'), { recursive: true })
    fs.symlinkSync(
      path.resolve('node_modules', name),
      path.join(root, 'node_modules', name),
      'junction',
    )
  }
  const options = { cwd: root, env: localEnvironment(), encoding: 'utf8' } as const
  const { status, stderr } = spawnSync(process.execPath, ['scripts/build.mjs'], options)
  expect({ status, stderr }).toEqual({
    status: 1,
    stderr: expect.stringContaining('Build failed'),
  })
  expect(filesIn('dist')).toEqual(OLD)
})
