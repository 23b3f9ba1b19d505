import { expect, test } from 'vitest'
import { StartFailure } from '../../../base/start-failure.ts'
import { startFailureOf } from '../../../src/cli/shared/start-failure-of.ts'

const failure = new StartFailure('The port is taken.')
const bug = new Error('a bug')

/** Throws the first error, and the others while it closes. */
async function failWith([first, ...later]) {
  await using opened = new AsyncDisposableStack()
  for (const error of later.toReversed()) opened.defer(() => Promise.reject(error))
  throw first
}

test.each([
  [[failure], failure],
  [[bug], undefined],
  [[bug, failure], failure],
  [[bug, bug, failure], failure],
  [[failure, bug], undefined],
])('reports the last error, unless it is a bug (%#)', async (errors, expected) => {
  expect(await failWith(errors as [Error]).catch(startFailureOf)).toBe(expected)
})
