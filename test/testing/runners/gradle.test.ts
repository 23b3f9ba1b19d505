// Tests which of Gradle's result files a run may delete.
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { probeCommand } from '../../../src/testing/runners/probes.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { temporaryFolder } from '../../cli/exercise/temporary-folder.ts'

const BINARY = 'app/build/test-results/test/binary'

/** Runs in a folder in which `linked` is a link to the same path in a Gradle project. */
function keepsResults(linked: string, mayDeleteResults: boolean): boolean {
  const folder = temporaryFolder()
  const [root, other] = [path.join(folder, 'root'), path.join(folder, 'other')]
  const file = path.join(other, BINARY, 'results.bin')
  mkdirSync(path.dirname(file), { recursive: true })
  writeFileSync(file, '')
  mkdirSync(path.dirname(path.join(root, linked)), { recursive: true })
  symlinkSync(path.join(other, linked), path.join(root, linked), 'junction')
  writeFileSync(path.join(root, 'settings.gradle'), '')
  const site = { fs: nodeFileSystem(), root, folder, node: 'node', environment: {} }
  probeCommand({ ...site, command: ['make'] }, { isEnabled: false, mayDeleteResults })
  return existsSync(file)
}

test.each(['app', 'app/build', BINARY])('deletes nothing if %s is a link', (linked) => {
  expect(keepsResults(linked, true)).toBe(true)
})

test('deletes only if allowed, also in a working directory that is itself a link', () => {
  expect([keepsResults('.', false), keepsResults('.', true)]).toEqual([true, false])
})
