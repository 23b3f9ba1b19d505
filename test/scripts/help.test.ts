// Tests that asking a development script for help does not start its work.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { expect } from 'vitest'
import { sampledTest } from '../support/full-test.ts'
import { LOAD_SOURCE } from '../support/source-process.ts'

const { scripts } = JSON.parse(readFileSync('package.json', 'utf8'))

sampledTest(3).each(['apache', 'kafka:diff-messages', 'kafka:update'])(
  'npm run %s -- --help prints its usage',
  (name) => {
    const words = [LOAD_SOURCE, scripts[name].split(' ')[1], '--help']
    const output = execFileSync(process.execPath, words, { encoding: 'utf8', timeout: 60_000 })
    expect(output).toContain(`npm run ${name}`)
  },
)
