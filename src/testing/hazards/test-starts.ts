// Follows the logs of the test runners' probes while the command runs, so that hazards know when a
// new test has started. runners/probe-log.ts describes the format.
import path from 'node:path'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { unlessFileError } from '../runners/launch.ts'
import { parseLine } from '../runners/probe-log.ts'

export interface TestProgress {
  /** When the latest test started, in milliseconds since the epoch, or 0 before the first test. */
  readonly latestStart: number
  /** Whether a test may already be running before its start is logged. */
  readonly isLate: boolean
}

/** The probes of these runners are not in the process that runs the tests. */
const LATE_RUNNER = /^(go|jest|vitest)/i

export class TestStarts {
  readonly #fs: FileSystem
  readonly #folder: string
  /** The number of bytes of each file that have been parsed. */
  readonly #parsed = new Map<string, number>()
  #progress: TestProgress | undefined

  constructor(fs: FileSystem, folder: string) {
    this.#fs = fs
    this.#folder = folder
  }

  /** Returns undefined if no runner has reported. */
  read(): TestProgress | undefined {
    // The folder is removed when the command exits.
    unlessFileError(() => {
      for (const name of this.#fs.readdir(this.#folder)) this.#follow(path.join(this.#folder, name))
    })
    return this.#progress
  }

  #follow(file: string): void {
    const from = this.#parsed.get(file) ?? 0
    const bytes = (this.#fs.stat(file)?.size ?? 0) > from ? readFile(this.#fs, file) : undefined
    if (bytes === undefined) return
    const to = bytes.lastIndexOf('\n') + 1
    this.#parsed.set(file, to)
    for (const line of bytes.toString('utf8', from, to).split('\n').flatMap(parseLine)) {
      const { event, time, runner } = line
      const { latestStart = 0, isLate = false } = this.#progress ?? {}
      this.#progress = {
        latestStart: Math.max(latestStart, event === 'start' ? Number(time) || 0 : 0),
        isLate: isLate || (typeof runner === 'string' && LATE_RUNNER.test(runner)),
      }
    }
  }
}
