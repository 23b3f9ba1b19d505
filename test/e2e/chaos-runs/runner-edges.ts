// Checks what the probes report for failures outside tests, crashes and the user's own filters.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { probeCommand } from '../../../src/testing/runners/probes.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'

interface Edge {
  readonly files: Readonly<Record<string, string>>
  readonly command: string
  readonly only?: readonly string[]
  /** One pattern for each test that ran, and then for each error outside the tests. */
  readonly expected: readonly RegExp[]
}

const goFile = (text: string) => ({ 'shop_test.go': `package shop\nimport "testing"\n${text}` })
const DIES = "() => { throw new Error('consumer died') }"
const SAME_SUFFIX = "it('books', () => {}); describe('staging', () => { it('books', () => {}) })"
const BOOKS_AND_ERROR = [/js > books passed/, /^error .*consumer died/]

/** By the folder in suites/. */
export const RUNNER_EDGES: Readonly<Record<string, readonly Edge[]>> = {
  pytest: [
    {
      files: {
        'test_shop.py': `import pytest
@pytest.fixture(scope="session")
def app():
    yield
    assert False, "consumer died"
def test_changes(app):
    assert 1 == 0`,
      },
      command: 'make test',
      expected: [/test_changes assertion assert 1 == 0/, /^error teardown .*consumer died/],
    },
  ],
  go: [
    {
      files: goFile(`func TestLogs(t *testing.T) {
t.Log("timeout=5")
t.Error("wrong count")
t.Log("got a response") }
func TestPanics(t *testing.T) { t.Error("wrong count"); t.Error("test panicked: nil map") }
func TestGuilty(t *testing.T) { t.Parallel(); go func() { <-started; panic("twice") }(); select {} }
func TestOther(t *testing.T) { t.Parallel(); close(started); select {} }
var started = make(chan bool)`),
      command: 'go test -vet=off -parallel 2 .',
      expected: [
        /^TestLogs assertion .*wrong count/,
        /^TestPanics exception/,
        /^TestGuilty crash panic: twice/,
      ],
    },
    {
      files: goFile(`func TestStore(t *testing.T) {
for _, name := range []string{"local", "staging"} { t.Run(name, func(*testing.T) {}) } }`),
      command: 'go test -vet=off -run TestStore/local .',
      only: ['TestStore/local'],
      expected: [/local passed/],
    },
  ],
  'node-test': [
    {
      files: { 'a.cjs': "require('node:test')('books', () => { process.exitCode = 1 })" },
      command: 'node --test a.cjs',
      expected: [/books passed/, /^error a.cjs .*exited with 1/],
    },
    {
      files: {
        'a.cjs': `const { it, describe } = require('node:test'); it('books', () => {}); describe('b', ${DIES})`,
      },
      command: 'node --test a.cjs',
      expected: BOOKS_AND_ERROR,
    },
  ],
  jest: [
    {
      files: { 'shop.test.js': SAME_SUFFIX, 'down.js': `module.exports = ${DIES}` },
      command: 'jest -t ^books --globalTeardown ./down.js',
      only: ['shop.test.js > books'],
      expected: BOOKS_AND_ERROR,
    },
  ],
  mocha: [
    {
      files: { 'shop.test.js': SAME_SUFFIX, 'down.js': `exports.mochaGlobalTeardown = ${DIES}` },
      command: 'mocha --grep staging --invert --require ./down.js shop.test.js',
      only: ['shop.test.js > books'],
      expected: BOOKS_AND_ERROR,
    },
  ],
  vitest: [
    {
      files: {
        'shop.test.mjs': SAME_SUFFIX,
        'down.mjs': `export const teardown = ${DIES}`,
        'vitest.config.cjs':
          "module.exports = { test: { globals: true, globalSetup: 'down.mjs' } }",
      },
      command: 'vitest run',
      only: ['shop.test.mjs > books'],
      expected: BOOKS_AND_ERROR,
    },
  ],
}

export function checkEdge(
  root: string,
  edge: Edge,
  variables: Readonly<Record<string, string>>,
): void {
  const { files, only, expected } = edge
  for (const [file, text] of Object.entries(files)) writeFileSync(path.join(root, file), text)
  const folder = path.join(root, '.probes')
  mkdirSync(folder)
  const [command, environment] = [edge.command.split(' '), { ...process.env, ...variables }]
  const site = { fs: nodeFileSystem(), root, folder, node: process.execPath, command, environment }
  const probed = probeCommand(site, { isEnabled: true, ...(only && { only }) })
  const [program, ...words] = probed.command
  const { output } = spawnSync(program!, words, { cwd: root, env: probed.environment })
  const { tests, errors } = probed.read(Date.now())
  const lines = [
    ...tests
      .filter(({ status }) => status !== 'skipped')
      .map(({ name, failure }) => `${name} ${failure?.kind ?? 'passed'} ${failure?.message}`),
    ...errors.map(({ name, message }) => `error ${name} ${message}`),
  ]
  assert.equal(lines.length, expected.length, [...lines, ...output].join('\n'))
  for (const [i, pattern] of expected.entries()) assert.match(lines[i]!, pattern)
}
