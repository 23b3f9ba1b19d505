// Tests Mocha's probe with a scripted Runner. test/e2e/chaos-runs/runners.ts runs it in the real Mocha.
import { EventEmitter } from 'node:events'
import path from 'node:path'
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { probeSource } from '../../../src/testing/runners/probe-files.ts'

/** Emits one event each millisecond, and returns the times at which the tests start. */
function startTimes(events: string[]) {
  const starts = []
  const runner = new EventEmitter()
  let time = 0
  const shared = {
    now: () => time,
    log: (event, fields) => event === 'start' && starts.push(fields.time ?? time),
    nameOf: () => 'a',
    onRequire: () => undefined,
    selectedTitles: () => undefined,
    hideFromChildren: () => undefined,
  }
  runInNewContext(`${probeSource('mocha.cjs')}\nwatch(runner)`, { runner, require: () => shared })
  for (const event of events) {
    runner.emit(event, { titlePath: () => [] })
    time++
  }
  return starts
}

test("counts the before hooks of a test's own suite toward the first test", () => {
  expect(startTimes(['suite', 'hook', 'suite', 'hook', 'test', 'pass', 'test'])).toEqual([2, 6])
})

test('does not count a suite that has ended without a test', () => {
  expect(startTimes(['suite', 'hook', 'suite end', 'test'])).toEqual([3])
})

test("resolves the paths in a stack against Mocha's working directory", () => {
  const others = '\n  at /app (v2)/b.js:1:2\n  at c (node:fs:1:2)\n  at d (C:\\d.js:1:2)'
  const globals = { stack: `  at a (test/a.js:1:2)${others}`, module: {}, require: () => path }
  const frames = runInNewContext(`${probeSource('runner-hooks.cjs')}\nframesOf(stack)`, globals)
  expect(frames).toBe(`  at a (${path.resolve('test/a.js')}:1:2)${others}`)
})
