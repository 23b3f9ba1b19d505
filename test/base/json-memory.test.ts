// Tests the memory that scanning a large JSON document takes.
import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { LOAD_SOURCE } from '../support/source-process.ts'
import { fullTest } from '../support/full-test.ts'

const specifierOf = (file) => JSON.stringify(new URL(`../../${file}`, import.meta.url))

function runInSmallHeap(program) {
  const words = ['--max-old-space-size=96', LOAD_SOURCE, '--input-type=module', '-e', program]
  return execFileSync(process.execPath, words, { encoding: 'utf8', stdio: 'pipe' })
}

test('compacts 12 MB of short strings within a heap of 96 MB', () => {
  const program = `import { compactJson } from ${specifierOf('base/exact-json.ts')}
    const arrayOf = (item) => '[' + item.repeat(1_200_000) + '0]'
    console.log(compactJson(arrayOf('"a b", 1, ')) === arrayOf('"a b",1,'))`
  expect(runInSmallHeap(program)).toMatch('true')
})

fullTest('finds a field in an MQTT payload of 8 MB within a heap of 96 MB', () => {
  const program = `import { fieldText } from ${specifierOf('src/addons/mqtt/json-text.ts')}
    console.log(fieldText('[' + '1,'.repeat(4_000_000) + '"last"]', ['4000000']))`
  expect(runInSmallHeap(program)).toMatch('last')
})
