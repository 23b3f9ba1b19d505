// Turns functions into a script for `node -e`. The relay and the watchdog run in this way, so they
// need no files, and their source is still type-checked.

type SelfContained = (...parameters: never[]) => unknown

/**
 * Returns a script that calls `main`. A string among `parameters` names a built-in module. The
 * functions may use only their parameters and Node's globals, and nothing else from their files.
 */
export function inlineProgram(
  main: SelfContained,
  parameters: readonly (SelfContained | `node:${string}`)[],
): string {
  const values = parameters.map((one) =>
    typeof one === 'string' ? `require('${one}')` : String(one),
  )
  // When Samsa runs from source, tsx wraps each named function in a call of __name.
  return `const __name = (named) => named; (${String(main)})(${values.join(', ')})`
}
