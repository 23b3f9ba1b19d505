import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parse } from 'acorn'
import { afterAll, expect, test } from 'vitest'

const home = mkdtempSync(path.join(tmpdir(), 'samsa-bin-'))
afterAll(() => rmSync(home, { recursive: true }))

/** Returns the error output of `samsa --version` in a directory that contains only bin/. */
function versionFrom(directory, ...flags) {
  const bin = path.join(home, directory, 'bin')
  mkdirSync(bin, { recursive: true })
  cpSync('bin', bin, { recursive: true })
  const words = [...flags, path.join(bin, 'samsa'), '--version']
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' })
  expect({ status, stdout }).toEqual({ status: 1, stdout: '' })
  return stderr
}

test('reports the required Node version when run on an older one', () => {
  parse(readFileSync('bin/samsa', 'utf8'), { ecmaVersion: 2015, allowHashBang: true })
  const old = path.join(home, 'old.cjs')
  writeFileSync(old, `Object.defineProperty(require('vm'), 'constants', { value: undefined })`)
  const { engines } = JSON.parse(readFileSync('package.json', 'utf8'))
  const needed = engines.node.replace('>=', '')
  expect(versionFrom('old', '--require', old)).toBe(
    `samsa: Samsa needs Node ${needed} or newer, and this is Node ${process.versions.node}.\n`,
  )
})

test('explains how to get a missing build, both in a checkout and in node_modules', () => {
  expect(versionFrom('checkout')).toMatch(/^samsa: this checkout .* run `npm ci` in it first\.\n$/)
  expect(versionFrom('node_modules/samsa')).toMatch(
    /^samsa: .* run `npm uninstall samsa`, then .*\n$/,
  )
})

test.each([
  ['bun.lock', 'node_modules/samsa'],
  ['pnpm-lock.yaml', 'node_modules/.pnpm/samsa@1/node_modules/samsa'],
])('recommends the tarball in a project with %s', (lock, folder) => {
  mkdirSync(path.join(home, lock))
  writeFileSync(path.join(home, lock, lock), '')
  expect(versionFrom(path.join(lock, folder))).toContain('Install the tarball')
})

test('a missing permission of Deno is reported with the option that grants it', () => {
  const denied = path.join(home, 'denied.cjs')
  const error = `Object.assign(new Error('Requires read access'), { name: 'NotCapable' })`
  writeFileSync(denied, `require('fs').existsSync = () => { throw ${error} }`)
  expect(versionFrom('deno', '--require', denied)).toMatch(/^samsa: .*`deno run -A`.*\n$/)
})
