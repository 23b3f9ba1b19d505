// Adds what the broker saw, and the trace, to the message of a failed test.
import { GUESS } from '../explain/guesses.ts'
import { fixtureOf } from '../fixture/fixture.ts'
import type { TestKafka } from '../kafka.ts'
import type { FailedTest } from '../runners/failed-tests.ts'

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
  const fixture = fixtureOf(kafka)
  const { reports } = fixture
  const waits = fixture.waits.unfinished
  const now = (): number | undefined => fixture.cluster.started?.instruments.traffic.journal.now()
  let lastEndAt = -Infinity
  const trace = traceOption ? fixture.trace : undefined
  if (trace !== undefined) trace.isSavedByRunner = true
  return async (test) => {
    const parts: string[] = []
    const hasTimedOut = test !== undefined && RUNNER_TIMEOUT.test(test.message)
    try {
      if (hasTimedOut) parts.push((await waits.report()) ?? reports.runnerTimeout(lastEndAt))
      else if (test !== undefined && now() !== undefined && !waits.explains(test.message))
        parts.push(withoutQuotedGuess(reports.facts(lastEndAt), test.message))
    } catch (error) {
      parts.push(`Samsa could not create its report: ${String(error)}`)
    }
    lastEndAt = now() ?? lastEndAt
    waits.clear()
    if (test === undefined) return
    const failure = test.diff === undefined ? test.message : `${test.message}\n\n${test.diff}`
    if (trace !== undefined) parts.push(await trace.saveFailure(test.name, failure, test.line))
    const text = parts.filter((part) => part !== '').join('\n\n')
    if (text === '') return
    if (hasTimedOut || trace !== undefined) test.append(text)
    else test.annotate(text)
  }
}

/** A test may put `diagnostics()` into its own failure message. */
function withoutQuotedGuess(report: string, message: string): string {
  const isQuoted = (line: string): boolean => line.startsWith(GUESS) && message.includes(line)
  return report
    .split('\n')
    .filter((line) => !isQuoted(line))
    .join('\n')
}
