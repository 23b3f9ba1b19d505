// Runs the examples in docs/reference/protocol-and-storage.md.
import { expect, test } from 'vitest'
import { docExamples, runExample } from '../support/doc-examples.ts'

const examples = docExamples('reference/protocol-and-storage.md')

/** Returns the values that an example imports, keyed by name. */
async function importsOf(code: string): Promise<Record<string, unknown>> {
  const scope: Record<string, unknown> = {}
  for (const [, names, specifier] of code.matchAll(/^import \{ (.*) \} from '(.*)'$/gm)) {
    const module = (await import(specifier!)) as Record<string, unknown>
    for (const name of names!.split(', ')) scope[name] = module[name]
  }
  return scope
}

test('the page has three examples', () => {
  expect(examples).toHaveLength(3)
})

test.each(examples)('example %$ prints the output shown in its comments', async (code) => {
  const expected = Array.from(code.matchAll(/console\.log\(.*\) \/\/ (.*)/g), (match) => match[1])
  const printed: string[] = []
  const console = { log: (value: unknown) => printed.push(String(value)) }
  runExample(code, '', { ...(await importsOf(code)), console })
  expect(printed).not.toEqual([])
  expect(printed).toEqual(expected)
})
