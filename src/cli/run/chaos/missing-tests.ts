// Counts the tests of the calm round that a hazard round did not run. Retries, subtests and names
// with a random part make the two lists differ even if every test has run.
import type { TestResult } from '../../../testing/runners/test-run.ts'

export function countMissingTests(
  tests: readonly TestResult[],
  calm: readonly TestResult[],
): number {
  // A name with a random part is absent here and new there, so the two cancel out.
  return Math.max(0, countAbsentRuns(tests, calm) - countNewRuns(tests, calm))
}

/** Counts by name, so that the retries of one test do not make up for another. */
function countAbsentRuns(tests: readonly TestResult[], calm: readonly TestResult[]): number {
  const runs = runsByName(tests)
  const failed = [...namesWith('failed', tests)]
  let total = 0
  for (const [name, calmCount] of runsByName(withoutRetried(calm))) {
    const absent = calmCount - (runs.get(name) ?? 0)
    if (absent <= 0) continue
    const hasFailedParent = failed.some((parent) => isSubtest(name, parent))
    if (!hasFailedParent) total += absent
  }
  return total
}

function countNewRuns(tests: readonly TestResult[], calm: readonly TestResult[]): number {
  const known = new Set(calm.map(({ name }) => name))
  const passedInCalm = [...namesWith('passed', calm)]
  const failed = namesWith('failed', tests)
  let total = 0
  for (const [name, count] of runsByName(tests)) {
    if (known.has(name)) continue
    // A test that has subtests is listed only if it fails, so it is not new.
    if (failed.has(name) && passedInCalm.some((other) => isSubtest(other, name))) continue
    total += count
  }
  return total
}

function runsByName(tests: readonly TestResult[]): Map<string, number> {
  const runs = new Map<string, number>()
  for (const { name, status } of tests) {
    if (status !== 'skipped') runs.set(name, (runs.get(name) ?? 0) + 1)
  }
  return runs
}

/** Leaves out the failed tries of the tests that the runner has retried with success. */
export function withoutRetried(tests: readonly TestResult[]): TestResult[] {
  const passed = namesWith('passed', tests)
  return tests.filter(({ name, status }) => status !== 'failed' || !passed.has(name))
}

export function isSubtest(name: string, parent: string): boolean {
  return name.startsWith(`${parent}/`) || name.startsWith(`${parent} > `)
}

function namesWith(status: TestResult['status'], tests: readonly TestResult[]): Set<string> {
  return new Set(tests.filter((test) => test.status === status).map(({ name }) => name))
}
