import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { programOf } from '../../scripts/common-js.mjs'

test.each([
  ['cannot be looked up', "throw Object.assign(new Error('ENOENT'), { code: 'ERR_SYSTEM_ERROR' })"],
  ['is empty', "return ''"],
])('bin/samsa starts without a code cache if the home directory %s', (_, homedir) => {
  const root = mkdtempSync(path.join(tmpdir(), 'samsa-no-home-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  cpSync('bin', path.join(root, 'bin'), { recursive: true })
  mkdirSync(path.join(root, 'dist'))
  writeFileSync(
    path.join(root, 'dist', 'cli.cjs'),
    programOf({ main: "module.exports.main = async () => console.log('ran')" }),
  )
  writeFileSync(path.join(root, 'user.cjs'), `require('node:os').homedir = () => { ${homedir} }`)
  const words = ['--require', './user.cjs', path.join('bin', 'samsa')]
  const ran = spawnSync(process.execPath, words, { cwd: root, env: {}, encoding: 'utf8' })
  expect([ran.status, ran.stdout, ran.stderr]).toEqual([0, 'ran\n', ''])
  expect(readdirSync(root).toSorted()).toEqual(['bin', 'dist', 'user.cjs'])
})
