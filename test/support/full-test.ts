// Declares tests that the default run leaves out (see sample.ts). Unlike with `test.runIf`, they do
// not count as skipped, which would suggest that the machine lacks something.
import { test, type TestFunction } from 'vitest'
import { IS_FULL, sampleOf } from './sample.ts'

type Tables = Pick<typeof test, 'each' | 'for'>
type Declare = Tables & ((title: string, run: TestFunction, timeoutMs?: number) => void)

const omit = () => undefined

/** Like `test`, for an expensive case that runs only with FULL_TESTS=1. */
export const fullTest: Declare = IS_FULL
  ? test
  : Object.assign(() => undefined, { each: () => omit, for: () => omit })

/** Returns `test.each` and `test.for` for a table of which every `stride`th row runs by default. */
export function sampledTest(stride: number): Tables {
  return {
    each: (rows: unknown[]) => test.each(sampleOf(rows, stride)),
    for: (rows: unknown[]) => test.for(sampleOf(rows, stride)),
  } as Tables
}
