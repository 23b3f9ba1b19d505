// Tests the memory that compacting a large JSON document takes.
import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { LOAD_SOURCE } from '../support/source-process.ts'

const SOURCE = new URL('../../base/exact-json.ts', import.meta.url)

test('compacts 12 MB of short strings within a heap of 96 MB', () => {
  const program = `import { compactJson } from ${JSON.stringify(SOURCE)}
    const arrayOf = (item) => '[' + item.repeat(1_200_000) + '0]'
    console.log(compactJson(arrayOf('"a b", 1, ')) === arrayOf('"a b",1,'))`
  const words = ['--max-old-space-size=96', LOAD_SOURCE, '--input-type=module', '-e', program]
  expect(execFileSync(process.execPath, words, { encoding: 'utf8', stdio: 'pipe' })).toMatch('true')
})
