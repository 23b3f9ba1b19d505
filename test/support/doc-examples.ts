// Extracts and runs the JavaScript examples in the documentation.
import { compileFunction } from 'node:vm'
import { readManual } from './manual.ts'

/** Returns the code of each `js` block of a page in docs/. */
export function docExamples(page: string): string[] {
  const text = readManual(`docs/${page}`)
  return [...text.matchAll(/```js\n(.*?)```/gs)].map((match) => match[1]!)
}

/**
 * Runs an example and returns the value of the expression `result` afterwards. The example's import
 * statements are removed, so `scope` must provide the imported names.
 */
export function runExample(code: string, result: string, scope: object): unknown {
  const body = `${code.replaceAll(/^import .*$/gm, '')}\nreturn ${result}`
  const compiled = compileFunction(body, Object.keys(scope)) as (...all: unknown[]) => unknown
  return compiled(...Object.values(scope))
}
