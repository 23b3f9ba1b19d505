// Checks that each runner prints the fixture's report if its own timeout ends a test during a wait.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { localEnvironment } from '../../support/subprocess.ts'
import { RUNNERS } from './traces.ts'

export const MOCHA = {
  head: `const { kafkaInHooks } = require('samsa/testing')
      const useKafka = (options) => kafkaInHooks({ first: before, each: beforeEach, last: after }, options)`,
  file: 'mocha.test.js',
  words: ['node_modules/mocha/bin/mocha.js', '--timeout=60000'],
}
const LIMIT_LAST = 'test(name, run, 500)'
const LIMITED = {
  vitest: { ...RUNNERS.vitest, define: LIMIT_LAST },
  jest: { ...RUNNERS.jest, define: LIMIT_LAST },
  ...Object.fromEntries(
    ['spec', 'tap'].map((reporter) => [
      `node (${reporter})`,
      {
        ...RUNNERS.node,
        words: ['--test', `--test-reporter=${reporter}`],
        define: 'test(name, { timeout: 500 }, run)',
      },
    ]),
  ),
  mocha: {
    ...MOCHA,
    define: 'it(name, run).timeout(500)',
  },
}

const suite = (define: string) => `
describe('billing', () => {
  const kafka = useKafka()
  const limited = (name, run) => ${define}
  limited('record', () => kafka.waitFor('invoices', undefined, { timeoutMs: 60_000 }))
  limited('group', () => kafka.waitForGroup('billing', { timeoutMs: 60_000 }))
})`

/** `home` is a project in which Samsa, Vitest, Jest and Mocha are installed. */
export function checkTimeouts(home: string, step: (text: string) => void): void {
  for (const [name, { head, file, words, define }] of Object.entries(LIMITED)) {
    writeFileSync(path.join(home, file), head + suite(define))
    const options = { cwd: home, env: localEnvironment(), encoding: 'utf8' } as const
    const { status, stdout, stderr } = spawnSync(process.execPath, [...words, file], options)
    const output = stdout + stderr
    assert.notEqual(status, 0, output)
    const ofRecord =
      /timed out\.\s+Nothing was written.*\s+No client has.*\s+Topic invoices does not exist/
    assert.match(output, ofRecord, output)
    assert.match(output, /timed out\.\s+The consumer group billing does not exist/, output)
    step(`a test that times out in ${name} shows the fixture's report`)
  }
}
