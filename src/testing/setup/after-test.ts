// Adds the fixture's report to a test that has timed out, and the trace to any failed test.
import { TestKafka } from '../kafka.ts'
import type { FailedTest } from '../runners/failed-tests.ts'
import type { FixtureTrace } from '../trace/fixture-trace.ts'

/** The messages of Vitest and node:test, of Jest, and of Mocha. */
const RUNNER_TIMEOUT = /^((test|hook) timed out (in|after)|exceeded timeout of|timeout of) \d/i

/**
 * Returns the body of an afterEach hook, which takes the test if it has failed. `traceOption` is the
 * fixture's `trace` option.
 */
export function afterTest(
  kafka: TestKafka,
  traceOption?: string | boolean,
): (test: FailedTest | undefined) => Promise<void> {
  const waits = TestKafka.unfinishedWaits(kafka)
  const trace = traceOption ? (kafka.trace as FixtureTrace) : undefined
  if (trace !== undefined) trace.isSavedByRunner = true
  return async (test) => {
    const parts: string[] = []
    if (test !== undefined && RUNNER_TIMEOUT.test(test.message)) {
      try {
        parts.push((await waits.report()) ?? (await kafka.diagnostics()))
      } catch (error) {
        parts.push(`Samsa could not create its report: ${String(error)}`)
      }
    }
    waits.clear()
    if (test === undefined) return
    if (trace !== undefined) parts.push(await trace.saveFailure(test.name, test.message, test.line))
    if (parts.length > 0) test.append(parts.join('\n\n'))
  }
}
