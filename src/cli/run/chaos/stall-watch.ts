// Detects when a round with hazards stalls. If a hazard stops the application, a test without a
// timeout can wait forever.
//
// A hazard can add seconds to each of thousands of tests, so the main limit applies to the time
// since the hazard last fired. A generous limit on the total time ends a retry loop that keeps
// firing it, and a short limit applies once all tests have ended.
import type { Alarm, Clock } from '../../../../base/clock.ts'
import type { TestResult, TestRun } from '../../../testing/runners/test-run.ts'
import type { RunningCommand } from '../attempt.ts'
import type { ProbedResult } from '../with-probes.ts'

const CHECK_INTERVAL_MS = 1000
const READ_TESTS_INTERVAL_MS = 10_000
const NOTICE_INTERVAL_MS = 30_000
/** Each limit is this time plus a multiple of the time that the calm round needed. */
const MIN_STALL_MS = 60_000
const STALL_FACTOR = 3
/** A hazard can add three seconds to a step that takes 100 ms without it. */
const TOTAL_FACTOR = 30
const TOTAL_MS_PER_TEST = 10_000

export type StallLimit = 'idle' | 'total' | 'exit'

export interface StallEvents {
  /** Called every 30 seconds once the round has taken 30 seconds longer than the calm round. */
  slow(elapsedMs: number, untilStopMs: number, limit: StallLimit): void
  /** Called once, before the command is stopped, with the time that counted toward the limit. */
  stalled(spentMs: number, limit: StallLimit): void
}

export interface StallOptions {
  readonly clock: Clock
  readonly calm: Pick<ProbedResult, 'durationMs' | 'tests'>
  readonly testsSoFar: () => TestRun
}

/** Resolves with the exit code of the command, and stops the command if it stalls. */
export async function watchForStall(
  command: RunningCommand,
  { clock, calm, testsSoFar }: StallOptions,
  events: StallEvents,
): Promise<number> {
  const { durationMs: calmMs } = calm
  const { tests } = calm.tests
  const limits = {
    idle: MIN_STALL_MS + STALL_FACTOR * calmMs,
    total: MIN_STALL_MS + TOTAL_FACTOR * calmMs + TOTAL_MS_PER_TEST * tests.length,
    exit: MIN_STALL_MS + STALL_FACTOR * Math.max(0, calmMs - durationOf(tests)),
  }
  const spent = { idle: 0, total: 0, exit: 0 }
  const leftMs = (limit: StallLimit): number => limits[limit] - spent[limit]
  let fired = 0
  let haveTestsEnded = false
  let noticeAtMs = calmMs + NOTICE_INTERVAL_MS
  let alarm: Alarm
  // Count the checks rather than read the clock, so that a suspended process (Ctrl-Z) or machine
  // does not look like a stall.
  const check = (): void => {
    const count = command.fired()
    spent.total += CHECK_INTERVAL_MS
    spent.idle = count === fired ? spent.idle + CHECK_INTERVAL_MS : 0
    fired = count
    if (spent.idle % READ_TESTS_INTERVAL_MS === 0) {
      haveTestsEnded = spent.idle > 0 && haveEnded(tests, testsSoFar().tests)
    }
    spent.exit = haveTestsEnded ? spent.exit + CHECK_INTERVAL_MS : 0
    let limit: StallLimit = leftMs('total') < leftMs('idle') ? 'total' : 'idle'
    if (haveTestsEnded && leftMs('exit') < leftMs(limit)) limit = 'exit'
    if (leftMs(limit) <= 0) {
      events.stalled(spent[limit], limit)
      return command.stop()
    }
    if (spent.total >= noticeAtMs) {
      noticeAtMs += NOTICE_INTERVAL_MS
      events.slow(spent.total, leftMs(limit), limit)
    }
    alarm = clock.at(clock.monotonic() + CHECK_INTERVAL_MS, check)
  }
  alarm = clock.at(clock.monotonic() + CHECK_INTERVAL_MS, check)
  try {
    return await command.exited
  } finally {
    alarm.cancel()
  }
}

/** Returns the time from the start of the first test to the end of the last. */
function durationOf(tests: readonly TestResult[]): number {
  const spans = tests.flatMap(({ span }) => span ?? [])
  const first = spans.reduce((min, { start }) => Math.min(min, start), Infinity)
  return spans.reduce((max, { end }) => Math.max(max, end - first), 0)
}

function haveEnded(expected: readonly TestResult[], soFar: readonly TestResult[]): boolean {
  const names = new Set(soFar.map(({ name }) => name))
  return (
    expected.length > 0 &&
    soFar.length >= expected.length &&
    expected.every(({ name }) => names.has(name)) &&
    soFar.every(({ failure }) => failure?.kind !== 'crash')
  )
}
