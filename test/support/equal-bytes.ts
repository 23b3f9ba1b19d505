// `toEqual` compares buffers element by element, which takes seconds for a megabyte. This shortcut
// accepts equal bytes at once, and leaves every other case to Vitest. It runs before each test file.
import { expect } from 'vitest'

function equalBytes(one: unknown, other: unknown): true | undefined {
  if (!(one instanceof Uint8Array && other instanceof Uint8Array)) return undefined
  return (one.constructor === other.constructor && Buffer.compare(one, other) === 0) || undefined
}

// Test files share a worker, and Vitest keeps its testers from one file to the next.
const IS_ADDED = Symbol.for('samsa.equalBytes')
if (!(IS_ADDED in globalThis)) expect.addEqualityTesters([equalBytes])
Reflect.set(globalThis, IS_ADDED, true)
