// Tests which files `npm run test:changed` selects.
import { expect, test } from 'vitest'
import { affectedTests } from '../support/affected-tests.ts'

const TREE = {
  'vitest.config.ts': "setupFiles: ['test/support/setup.ts'], include: ['test/a/direct.test.ts']",
  'src/a.ts': "export { b } from './b.ts'\nimport type {\n  C,\n} from './c.ts'",
  'src/b.ts': "import { a } from './a.ts'\nawait import('./deleted.ts')",
  'src/testing/index.ts': "import '../c.ts'",
  'test/a/direct.test.ts': "import { a } from '../../src/a.ts'",
  'test/b/entry.test.ts': "import { startKafka } from 'samsa/testing'",
  'test/c/reader.test.ts': "read('docs/page.md'), new URL('../data/', import.meta.url)",
  'test/support/setup.ts': "const SKIPPED = ['test/a/direct.test.ts']",
  'test/tidy.test.ts': '',
}
const selected = (...changed) =>
  affectedTests(changed, Object.keys(TREE), (file) => TREE[file]).map(
    (file) => /(\w+)\.test/.exec(file)[1],
  )

test.each([
  ['src/b.ts', ['direct']],
  ['src/deleted.ts', ['direct']],
  ['src/c.ts', ['entry']],
  ['src/unused.ts', []],
  ['test/a/direct.test.ts', ['direct']],
  ['test/a/deleted.test.ts', []],
  ['test/a/cases/one.txt', ['direct']],
  ['test/data/deep/one.bin', ['reader']],
  ['docs/page.md', ['reader']],
  ['test/support/setup.ts', ['direct', 'entry', 'reader']],
  ['package-lock.json', ['direct', 'entry', 'reader']],
])('%s selects %j and the checks of the whole tree', (file, tests) => {
  expect(selected(file)).toEqual([...tests, 'tidy'])
})

test('selects nothing without a change', () => {
  expect(selected()).toEqual([])
})
