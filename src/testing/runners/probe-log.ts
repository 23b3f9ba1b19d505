// Parses what the probes write. Each process appends JSON lines to a file of its own in the folder
// that LOG_VARIABLE names. Times are milliseconds since the epoch.
//
//   {"event":"begin","runner":"pytest"}                            "canSelect":false if it runs all
//   {"event":"start","id":ID,"name":NAME,"time":T,"parent":ID}     parent only for a subtest
//   {"event":"end","id":ID,"time":T,"status":S,"kind":K,"message":M}   the last end of an ID counts
//   {"event":"error","name":NAME,"kind":K,"message":M}             a failure outside any test
//   {"event":"done","failureCode":N}                               see TestRun.failureCodes
//
// An end with "isOwn":true is a failure that the test's subtests did not cause. A start without an
// end is a crash. An end lists a test's further failures in "others", each with a kind and a
// message, and may have "isSuite" (see TestResult). The Java package also writes this format.
// It names its place in "file" and "line", or in a JavaScript "stack".
import { lineInStack } from './failed-line.ts'
import {
  type FailureKind,
  type SuiteError,
  testFailure,
  type TestFailure,
  type TestResult,
  type TestRun,
} from './test-run.ts'

export const LOG_VARIABLE = 'SAMSA_TEST_LOG'
/** Names a file with one test name per line. If it is set, the probes run only those tests. */
export const ONLY_VARIABLE = 'SAMSA_TEST_ONLY'

/** From the least to the most serious. */
const KINDS: readonly FailureKind[] = ['assertion', 'timeout', 'exception', 'crash']
const UNFINISHED: TestFailure = {
  kind: 'crash',
  message: 'The process exited or was stopped during this test.',
}

type Line = Readonly<Record<string, unknown>>

interface StartedTest {
  readonly start: Line
  end?: Line
}

/** Parses the file of one process. `endedAt` is the end of the tests that never finished. */
export function parseProbeLog(text: string, endedAt: number): TestRun {
  const runners = new Set<string>()
  const started = new Map<unknown, StartedTest>()
  const errors: SuiteError[] = []
  const failureCodes: number[] = []
  let openRuns = 0
  let canSelect = true
  for (const line of text.split('\n').flatMap(parseLine)) {
    const { event, id } = line
    if (event === 'begin') {
      runners.add(textOf(line['runner']))
      canSelect &&= line['canSelect'] !== false
      openRuns++
    } else if (event === 'done') {
      if (typeof line['failureCode'] === 'number') failureCodes.push(line['failureCode'])
      openRuns--
    } else if (event === 'start') started.set(id, { start: line })
    else if (event === 'end' && started.has(id)) started.get(id)!.end = line
    else if (event === 'error') errors.push({ name: textOf(line['name']), ...failureOf(line) })
  }
  const tests = resultsOf([...started.values()], endedAt)
  if (openRuns > 0 && !tests.some(({ failure }) => failure?.kind === 'crash')) {
    const message = 'A test process exited before its runner had finished.'
    errors.push({ name: '', kind: 'crash', message })
  }
  return {
    runners: [...runners],
    tests,
    errors,
    canSelect,
    ...(failureCodes.length > 0 && { failureCodes }),
  }
}

/** A killed process can leave half a line. */
export function parseLine(text: string): Line[] {
  try {
    return text.startsWith('{') ? [JSON.parse(text) as Line] : []
  } catch {
    return []
  }
}

function resultsOf(all: readonly StartedTest[], endedAt: number): TestResult[] {
  const hasFailed = ({ end }: StartedTest): boolean =>
    end === undefined || end['status'] === 'failed'
  const parents = new Set(all.map(({ start }) => start['parent']))
  const explained = new Set(all.filter(hasFailed).map(({ start }) => start['parent']))
  return all
    .filter((test) => {
      const id = test.start['id']
      if (!parents.has(id)) return true
      return hasFailed(test) && (!explained.has(id) || test.end?.['isOwn'] === true)
    })
    .map(({ start, end }): TestResult => {
      const name = textOf(start['name']).replaceAll(/[\r\n]/g, ' ')
      const span = { start: Number(start['time']), end: Number(end?.['time'] ?? endedAt) }
      if (end === undefined) return { name, span, status: 'failed', failure: UNFINISHED }
      const { status } = end
      if (status === 'failed') {
        const worst = worstFailureOf(end)
        const failedAt = failureLocation(worst, name)
        return {
          name,
          span,
          status,
          failure: failureOf(worst),
          ...(failedAt && { failedAt }),
          ...(end['isSuite'] === true && { isSuite: true }),
        }
      }
      return { name, span, status: status === 'passed' ? status : 'skipped' }
    })
}

/** An assertion or a timeout, which can be accepted, must not hide a later exception. */
function worstFailureOf(end: Line): Line {
  const others = Array.isArray(end['others']) ? (end['others'] as Line[]) : []
  const rank = (one: Line): number => KINDS.indexOf(failureOf(one).kind)
  return [end, ...others].reduce((worst, one) => (rank(one) > rank(worst) ? one : worst))
}

/** The name of a JavaScript test starts with its file. */
function failureLocation({ file, line, stack }: Line, name: string): TestResult['failedAt'] {
  if (typeof file === 'string' && typeof line === 'number' && line > 0) return { file, line }
  return lineInStack(stack, name.split(' > ', 1)[0]!)
}

function failureOf({ kind, message }: Line): TestFailure {
  return testFailure(KINDS.find((one) => one === kind) ?? 'exception', textOf(message))
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : ''
}
