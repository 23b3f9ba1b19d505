// Runs generated suites in Vitest and node:test. The fixture-api stage of `npm run verify` runs them
// in Jest, Mocha and older versions too.
import { spawnSync } from 'node:child_process'
import { createRequire } from 'node:module'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { useKafka } from '../../../src/testing/vitest.ts'
import { fullTest } from '../../support/full-test.ts'
import { packageEntry } from '../../support/samsa-process.ts'
import { seedsOf } from '../../support/seeds.ts'

const randomSuite = createRequire(import.meta.url)('./random-suite.cjs')
const VARIANTS = ['in order', 'reversed', 'alone']

const vitest = { describe, it, before: beforeAll, after: afterAll, beforeEach, useKafka }
for (const seed of seedsOf(1, 8, 2)) for (const one of VARIANTS) randomSuite(vitest, seed, one)

fullTest('each test of node:test sees exactly its enclosing set-ups', () => {
  const { entry, options } = packageEntry('samsa/testing/node', './src/testing/node.ts')
  const program = `import * as runner from 'node:test'
    import randomSuite from './test/testing/reset/random-suite.cjs'
    import { useKafka } from '${entry}'
    for (const seed of ${JSON.stringify(seedsOf(101, 4, 1))})
      for (const variant of ${JSON.stringify(VARIANTS)}) randomSuite({ ...runner, useKafka }, seed, variant)`
  const words = [...options, '--input-type=module', '--test-reporter=tap', '-e', program]
  const { status, stdout } = spawnSync(process.execPath, words, { encoding: 'utf8' })
  expect(stdout).toMatch(/^# pass [1-9]/m)
  expect(status, stdout).toBe(0)
})
