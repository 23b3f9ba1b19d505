// The oracle needs Apache Kafka and runs rarely, so this test checks that it can parse
// docs/reference/differences.md.
import { expect, test } from 'vitest'
import { handlers } from '../src/broker/handlers/index.ts'
import { differencesIn, readDifferences } from './e2e/kafka-responses/differences.ts'

const HEAD = '| API | Versions | Scenario | Path | Kind | Reason |\n|---|---|---|---|---|---|\n'
const ROW = '| `Fetch` | `4+` | `*` | `sessionId` | id | drawn by chance |\n'

test('parses the table, and every row names an API and versions', () => {
  const rows = readDifferences()
  expect(rows).not.toEqual([])
  for (const { api, versions } of rows) {
    expect(['*', ...handlers.map((handler) => handler.api.name)]).toContain(api)
    expect(versions).toMatch(/^(\*|\d+(\+|-\d+)?)$/)
  }
})

test('ignores rows of other tables that start with a backtick', () => {
  const other = '| when | Apache Kafka | Samsa |\n|---|---|---|\n| `a.key` | ignored | counts |\n'
  expect(differencesIn([other, HEAD + ROW, other].join('\n'))).toMatchObject([{ api: 'Fetch' }])
})

test.each([
  ['no table', ROW, 'one table'],
  ['two tables', `${HEAD}\n${HEAD}`, 'one table'],
  ['a short row', `${HEAD}| Fetch | 4+ |`, 'six cells'],
  ['another kind of row', HEAD + ROW.replace('| id |', '| taste |'), 'is no reason'],
])('rejects a page with %s', (_, page, sentence) => {
  expect(() => differencesIn(page)).toThrow(sentence)
})
