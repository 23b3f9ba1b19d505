// Adds to Vitest's reporters: why tests were skipped and, outside a terminal, a line of progress.
import type { Reporter, TestCase } from 'vitest/node'

const PROGRESS_STEPS = 20
const MIN_FILES_PER_STEP = 10

export function progressReporter(): Reporter {
  let [total, finished] = [0, 0]
  return {
    onTestRunStart(files) {
      total = files.length
      finished = 0
    },
    onTestModuleEnd() {
      const step = Math.max(MIN_FILES_PER_STEP, Math.ceil(total / PROGRESS_STEPS))
      if (++finished % step !== 0) return
      console.log(` ${finished} of ${total} test files ran in ${Math.round(process.uptime())} s`)
    },
  }
}

export function skipReporter(): Reporter {
  const counts = new Map<string, number>()
  return {
    onTestRunStart: () => counts.clear(),
    onTestCaseResult(test: TestCase) {
      const result = test.result()
      // Tests that `-t` leaves out have no note.
      if (result.state !== 'skipped' || result.note === undefined) return
      counts.set(result.note, (counts.get(result.note) ?? 0) + 1)
    },
    onTestRunEnd() {
      for (const [reason, count] of [...counts].toSorted((one, other) => other[1] - one[1]))
        console.log(` ${count} skipped: ${reason}`)
    },
  }
}
