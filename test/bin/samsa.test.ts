import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parse } from 'acorn'
import { afterAll, expect, test } from 'vitest'
import { sampledTest } from '../support/full-test.ts'
import { localEnvironment } from '../support/subprocess.ts'

const home = mkdtempSync(path.join(tmpdir(), 'samsa-bin-'))
afterAll(() => rmSync(home, { recursive: true }))

/** Returns the error output of `samsa --version` in a directory that contains only bin/. */
function versionFrom(directory, ...flags) {
  const bin = path.join(home, directory, 'bin')
  mkdirSync(bin, { recursive: true })
  cpSync('bin', bin, { recursive: true })
  const words = [...flags, path.join(bin, 'samsa'), '--version']
  const { status, stdout, stderr } = spawnSync(process.execPath, words, {
    encoding: 'utf8',
    env: localEnvironment(),
  })
  expect({ status, stdout }).toEqual({ status: 1, stdout: '' })
  return stderr
}

test('reports the required Node version when run on an older one', () => {
  parse(readFileSync('bin/samsa', 'utf8'), { ecmaVersion: 2015, allowHashBang: true })
  const old = path.join(home, 'old.cjs')
  writeFileSync(old, `Object.defineProperty(process.versions, 'node', { value: '24.23.0' })`)
  const { engines } = JSON.parse(readFileSync('package.json', 'utf8'))
  const needed = engines.node.replace('>=', '')
  expect(versionFrom('old', '--require', old)).toBe(
    `samsa: Samsa needs Node ${needed} or newer, and this is Node 24.23.0.\n`,
  )
})

test('advises `npm run build` in a checkout that is not built', () => {
  expect(versionFrom('checkout')).toMatch(
    /^samsa: this checkout .* run `npm run build` in it first\.\n$/,
  )
})

sampledTest(2).each(['node_modules/samsa', 'node_modules/.pnpm/samsa@1/node_modules/samsa'])(
  'recommends a built tarball in %s',
  (folder) => {
    expect(versionFrom(folder)).toMatch(/Install the tarball .*`npm run build`/)
  },
)

test('a missing permission of Deno is reported with the option that grants it', () => {
  const denied = path.join(home, 'denied.cjs')
  const error = `Object.assign(new Error('Requires read access'), { name: 'NotCapable' })`
  writeFileSync(denied, `require('fs').existsSync = () => { throw ${error} }`)
  expect(versionFrom('deno', '--require', denied)).toMatch(/^samsa: .*`deno run -A`.*\n$/)
})
