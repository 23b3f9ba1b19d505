// Checks that a probe reports an exception that follows a failed assertion. Otherwise accepting the
// assertion would also accept the exception.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { probeCommand } from '../../../src/testing/runners/probes.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'

const WITH_HOOK = `afterEach(() => { throw new Error('consumer died') })
it('changes', () => expect(1).toBe(0))`

/** For each folder in suites/, a replacement for its test file. */
export const LATE_FAILURES: Readonly<Record<string, readonly [file: string, text: string]>> = {
  pytest: [
    'test_shop.py',
    `import pytest
@pytest.fixture
def app():
    yield
    raise KeyError("consumer died")
def test_changes(app):
    assert 1 == 0`,
  ],
  go: [
    'shop_test.go',
    `package shop
import "testing"
func TestMain(m *testing.M) { m.Run(); panic("consumer died") }
func TestChanges(t *testing.T) { t.Error("wrong offset") }`,
  ],
  'node-test': [
    'shop.test.mjs',
    `import { equal } from 'node:assert'
import { test } from 'node:test'
test('shop', async (t) => {
  await t.test('changes', () => equal(1, 0))
  throw new Error('consumer died')
})`,
  ],
  jest: ['shop.test.js', WITH_HOOK],
  vitest: ['shop.test.mjs', WITH_HOOK],
}

export function checkLateFailure(
  root: string,
  [file, text]: readonly [string, string],
  command: readonly string[],
  variables: Readonly<Record<string, string>>,
): void {
  writeFileSync(path.join(root, file), text)
  const folder = path.join(root, '.probes')
  mkdirSync(folder)
  const environment = { ...process.env, ...variables }
  const site = { fs: nodeFileSystem(), root, folder, node: process.execPath, command, environment }
  const probed = probeCommand(site, { isEnabled: true })
  const [program, ...words] = probed.command
  const { output } = spawnSync(program!, words, { cwd: root, env: probed.environment })
  const { tests, errors } = probed.read(Date.now())
  const exceptions = [...tests.flatMap(({ failure }) => failure ?? []), ...errors].filter(
    ({ kind, message }) => kind === 'exception' && message.includes('consumer died'),
  )
  assert.equal(exceptions.length, 1, output.join(''))
}
