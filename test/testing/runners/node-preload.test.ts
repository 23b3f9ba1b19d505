// Tests that the probes never keep Node.js from starting, and count tests as node:test does.
import { spawnSync } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { probeCommand } from '../../../src/testing/runners/probes.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { temporaryFolder } from '../../cli/exercise/temporary-folder.ts'

function probe(...command: string[]) {
  const folder = temporaryFolder()
  const site = { fs: nodeFileSystem(), root: folder, folder, node: process.execPath, command }
  return { folder, ...probeCommand({ ...site, environment: {} }, { isEnabled: true }) }
}

test('a daemon can start Node.js after its round has ended', () => {
  const { folder, environment } = probe('make')
  rmSync(path.join(folder, 'node_modules'), { recursive: true })
  const env = { ...process.env, ...environment }
  expect(spawnSync(process.execPath, ['-e', '0'], { env }).status).toBe(0)
})

test('loads no probe in the permission mode', () => {
  expect(probe('node', '--permission', 'app.js').environment['NODE_OPTIONS']).toBeUndefined()
})

test('a test with expectFailure passes only if it throws', () => {
  const { folder, environment, read } = probe('node', 'a.test.mjs')
  const file = path.join(folder, 'a.test.mjs')
  writeFileSync(
    file,
    `import { test } from 'node:test'
    test('throws', { expectFailure: true }, () => { throw new Error('not yet') })
    test('returns', { expectFailure: true }, () => {})`,
  )
  spawnSync(process.execPath, [file], { env: { ...process.env, ...environment } })
  expect(read(Date.now()).tests.map(({ status }) => status)).toEqual(['passed', 'failed'])
})
