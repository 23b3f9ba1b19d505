// Tests the parts of the stage that need neither Git nor a build.
import { expect, test } from 'vitest'
import { cliPage } from '../../cli/cli-page.ts'
import { configurationPage } from '../../config/configuration-page.ts'
import { failuresIn } from './examples.ts'
import { exportsOf } from './exports.ts'
import { commandsIn, differencesOf, keysIn } from './references.ts'
import { withVersion } from './release.ts'
import { missingHeadings, staleEntries } from './verdict.ts'

const COMMANDS = await cliPage()
const KEYS = configurationPage()

test.each([
  ['`--deep`', '`--thorough`', ['samsa log verify --deep is missing']],
  ['`-r, --records`', '`--records`', ['samsa log dump -r is missing']],
  ['`--from OFFSET`', '`--from`', ['samsa log dump --from VALUE is missing']],
  ['| `copy` |', '| `clone` |', ['samsa example copy is missing']],
  [
    '(repeatable, default: .env)',
    '(repeatable, default: none of them)',
    ['samsa compose --env-file VALUE has the default "none of them" instead of ".env"'],
  ],
  ['`--from OFFSET`', '`--from N`', []],
  ['verify: Decompress every batch', 'Unpack each batch', []],
])('in commands.md, %s to %s gives %j', (from, to, differences) => {
  expect(COMMANDS).toContain(from)
  const changed = commandsIn(COMMANDS.replace(from, to))
  expect(differencesOf(commandsIn(COMMANDS), changed)).toEqual(differences)
})

test.each([
  [
    '`num.partitions` | int | `1`',
    '`num.partitions` | int | `3`',
    'broker key num.partitions has the default "3" instead of "1"',
  ],
  ['| `retention.bytes` |', '| `retained.bytes` |', 'topic key retention.bytes is missing'],
  ['`num.io.threads`, ', '', 'broker key num.io.threads is missing'],
])('in configuration.md, %s to %s is a difference', (from, to, difference) => {
  expect(differencesOf(keysIn(KEYS), keysIn(KEYS.replace(from, to)))).toEqual([difference])
})

test('lists the exports of each form', () => {
  const modules = {
    'a/index': `export { one, type Two, inner as three } from './x.ts'
export type {\n  Four,\n} from './x.ts'\nexport * from '../b.js'\nfunction hidden() {}`,
    b: 'export declare function five(): void\nexport interface Six {}',
  }
  const names = exportsOf('a/index', (module) => modules[module])
  expect(names).toEqual(['one', 'Two', 'three', 'Four', 'five', 'Six'])
})

test("gives only Samsa's packages the present version", () => {
  const text = (version) =>
    `./samsa-${version}.tgz samsa_kafka-${version}-py3 dev.samsa:samsa-kafka:${version}
    <artifactId>samsa-kafka</artifactId>\n <version>${version}</version> Apache Kafka 0.10.0`
  expect(withVersion(text('0.10.0'), '0.10.0', '1.2.3')).toBe(text('1.2.3'))
})

test('names each failure of a harness, and reports a harness that only crashes', () => {
  const output = 'ok 1 - a\nnot ok 2 - b > c # time=3ms\nFAILED  d\nFAILED tests/e.py::f - Error\n'
  expect(failuresIn(output, 1)).toEqual(['b > c', 'd', 'tests/e.py::f'])
  expect(failuresIn('TypeError', 1)).toEqual(['the harness exits with 1'])
  expect(failuresIn(output, 0)).toEqual([])
})

test('an accepted difference needs a new upgrade step, and must still occur', () => {
  const changelog = '## 2.0\n\n### New\n\n- **Two\n  lines.** Text\n\n## 1.0\n\n### Old\n'
  const accepted = { New: ['names: a', 'names: b'], 'Two lines.': ['java: c'], Old: [] }
  expect(missingHeadings(changelog, '1.0', accepted)).toEqual(['Old'])
  expect(staleEntries('names', ['names: a'], accepted)).toEqual(['names: b'])
})
