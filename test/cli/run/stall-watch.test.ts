// Tests the time limits of a round with hazards.
import { expect, test } from 'vitest'
import type { VirtualClock } from '../../../base/virtual-clock.ts'
import { watchForStall } from '../../../src/cli/run/chaos/stall-watch.ts'
import { NO_TESTS, type TestResult } from '../../../src/testing/runners/test-run.ts'
import { fakeContext } from '../fake-context.ts'

const ENDED: TestResult = { name: 'a', status: 'passed', span: { start: 0, end: 99_000 } }
const RUNNING: TestResult = { name: 'a', status: 'failed', failure: { kind: 'crash', message: '' } }

test.each([
  ['a retry loop that keeps firing the hazard', [RUNNING], 1, [3_070_000, 'total']],
  ['a test that hangs', [RUNNING], 0, [360_000, 'idle']],
  ['a command that hangs before its tests', [], 0, [360_000, 'idle']],
  ['a command that does not exit after its tests', [ENDED], 0, [63_000, 'exit']],
])('stops %s', (_, tests, step, expected) => {
  const clock = fakeContext().clock as VirtualClock
  const calls = []
  let fired = 0
  const calm = { durationMs: 100_000, tests: { ...NO_TESTS, tests: [ENDED] } }
  void watchForStall(
    { exited: new Promise(() => {}), fired: () => (fired += step), stop: () => calls.push('stop') },
    { clock, calm, testsSoFar: () => ({ ...NO_TESTS, tests }) },
    { slow() {}, stalled: (...given) => calls.push(given) },
  )
  clock.advance(4_000_000)
  expect(calls).toEqual([expected, 'stop'])
})
