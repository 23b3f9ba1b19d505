// Adds the tests that a command has run, with their names, times and results, to an attempt.
import { chmodSync } from 'node:fs'
import process from 'node:process'
import { unlessFileError } from '../../testing/runners/launch.ts'
import { logFolderIn, probeCommand, type ProbeOptions } from '../../testing/runners/probes.ts'
import { NO_TESTS, type TestRun } from '../../testing/runners/test-run.ts'
import type { CommandContext } from '../shared/context.ts'
import type { AttemptResult } from './attempt.ts'

export interface ProbedResult extends AttemptResult {
  readonly tests: TestRun
}

const THIS_SYSTEM = {
  node: process.execPath,
  ...(process.platform !== 'win32' && { markExecutable: (file: string) => chmodSync(file, 0o700) }),
}

/**
 * Calls `attempt` with a context whose `run` loads the probes. Without a writable temporary
 * directory, the command runs as it is and reports no tests. `testLog` is the folder to which
 * the probes will write.
 */
export async function withProbes(
  context: CommandContext,
  options: ProbeOptions,
  attempt: (context: CommandContext, testLog?: string) => Promise<AttemptResult>,
): Promise<ProbedResult> {
  const { fs, machine, clock } = context
  let tests = NO_TESTS
  const folder = unlessFileError(() => machine.temporary())
  if (folder === undefined) return { ...(await attempt(context)), tests }
  const run: CommandContext['run'] = async (command, environment, stop) => {
    const site = { ...THIS_SYSTEM, fs, root: machine.absolute('.'), folder: folder.path }
    const probed = unlessFileError(() => probeCommand({ ...site, command, environment }, options))
    const exitCode = await context.run(
      probed?.command ?? command,
      probed?.environment ?? environment,
      stop,
    )
    tests = probed?.read(clock.now()) ?? NO_TESTS
    return exitCode
  }
  try {
    const testLog = options.isEnabled ? logFolderIn(folder.path) : undefined
    return { ...(await attempt({ ...context, run }, testLog)), tests }
  } finally {
    unlessFileError(() => folder.remove())
  }
}
